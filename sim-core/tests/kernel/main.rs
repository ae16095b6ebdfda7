//! The kernel from outside: a toy protocol under every fault, checkers against known histories.

mod adversary;
mod clients;
mod connections;
mod cost;
mod determinism;
mod exploration;
mod faults;
mod keys;
mod linearizability;
mod linearizability_judged;
mod metrics;
mod reach;
mod schema;
mod session;
mod setting;
mod timers;
mod toy;
mod trace;
mod trial;
mod verdict;
mod weather;
mod world;
