//! The released types and functions of the command line. Each converts its arguments, and calls the working one.
//!
//! Nothing else imports this module, so the working types are free to change.

mod arguments;
pub mod cli;
pub mod command;
