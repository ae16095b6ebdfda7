//! Where a cluster runs: regions that contain zones that contain machines.
//!
//! The simulated network has only one level, its *sites*. A zone with a name is a site, and so is a region whose zones
//! have none.

use std::cmp::Reverse;

use sim_core::id::NodeId;
use sim_core::setup::region_of;

use super::server_file::{Seats, ServerFile};
use crate::base::diagnostic::clean;
use crate::base::names;

/// The zones over which a region deals its machines, unless they are named.
const ZONES: usize = 3;

/// The most machines of a layout.
pub(crate) const MOST_MACHINES: u32 = 500;

/// The same in a review. Each node is lost in turn, so the work grows with the square of this.
pub(crate) const MOST_IN_REVIEW: u32 = 15;

#[derive(Clone, Debug, Default)]
pub(crate) struct Deployment {
    pub(crate) regions: Vec<Region>,
}

#[derive(Clone, Debug)]
pub(crate) struct Region {
    pub(crate) name: String,
    /// Some may be empty.
    zones: Vec<Zone>,
}

#[derive(Clone, Debug)]
pub(crate) struct Zone {
    /// Its name, or else that of its region.
    pub(crate) site: String,
    pub(crate) machines: Vec<Machine>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Machine {
    pub(crate) node: NodeId,
    pub(crate) has_data: bool,
    pub(crate) votes: bool,
    pub(crate) has_clients: bool,
}

impl Machine {
    pub(crate) const fn member(node: NodeId) -> Self {
        Self { node, has_data: true, votes: true, has_clients: true }
    }

    /// Only a controller can use a vote without data. In other systems, a witness is a full member.
    pub(crate) const fn witness(node: NodeId, has_controller: bool) -> Self {
        Self { node, has_data: !has_controller, votes: true, has_clients: false }
    }
}

/// Whether a name is that of a zone: `us-east-1a`, `east/a`, `az1`, `use1-az2` or `zone-b`.
pub(crate) fn is_name_of_zone(name: &str) -> bool {
    let lower = name.to_lowercase();
    let is_zone = |word: &str| {
        let rest = word.strip_prefix("az").or_else(|| word.strip_prefix("zone"));
        rest.is_some_and(|rest| rest.len() <= 1 || rest.parse::<u32>().is_ok())
    };
    region_of(name) != name || lower.split(['-', '_', '.']).any(is_zone)
}

/// In the order of their numbers.
pub(crate) fn nodes<'a>(machines: impl IntoIterator<Item = &'a Machine>) -> Vec<NodeId> {
    let mut nodes = Vec::from_iter(machines.into_iter().map(|machine| machine.node));
    nodes.sort_unstable();
    nodes
}

impl Region {
    pub(crate) fn zones(&self) -> impl Iterator<Item = &Zone> {
        self.zones.iter().filter(|zone| !zone.machines.is_empty())
    }

    pub(crate) fn machines(&self) -> impl Iterator<Item = &Machine> {
        self.zones.iter().flat_map(|zone| &zone.machines)
    }

    pub(crate) fn sites(&self) -> Vec<&str> {
        let mut sites = Vec::from_iter(self.zones.iter().map(|zone| zone.site.as_str()));
        sites.dedup();
        sites
    }
}

impl Deployment {
    /// Reads the parts of a layout, such as `east:2` and `third:witness`. The machines are numbered in that order.
    pub(crate) fn of_layout(parts: &[String], has_controller: bool) -> Result<Self, String> {
        let mut deployment = Self::default();
        for part in parts {
            let (site, size) = part
                .rsplit_once(':')
                .map_or((&**part, ""), |(site, size)| (site.trim(), size.trim()));
            let is_witness = ["witness", "arbiter"].contains(&size);
            let Ok(count @ 1..) = (if is_witness { Ok(1) } else { size.parse::<u32>() }) else {
                return Err(format!(
                    "`{}` must be REGION:NODES, ZONE:NODES or REGION:witness",
                    clean(part)
                ));
            };
            if let Some(flaw) = names::flaw(site).or_else(|| names::flaw(region_of(site))) {
                return Err(flaw);
            }

            let first = deployment.size();
            for known in deployment.sites() {
                if known == site {
                    return Err(format!(
                        "a layout has `{site}` twice; `;` separates layouts, and `{site}/a` names a zone"
                    ));
                }
                if known == region_of(site) || site == region_of(known) {
                    return Err(format!(
                        "`{known}` and `{site}` are a region and its zone: name all zones of a region, or none"
                    ));
                }
            }
            if first.saturating_add(count) > MOST_MACHINES {
                return Err(format!("a layout has at most {MOST_MACHINES} nodes"));
            }
            if is_witness && first == 0 {
                return Err("the first region has the leader, so it cannot be a witness".to_owned());
            }

            let machine = |node| {
                if is_witness {
                    Machine::witness(node, has_controller)
                } else {
                    Machine::member(node)
                }
            };
            deployment.add(region_of(site), site, (first..first + count).map(NodeId).map(machine));
        }
        Ok(deployment)
    }

