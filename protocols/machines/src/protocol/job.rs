//! The life of a job: its start, its kills, its end and its deadline.

use sim_core::machine::Act;
use sim_core::protocol::Context;
use sim_core::time::Time;

use super::{Hosted, Timer};
use crate::duties::Duty;
use crate::job::{JOB, Job, RESTART};
use crate::supervisor::{Cause, Injected};
use crate::system::System;
use crate::udp::Datagram;

const DNS_PORT: u16 = 53;
const DNS_HEADER: usize = 12;

impl Hosted {
    /// The kernel's client watches the deadline, because no fault can take its timers.
    pub(super) fn watch_job(job: &Job, ctx: &mut Context<'_, Self>) {
        // A job that never waits has ended before this client boots.
        if System::current().run().job.end.is_some() {
            return;
        }
        let why = "the job has not ended".to_owned();
        Duty::Finish.owe(JOB, Time::ZERO + job.deadline(), why, ctx);
        ctx.set_timer(Timer::Deadline, job.deadline());
    }

    /// Whether the job is to be started now. One that waits for the other machines gets a timer.
    pub(super) fn is_job_due(job: &Job, ctx: &mut Context<'_, Self>) -> bool {
        let start = Time::ZERO + job.start;
        if ctx.elapsed() < start {
            ctx.set_timer(Timer::Restart, start.since(ctx.elapsed()));
            return false;
        }
        System::current().run().job.end.is_none()
    }

    pub(super) fn kill_job(&mut self, ctx: &mut Context<'_, Self>) {
        if Self::has_process(ctx) {
            ctx.tell(Act::Signalled("SIGKILL".to_owned()));
            self.end_process(ctx);
            ctx.set_timer(Timer::Restart, RESTART);
        }
    }

    pub(super) fn end_job(
        &mut self,
        job: &Job,
        cause: Cause,
        text: &str,
        ctx: &mut Context<'_, Self>,
    ) {
        let text = &text.replacen("panicked and exited", "had an uncaught error, and exited", 1);
        ctx.tell(Act::Ends(format!("it {}", text.lines().next().unwrap_or_default())));
        self.end_process(ctx);

        let system = System::current();
        let run = &mut *system.run();
        if run.job.end.is_none() {
            let own = run.printed.iter().filter(|(_, line)| line.node == JOB.index());
            let has_lost_peer =
                [Injected::Reset, Injected::LostPeer].iter().any(|it| run.injected.contains(it));
            let error = (cause != Cause::Success).then_some(text.as_str());
            let printed = Vec::from_iter(own.map(|(_, line)| line.text.as_str()));
            run.job.finish(
                job,
                ctx.elapsed(),
                error,
                &printed,
                has_lost_peer,
                system.rehearsal.get(),
            );
        }
        run.job.take_notes().into_iter().for_each(|note| ctx.indicate(note));
        Duty::Finish.fulfil(JOB, ctx);
    }

    /// Notes the host for which a job asks a name server.
    pub(super) fn note_lookup(&self, datagram: &Datagram, ctx: &Context<'_, Self>) {
        let system = self.machine.system();
        if let Some(job) = system.job().filter(|_| ctx.me() == JOB) {
            let host = looked_up(datagram).filter(|it| !job.keys.unreachable.contains(it));
            system.run().job.strangers.extend(host);
        }
    }

    pub(super) fn check_deadline(ctx: &mut Context<'_, Self>) {
        let system = System::current();
        let (job, ledger) = (system.job().expect("it has set this timer"), &mut system.run().job);
        if ledger.end.is_none() {
            ledger.miss_deadline(job, ctx.elapsed());
            ledger.take_notes().into_iter().for_each(|note| ctx.indicate(note));
            Duty::Finish.fulfil(JOB, ctx);
        }
    }
}

/// The host that a datagram asks a name server for. All simulated ones are in `/etc/hosts`, so it is none of those.
fn looked_up(datagram: &Datagram) -> Option<String> {
    let mut rest = datagram.bytes.get(DNS_HEADER..).filter(|_| datagram.port == DNS_PORT)?;

    let mut labels = Vec::new();
    while let (&length @ 1.., tail) = rest.split_first()? {
        let (label, next) = tail.split_at_checked(length.into())?;
        labels.push(label.escape_ascii().to_string());
        rest = next;
    }
    Some(labels.join("."))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::{DNS_HEADER, DNS_PORT, Datagram, JOB, looked_up};

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn only_a_whole_query_has_a_name(labels in prop::collection::vec("[a-z]{1,9}", 1..4)) {
            let mut query = vec![1; DNS_HEADER];
            for label in labels.iter().map(String::as_str).chain([""]) {
                query.extend([label.len() as u8].into_iter().chain(label.bytes()));
            }
            for end in 0..=query.len() {
                let datagram = Datagram { from: (JOB, 1), port: DNS_PORT, bytes: query[..end].into(), is_connected: true, addresses: crate::Uncompared(Default::default()) };
                prop_assert_eq!(looked_up(&datagram), (end == query.len()).then(|| labels.join(".")));
            }
        }
    }
}
