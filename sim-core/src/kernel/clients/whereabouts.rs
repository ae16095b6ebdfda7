//! Where each request comes from, and which clients are down with their site.

use super::{Clients, Kind};
use crate::kernel::client_places::{ClientPlaces, Place};
use crate::values::id::{ClientId, NodeSet, OpId};
use crate::values::time::Time;

impl Clients {
    pub(crate) fn place(&mut self, places: ClientPlaces) {
        self.places = places;
        // A single client is never cut off from others, also where it takes the turns of several agents.
        if !self.has_groups || self.callers.len() == 1 {
            return;
        }
        let mut all: Vec<Place> = match self.are_tied() {
            true => self.ids().map(|client| Place::Node(self.first_node(client, 0))).collect(),
            false => self.places.all(self.ids()),
        };
        all.sort_unstable();
        all.dedup();
        self.places_in_use = all;
    }

    pub(crate) fn places_in_use(&self) -> &[Place] {
        &self.places_in_use
    }

    /// Notes what a new request needs, and where its client stands unless it is tied to the node that it asks.
    pub(crate) fn classify(
        &mut self,
        op: OpId,
        replicas: Option<u32>,
        is_write: bool,
        place: Place,
    ) {
        self.has_replica_groups |= replicas.is_some();
        let is_tied = self.are_tied();
        let operation = self.operation_mut(op);
        operation.kind = Kind { replicas: replicas.unwrap_or(0), is_write };
        operation.place = if is_tied { Place::Node(operation.node) } else { place };
    }

    /// From now on, the clients among these nodes are down and the others are up. Returns the operations that they
    /// waited for.
    pub(crate) fn lose_sites(&mut self, lost: &NodeSet, now: Time) -> Vec<OpId> {
        let mut down: Vec<bool> =
            self.ids().map(|client| self.places.is_within(client, lost)).collect();
        // Without any client, no outage would show. Requests that a scenario lists are made as listed.
        if down.iter().all(|is_down| *is_down) || self.are_given {
            down.fill(false);
        }

        let mut abandoned = Vec::new();
        for (client, is_down) in self.ids().zip(down) {
            let was_down = std::mem::replace(&mut self.callers[client.0 as usize].is_down, is_down);
            if is_down && !was_down {
                abandoned.extend(self.abandon(client, now));
            }
        }
        abandoned
    }

    pub(crate) fn is_down(&self, client: ClientId) -> bool {
        self.callers[client.0 as usize].is_down
    }

    /// Leaves out the request of a client that is down. Returns when the next one is due.
    pub(crate) fn skip_request(&mut self, client: ClientId, now: Time) -> Option<Time> {
        let pause = self.pause(client).unwrap_or(self.workload.timeout);
        now.checked_add(pause).filter(|next| *next < self.until && !self.is_exhausted(now))
    }
}