    /// Adds a site, which is a region or one of its zones.
    pub(crate) fn add(
        &mut self,
        region: &str,
        site: &str,
        machines: impl Iterator<Item = Machine>,
    ) {
        let count = if site == region { ZONES } else { 1 };
        let mut zones = vec![Zone { site: site.to_owned(), machines: Vec::new() }; count];
        for (turn, machine) in machines.enumerate() {
            zones[turn % count].machines.push(machine);
        }

        match self.regions.iter_mut().find(|known| known.name == region) {
            Some(known) => known.zones.extend(zones),
            None => self.regions.push(Region { name: region.to_owned(), zones }),
        }
    }

    pub(crate) fn zones(&self) -> impl Iterator<Item = &Zone> {
        self.regions.iter().flat_map(Region::zones)
    }

    pub(crate) fn sites(&self) -> Vec<&str> {
        self.regions.iter().flat_map(Region::sites).collect()
    }

    pub(crate) fn machines(&self) -> impl Iterator<Item = &Machine> {
        self.regions.iter().flat_map(Region::machines)
    }

    pub(crate) fn machines_mut(&mut self) -> impl Iterator<Item = &mut Machine> {
        self.regions
            .iter_mut()
            .flat_map(|region| &mut region.zones)
            .flat_map(|zone| &mut zone.machines)
    }

    pub(crate) fn size(&self) -> u32 {
        self.machines().count() as u32
    }

    pub(crate) fn copies(&self) -> u32 {
        self.machines().filter(|machine| machine.has_data).count() as u32
    }

    /// The machines of a site or a region, or a single one such as `n0`.
    pub(crate) fn at(&self, place: &str) -> Vec<&Machine> {
        let is_inside = |zone: &&Zone| zone.site == place || region_of(&zone.site) == place;
        let there = Vec::from_iter(self.zones().filter(is_inside).flat_map(|zone| &zone.machines));
        if there.is_empty() {
            self.machines().filter(|it| place.parse().ok() == Some(it.node)).collect()
        } else {
            there
        }
    }

    /// Gives the votes to so many machines as a file states, and spreads them as widely as possible. A voter that finds
    /// no machine gets a new one.
    pub(crate) fn seat_voters(&mut self, file: &ServerFile) {
        let Some(voters) = file.voters else { return };
        self.machines_mut().for_each(|machine| machine.votes = false);

        for _ in 0..voters.min(MOST_MACHINES) {
            let is_free =
                |it: &Machine| !it.votes && (!it.has_data || file.seats == Seats::WithData);
            let votes = |zone: &Zone| zone.machines.iter().filter(|it| it.votes).count();
            let new = Machine::witness(NodeId(self.size()), true);

            // A machine without data is there to vote, so it comes first.
            let mut ranked = Vec::new();
            for region in &mut self.regions {
                let in_region: usize = region.zones.iter().map(votes).sum();
                // A tie goes to the larger region, so that the order of a layout decides nothing.
                let size = Reverse(region.machines().filter(|it| it.has_data).count());
                for zone in &mut region.zones {
                    let free =
                        zone.machines.iter().filter(|it| is_free(it)).map(|it| it.has_data).min();
                    ranked.push(((free.is_none(), free, in_region, size, votes(zone)), zone));
                }
            }
            let Some((_, zone)) = ranked.into_iter().min_by_key(|(rank, _)| *rank) else { return };
            match zone.machines.iter_mut().filter(|it| is_free(it)).min_by_key(|it| it.has_data) {
                Some(machine) => machine.votes = true,
                None => zone.machines.push(new),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn each_machine_is_in_one_zone(sizes in prop::collection::vec(1..6_u32, 1..4), voters in 1..8_u32, is_apart: bool) {
            let parts: Vec<_> = sizes.iter().enumerate().map(|(at, size)| format!("r{at} : {size}")).collect();
            let mut deployment = Deployment::of_layout(&parts, true).unwrap();
            let seats = if is_apart { Seats::OwnMachines } else { Seats::WithData };
            deployment.seat_voters(&ServerFile { voters: Some(voters), seats, ..ServerFile::default() });

            let copies: u32 = sizes.iter().sum();
            let size = if is_apart { copies + voters } else { copies.max(voters) };
            prop_assert_eq!(nodes(deployment.machines()), Vec::from_iter((0..size).map(NodeId)));
            prop_assert_eq!(deployment.machines().filter(|it| it.votes).count() as u32, voters);
            prop_assert_eq!(deployment.copies(), copies);
        }

        #[test]
        fn any_layout_is_read_or_refused(parts in prop::collection::vec("[ab/]{0,3}:?([0-9]{1,11}|witness)?", 1..4)) {
            match Deployment::of_layout(&parts, true) {
                Ok(deployment) => prop_assert!(deployment.size() <= MOST_MACHINES && deployment.at("n0")[0].has_data),
                Err(reason) => prop_assert!(!reason.is_empty()),
            }
        }
    }
}
