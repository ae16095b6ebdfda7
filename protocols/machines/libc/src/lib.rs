//! The functions of libc that `synod-test` replaces. It has no API.
//!
//! A program that links this crate defines functions such as `read` and `clock_gettime` itself, so the linker binds the
//! standard library and all other crates to them. On an ordinary thread they call glibc. On a simulated thread, they hand
//! their call to `synod-tracer`.
//!
//! On other platforms than 64-bit Linux with glibc, the crate is empty.

#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
))]

mod wrappers;
mod library;
mod exit;
mod threads;

pub use libc;
