//! Metadata in the layouts of Linux. The times of the last access and change are that of the last write.

use std::mem;

use libc::*;

use crate::os::Status;

const BLOCK_BYTES: u32 = 4096;

pub(super) fn as_stat(status: Status) -> stat {
    // SAFETY: it has only integers.
    let mut out: stat = unsafe { mem::zeroed() };
    (out.st_mode, out.st_ino, out.st_nlink) =
        (status.kind | status.mode, status.inode, status.links as nlink_t);
    (out.st_size, out.st_blocks) = (status.length as i64, status.length.div_ceil(512) as i64);
    [out.st_uid, out.st_gid] = status.owner;
    out.st_blksize = BLOCK_BYTES as blksize_t;
    if status.kind == S_IFCHR {
        // For the numbers of terminals, glibc writes each line at once, so that a story has it at the right time.
        out.st_rdev = makedev(136, 0);
    }

    [out.st_mtime, out.st_ctime, out.st_atime] = [status.modified.as_secs() as i64; 3];
    [out.st_mtime_nsec, out.st_ctime_nsec, out.st_atime_nsec] =
        [status.modified.subsec_nanos().into(); 3];
    out
}

pub(super) fn as_statx(status: Status) -> statx {
    // SAFETY: it has only integers.
    let mut out: statx = unsafe { mem::zeroed() };
    (out.stx_mode, out.stx_ino, out.stx_nlink) =
        ((status.kind | status.mode) as u16, status.inode, status.links);
    (out.stx_size, out.stx_blocks) = (status.length, status.length.div_ceil(512));
    [out.stx_uid, out.stx_gid] = status.owner;
    (out.stx_mask, out.stx_blksize) = (STATX_BASIC_STATS | STATX_BTIME, BLOCK_BYTES);

    for (stamp, time) in
        [(&mut out.stx_btime, status.created), (&mut out.stx_mtime, status.modified)]
    {
        (stamp.tv_sec, stamp.tv_nsec) = (time.as_secs() as i64, time.subsec_nanos());
    }
    [out.stx_ctime, out.stx_atime] = [out.stx_mtime; 2];
    out
}

pub(super) fn as_statfs(space: [u64; 2]) -> statfs64 {
    /// Without this flag, an older `statvfs` reads the real table of mounts.
    const ST_VALID: i64 = 0x20;
    let [all, free] = space.map(|bytes| bytes / u64::from(BLOCK_BYTES));

    // SAFETY: it has only integers.
    let mut out: statfs64 = unsafe { mem::zeroed() };
    (out.f_type, out.f_flags, out.f_namelen) = (EXT4_SUPER_MAGIC, ST_VALID, 255);
    [out.f_bsize, out.f_frsize] = [BLOCK_BYTES.into(); 2];
    [out.f_blocks, out.f_files] = [all; 2];
    [out.f_bfree, out.f_bavail, out.f_ffree] = [free; 3];
    out
}
