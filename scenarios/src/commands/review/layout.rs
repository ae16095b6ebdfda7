//! A layout under review, as in `plan B=east:2,west:2,third:witness`.

use sim_core::setup::region_of;

use crate::base::names;
use crate::systems::deployment::{Deployment, MOST_IN_REVIEW, is_name_of_zone};

/// The names of the regions in the layouts that a review makes up.
pub(super) const REGIONS: [&str; 6] = ["east", "west", "north", "south", "central", "overseas"];

/// The region of zones whose names have none.
const LOCAL: &str = "local";

#[derive(Clone, Debug)]
pub(super) struct Layout {
    pub(super) name: String,
    /// The value of the scenario's key `layout`.
    pub(super) parts: Vec<String>,
}

impl Layout {
    pub(super) fn read(text: &str) -> Result<Self, String> {
        let (name, text) =
            text.split_once('=').map_or((None, text), |(name, rest)| (Some(name.trim()), rest));
        if let Some(flaw) = name.and_then(names::flaw) {
            return Err(flaw);
        }

        let tidy = |part: &str| Vec::from_iter(part.split(':').map(str::trim)).join(":");
        let typed = Vec::from_iter(text.split(',').map(tidy));
        // As a region, `az1` would get three zones, which fail one by one.
        let in_region = |part: &String| match part.rsplit_once(':') {
            Some((site, _)) if region_of(site) == site && is_name_of_zone(site) => {
                format!("{LOCAL}/{part}")
            }
            _ => part.clone(),
        };
        let parts = Vec::from_iter(typed.iter().map(in_region));
        if Deployment::of_layout(&parts, false)?.size() > MOST_IN_REVIEW {
            return Err(format!(
                "a layout has at most {MOST_IN_REVIEW} nodes: count the copies of one shard"
            ));
        }
        Ok(Self { name: name.map_or_else(|| typed.join(","), str::to_owned), parts })
    }

    /// The word of a review that has only this layout.
    pub(super) fn word(&self) -> String {
        let parts = self.parts.join(",");
        // The usual layouts have names that cannot be typed.
        if self.name == parts || names::flaw(&self.name).is_some() {
            format!("layouts={parts}")
        } else {
            format!("layouts={}={parts}", self.name)
        }
    }

    /// So many nodes, as evenly as possible over the first of [`REGIONS`].
    pub(super) fn spread(nodes: u32, regions: u32) -> Self {
        let parts = (0..regions)
            .zip(REGIONS)
            .map(|(at, name)| format!("{name}:{}", (nodes - at).div_ceil(regions)));
        Self::read(&Vec::from_iter(parts).join(",")).expect("each region has a node")
    }

    /// The same machines, with each zone as a site of its own.
    pub(super) fn with_named_zones(self) -> Self {
        let mut parts = Vec::new();
        for region in self.deployment(false).regions {
            for (zone, letter) in region.zones().zip('a'..) {
                let is_named = zone.site != region.name;
                let site =
                    if is_named { zone.site.clone() } else { format!("{}/{letter}", zone.site) };
                let is_witness = zone.machines.iter().all(|it| !it.has_clients);
                let size =
                    if is_witness { "witness".to_owned() } else { zone.machines.len().to_string() };
                parts.push(format!("{site}:{size}"));
            }
        }
        Self { parts, ..self }
    }

    /// Its machines, without those that a server's file adds for its voters.
    pub(super) fn deployment(&self, has_controller: bool) -> Deployment {
        Deployment::of_layout(&self.parts, has_controller).expect("it was read before")
    }
}
