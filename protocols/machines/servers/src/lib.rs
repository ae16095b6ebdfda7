//! What the tests and the benchmark of real binaries share. The binaries of this package use nothing of it, or of Synod.

pub mod etcd;
