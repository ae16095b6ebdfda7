//! The command line, driven from outside: each test is a claim about the program as people use it.

mod agents;
mod answers;
mod as_asked;
mod cases;
mod catalogue;
mod charts;
mod clients;
mod codec;
mod compare;
mod corrected;
mod diagnostics;
mod driver;
mod durable;
mod explore;
mod failures;
mod files;
mod fuzz;
mod histories;
mod hostile;
mod judged;
mod loading;
#[cfg(target_os = "linux")]
mod maelstrom;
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
mod screens;
mod settings;
mod suite;
mod shrink;
mod stored;
mod story;
mod sweeps;
mod values;
mod verbs;
mod weather;
