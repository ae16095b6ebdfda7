//! The rules by which a power failure draws its losses.

use crate::config::{Config, FileSystem, Tearing};

/// What common file systems of Linux do, although POSIX does not promise it. All but the last are those of ext4 in its
/// ordered mode, by Pillai and others, "All File Systems Are Not Created Equal" (OSDI 2014, tables 1 and 3d).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Guarantee {
    /// The sync of a file also makes its name durable, and those of the directories above it.
    SafeFileFlush,
    /// The length of a file covers only those appended bytes that have reached the disk.
    PrefixAppend,
    /// The data of a file reaches the disk before a rename by which it replaces another.
    SafeRename,
    /// Names are created, renamed and removed in their order. Btrfs does not keep that.
    OrderedNames,
    /// Linux writes back what has been dirty for half a minute.
    WriteBack,
}

impl Guarantee {
    pub(crate) const ALL: &[Self] = &[
        Self::SafeFileFlush,
        Self::PrefixAppend,
        Self::SafeRename,
        Self::OrderedNames,
        Self::WriteBack,
    ];

    /// The rule of a disk that does not give it.
    pub(crate) const fn strict_rule(self) -> &'static str {
        match self {
            Self::SafeFileFlush => "the sync of a file does not make its name durable",
            Self::PrefixAppend => "a file can grow before the appended bytes reach the disk",
            Self::SafeRename => "a rename can reach the disk before the data of its file",
            Self::OrderedNames => {
                "the change of one name can overtake that of another, as on Btrfs"
            }
            Self::WriteBack => "unsynced changes are never written back, however old they are",
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Rules {
    pub(crate) tearing: Tearing,
    pub(crate) guarantees: &'static [Guarantee],
    pub(crate) loses_all: bool,
    /// Any other number than 0 gives a run other losses, and changes nothing else.
    pub(crate) draw: u64,
}

impl Rules {
    pub(crate) fn of(config: &Config) -> Self {
        Self {
            tearing: config.tearing.unwrap_or(Tearing::Prefix),
            guarantees: match config.file_system {
                Some(FileSystem::Common) => Guarantee::ALL,
                Some(FileSystem::Posix) | None => &[],
            },
            loses_all: config.loses_all.unwrap_or(false),
            draw: 0,
        }
    }

    pub(crate) fn has(&self, guarantee: Guarantee) -> bool {
        self.guarantees.contains(&guarantee)
    }
}
