//! `select`, as a `poll`. Only a program can use it, because the descriptors of a closure are too high for its sets.

use std::time::Duration;

use libc::*;

use super::alarms::Unit;
use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::{Clock, MOST_DESCRIPTORS, Result};

/// The events that count for each of the three sets.
const EVENTS: [c_short; 3] = [POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI];

impl Thread {
    /// The calls `select` and `pselect6`, whose timeouts have these units.
    pub(crate) fn select(&self, arguments: [Argument; 6], unit: Unit) -> Result<usize> {
        let [count, sets @ .., timeout, _] = arguments;
        let count = usize::try_from(count.int()).map_err(|_| Errno(EINVAL))?.min(MOST_DESCRIPTORS);
        let (os, unit_nanos) = (&*self.os, unit as u64);

        // SAFETY: the arguments point into another process, and the types have only integers.
        unsafe {
            let mut all = Vec::new();
            for (set, events) in sets.into_iter().zip(EVENTS).filter(|(set, _)| !set.is_null()) {
                let bits = set.slice::<u8>(count.div_ceil(8))?;
                let fds = (0..count).filter(|fd| bits[fd / 8] >> (fd % 8) & 1 == 1);
                all.extend(fds.map(|fd| pollfd { fd: fd as c_int, events, revents: 0 }));
            }
            let limit = match timeout.get::<[i64; 2]>() {
                Ok([seconds @ (0..), units @ (0..)]) => Some(
                    Duration::from_secs(seconds as u64)
                        + Duration::from_nanos(unit_nanos.saturating_mul(units as u64)),
                ),
                Ok(_) => return Err(Errno(EINVAL)),
                Err(_) => None,
            };

            let start = os.now(Clock::Monotonic);
            let result = os.poll(&mut all, limit);
            if let Some(limit) = limit {
                let left = limit.saturating_sub(os.now(Clock::Monotonic) - start);
                _ = timeout.put([left.as_secs(), u64::from(left.subsec_nanos()) / unit_nanos]);
            }
            result?;
            if all.iter().any(|entry| entry.revents == POLLNVAL) {
                return Err(Errno(EBADF));
            }

            all.retain(|entry| entry.revents & entry.events != 0);
            for (set, events) in sets.into_iter().zip(EVENTS).filter(|(set, _)| !set.is_null()) {
                let mut bits = vec![0_u8; count.div_ceil(8)];
                for entry in all.iter().filter(|entry| entry.events == events) {
                    bits[entry.fd as usize / 8] |= 1 << (entry.fd % 8);
                }
                set.fill(bits.len(), &bits)?;
            }
            Ok(all.len())
        }
    }
}
