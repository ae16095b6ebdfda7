//! The command line, driven from outside: each test is a claim about the program as people use it.

mod cases;
mod catalogue;
mod charts;
mod clients;
mod compare;
mod diagnostics;
mod driver;
mod durable;
mod explore;
mod failures;
mod files;
mod histories;
mod hostile;
mod judged;
mod newcomer;
mod numbers;
mod outputs;
mod page;
mod pages;
#[cfg(target_os = "linux")]
mod programs;
mod questions;
mod records;
mod relations;
mod replay;
mod report;
mod schema;
mod settings;
mod suite;
mod shrink;
mod stored;
mod sweeps;
mod values;
mod verbs;
mod weather;
