//! Tells the kernel of the printed lines that are [events](crate::cluster::signs).

use sim_core::protocol::Context;
use sim_core::protocol_event::ProtocolEvent;

use super::Hosted;
use crate::cluster::signs::Role;
use crate::problem::Note;
use crate::{Line, System};

impl Hosted {
    pub(super) fn read_signs(&mut self, note: &Note, ctx: &mut Context<'_, Self>) {
        let system = System::current();
        let (Note::Record(value), Some(cluster)) = (note, &system.cluster) else { return };
        let Some(line) = value.get::<Line>().filter(|_| system.is_node(ctx.me())) else { return };

        system.run().steps.add(&format!("prints {}", line.text));
        match cluster.signs.role(&line.text) {
            Some(Role::Leader(written)) => {
                system.run().claims.add(ctx.me(), written, ctx.elapsed(), system.timescale());
                let highest = system.run().term;
                // A leader may say so again and again.
                let own = self.leads.filter(|term| *term == highest);
                let term = written.or(own).unwrap_or(highest.saturating_add(1));
                system.run().term = highest.max(term);
                if self.leads.replace(term) != Some(term) {
                    ctx.announce(ProtocolEvent::Leader { term });
                }
            }
            Some(Role::Follower) => self.step_down(ctx),
            None => {}
        }
        for fault in cluster.signs.faults(&line.text) {
            system.run().operated.reach_awaited_line(ctx.me());
            ctx.announce(ProtocolEvent::Line { fault });
        }
    }

    /// A machine leads no more once its process has ended. Unless it would say so itself, a successor ends that too.
    pub(super) fn review_role(&mut self, ctx: &mut Context<'_, Self>) {
        let (Some(term), system) = (self.leads, self.machine.system()) else { return };
        let says_so = system.cluster.as_ref().is_some_and(|cluster| cluster.signs.has_follower());
        let is_replaced = !says_so && term < system.run().term;
        if is_replaced || !Self::has_process(ctx) {
            self.step_down(ctx);
        }
    }

    fn step_down(&mut self, ctx: &mut Context<'_, Self>) {
        if let Some(term) = self.leads.take() {
            ctx.announce(ProtocolEvent::Follower { term });
        }
    }
}
