//! The files of `/proc` and `/sys` by which a program learns about its machine and itself.
//!
//! They are made when they are opened, and are on no disk. Counters stand still: the real ones would differ between runs.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use sim_core::digest::Digest;
use synod_tracer::{Clock, MOST_DESCRIPTORS, Mapping, Programs as _, Relatives, Threads as _};

use super::descriptors::Kind;
use super::threads::Thread;
use crate::lock;

const SELF: &str = "/proc/self";
const DESCRIPTORS: &str = "/proc/self/fd";

/// What a process seems to use, in KiB.
const RESIDENT: u64 = 8192;

const MOUNTS: &str =
    "/dev/vda / ext4 rw,relatime 0 0\nproc /proc proc rw 0 0\nsysfs /sys sysfs ro 0 0\n";

const DEVICES: &str = "Inter-|   Receive                                                |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
  eth0: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n";

/// The files that are the same on each machine.
const CONSTANTS: &[(&str, &str)] = &[
    ("/proc/diskstats", " 254 0 vda 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"),
    ("/proc/filesystems", "nodev\tsysfs\nnodev\tproc\n\text4\n"),
    ("/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"),
    ("/proc/mounts", MOUNTS),
    ("/proc/swaps", "Filename\tType\tSize\tUsed\tPriority\n"),
    ("/proc/vmstat", "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0\n"),
    (
        "/proc/self/io",
        "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n",
    ),
    (
        "/proc/self/mountinfo",
        "1 1 254:0 / / rw,relatime - ext4 /dev/vda rw\n2 1 0:1 / /proc rw - proc proc rw\n3 1 0:2 / /sys ro - sysfs sysfs ro\n",
    ),
    ("/proc/self/mounts", MOUNTS),
    ("/proc/self/oom_score_adj", "0\n"),
    ("/proc/sys/fs/file-max", "1048576\n"),
    ("/proc/sys/fs/nr_open", "1048576\n"),
    ("/proc/sys/fs/pipe-max-size", "1048576\n"),
    ("/proc/sys/kernel/ngroups_max", "65536\n"),
    ("/proc/sys/kernel/ostype", "Linux\n"),
    ("/proc/sys/kernel/pid_max", "4194304\n"),
    ("/proc/sys/kernel/threads-max", "65536\n"),
    ("/proc/sys/net/core/rmem_max", "212992\n"),
    ("/proc/sys/net/core/somaxconn", "4096\n"),
    ("/proc/sys/net/core/wmem_max", "212992\n"),
    ("/proc/sys/net/ipv4/ip_local_port_range", "49152\t65534\n"),
    ("/proc/sys/net/ipv4/tcp_fastopen", "1\n"),
    ("/proc/sys/vm/max_map_count", "65530\n"),
    ("/proc/sys/vm/overcommit_memory", "1\n"),
    ("/proc/sys/vm/swappiness", "60\n"),
    ("/sys/devices/system/cpu/kernel_max", "1\n"),
    ("/sys/devices/system/cpu/online", "0-1\n"),
    ("/sys/devices/system/cpu/possible", "0-1\n"),
    ("/sys/devices/system/cpu/present", "0-1\n"),
    ("/sys/devices/system/node/node0/cpulist", "0-1\n"),
    ("/sys/devices/system/node/node0/cpumap", "3\n"),
    ("/sys/devices/system/node/online", "0\n"),
    ("/sys/devices/system/node/possible", "0\n"),
    ("/sys/kernel/mm/transparent_hugepage/defrag", "always defer defer+madvise madvise [never]\n"),
    ("/sys/kernel/mm/transparent_hugepage/enabled", "always madvise [never]\n"),
];

type Function = fn(&Thread) -> String;
type Make = Box<dyn Fn(&Thread) -> String + Send + Sync>;

/// All files by their paths.
static FILES: LazyLock<BTreeMap<String, Make>> = LazyLock::new(|| {
    let mut files = BTreeMap::<String, Make>::new();
    let mut add = |path: String, make: Make| _ = files.insert(path, make);
    for (path, text) in CONSTANTS {
        add((*path).to_owned(), Box::new(|_| (*text).to_owned()));
    }

    let made: [(&str, Function); _] = [
        ("cpuinfo", |_| PROCESSORS.clone()),
        ("meminfo", Thread::memory_text),
        ("stat", Thread::statistics_text),
        ("uptime", |it| format!("{0}.00 {0}.00\n", it.reading(Clock::Monotonic).as_secs())),
        ("version", |_| format!("Linux version {} (synod) #1 SMP\n", RELEASE.trim_end())),
        ("self/cmdline", |it| it.process.real_text("cmdline")),
        ("self/comm", |it| it.process.real_text("comm")),
        ("self/environ", |it| it.process.real_text("environ")),
        ("self/limits", |_| limits_text()),
        ("self/maps", Thread::mappings_text),
        ("self/stat", Thread::process_text),
        ("self/statm", |_| format!("{0} {0} 0 0 0 {0} 0\n", RESIDENT / 4)),
        ("self/status", Thread::status_text),
        ("sys/kernel/hostname", |it| format!("{}\n", it.machine().label())),
        ("sys/kernel/osrelease", |_| RELEASE.clone()),
        ("sys/kernel/random/boot_id", |it| uuid(&it.boot_id())),
        ("sys/kernel/random/uuid", |it| uuid(&it.random(16))),
    ];
    for (name, make) in made {
        add(format!("/proc/{name}"), Box::new(make));
    }

    let of_network: [(&str, Function); _] = [
        ("dev", |_| DEVICES.to_owned()),
        ("route", Thread::routes_text),
        ("tcp", |it| it.internet_sockets_text(false, false)),
        ("tcp6", |it| it.internet_sockets_text(false, true)),
        ("udp", |it| it.internet_sockets_text(true, false)),
        ("udp6", |it| it.internet_sockets_text(true, true)),
        ("unix", Thread::unix_sockets_text),
    ];
    for (name, make) in of_network {
        add(format!("/proc/net/{name}"), Box::new(make));
        add(format!("/proc/self/net/{name}"), Box::new(make));
    }

    // Each processor is a core of its own, in one package.
    for cpu in 0..2 {
        let (number, mask) = (cpu.to_string(), (1 << cpu).to_string());
        for (name, text) in [
            ("online", "1"),
            ("topology/core_id", &number),
            ("topology/core_siblings", "3"),
            ("topology/core_siblings_list", "0-1"),
            ("topology/physical_package_id", "0"),
            ("topology/thread_siblings", &mask),
            ("topology/thread_siblings_list", &number),
        ] {
            let text = format!("{text}\n");
            add(
                format!("/sys/devices/system/cpu/cpu{cpu}/{name}"),
                Box::new(move |_| text.clone()),
            );
        }
    }

    for (place, interface) in ["lo", "eth0"].into_iter().enumerate() {
        for name in ["address", "flags", "ifindex", "mtu", "operstate", "type"] {
            let make = move |it: &Thread| it.interface_text(place, name);
            add(format!("/sys/class/net/{interface}/{name}"), Box::new(make));
        }
    }
    files
});

/// That of the real kernel, as `uname` has it.
static RELEASE: LazyLock<String> =
    LazyLock::new(|| std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default());

/// Two of the real model, without the features that the tracer hides. Their counter runs at 1 GHz.
static PROCESSORS: LazyLock<String> = LazyLock::new(|| {
    const HIDDEN: [&str; 5] = ["rdrand", "rdseed", "rdpid", "rtm", "hle"];
    const OF_MODEL: [&str; 6] = ["vendor_id", "cpu family", "model", "stepping", "cache", "flags"];
    let real = std::fs::read_to_string("/proc/cpuinfo").unwrap_or_default();

    let mut model = String::new();
    for line in real.lines().take_while(|line| !line.is_empty()) {
        if OF_MODEL.iter().any(|name| line.starts_with(name)) {
            model +=
                &Vec::from_iter(line.split(' ').filter(|word| !HIDDEN.contains(word))).join(" ");
            model.push('\n');
        }
    }
    String::from_iter((0..2).map(|cpu| {
        format!("processor\t: {cpu}\n{model}cpu MHz\t\t: 1000.000\nphysical id\t: 0\nsiblings\t: 2\ncore id\t\t: {cpu}\ncpu cores\t: 2\n\n")
    }))
});

fn uuid(bytes: &[u8]) -> String {
    let hex = String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}")));
    format!("{}-{}-4{}-8{}-{}\n", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..])
}

fn limits_text() -> String {
    let mut text = format!("{:26}{:21}{:21}Units\n", "Limit", "Soft Limit", "Hard Limit");
    for (name, limit, unit) in [
        ("Max processes", "unlimited", "processes"),
        ("Max open files", &MOST_DESCRIPTORS.to_string(), "files"),
        ("Max locked memory", "unlimited", "bytes"),
        ("Max address space", "unlimited", "bytes"),
    ] {
        text += &format!("{name:26}{limit:21}{limit:21}{unit}\n");
    }
    text
}

/// Whether a program finds a path here, and not on the real machine.
pub(super) fn is_described(key: &Path) -> bool {
    let bytes = key.as_os_str().as_encoded_bytes();
    let rest = bytes.strip_prefix(b"/proc").or_else(|| bytes.strip_prefix(b"/sys"));
    rest.is_some_and(|rest| matches!(rest.first(), None | Some(b'/')))
}

impl Thread {
    /// The view of the process that a path is about, and that path with `self` in place of its number.
    fn subject(&self, key: &Path) -> Option<(Option<Self>, String)> {
        let path = key.to_str()?;
        let number = path.strip_prefix("/proc/").and_then(|rest| rest.split('/').next());
        let Some((text, id)) = number.and_then(|text| Some((text, text.parse().ok()?))) else {
            return Some((None, path.to_owned()));
        };

        let process = self.tree.find(id)?;
        let other = (id != self.process.id).then(|| Self::within(&self.tree, &process));
        Some((other, path.replacen(text, "self", 1)))
    }

    pub(super) fn is_system_file(&self, key: &Path) -> bool {
        self.subject(key).is_some_and(|(_, path)| FILES.contains_key(&path))
    }

    pub(super) fn system_file(&self, key: &Path) -> Option<String> {
        let (other, path) = self.subject(key)?;
        Some(FILES.get(&path)?(other.as_ref().unwrap_or(self)))
    }

    /// The names in a directory; none if there is no such directory.
    pub(super) fn system_names(&self, key: &Path) -> BTreeSet<OsString> {
        let Some((other, path)) = self.subject(key) else { return BTreeSet::new() };
        if path == DESCRIPTORS {
            return lock(&other.as_ref().unwrap_or(self).process.descriptors)
                .numbers()
                .map(|fd| fd.to_string().into())
                .collect();
        }

        let prefix = format!("{path}/");
        let below = FILES.range(prefix.clone()..).map_while(|(file, _)| file.strip_prefix(&prefix));
        let mut names = BTreeSet::from_iter(
            below.filter_map(|rest| rest.split('/').next()).map(OsString::from),
        );
        match path.as_str() {
            "/proc" => {
                names.extend(lock(&self.tree.processes).keys().map(|id| id.to_string().into()));
            }
            SELF => names.extend(["cwd", "exe", "fd"].map(OsString::from)),
            _ => {}
        }
        names
    }

    /// Where a symbolic link leads.
    pub(super) fn system_link(&self, key: &Path) -> Option<PathBuf> {
        if key == SELF {
            return Some(self.process_id().to_string().into());
        }
        let (other, path) = self.subject(key)?;
        let subject = other.as_ref().unwrap_or(self);
        match path.strip_prefix(SELF)? {
            "/exe" => Some(subject.process.inherited().executable.clone()),
            "/cwd" => Some(self.absolute(&subject.process.inherited().directory)),
            rest => {
                let fd = rest.strip_prefix("/fd/")?.parse().ok()?;
                let description = subject.description(fd).ok()?;
                Some(match &description.kind {
                    // A listing of the descriptors has locked its own.
                    Kind::File(file) => {
                        file.try_lock().map_or(DESCRIPTORS.into(), |it| self.absolute(it.path()))
                    }
                    _ if description.is_socket() => {
                        format!("socket:[{}]", description.inode).into()
                    }
                    Kind::Null => "/dev/null".into(),
                    _ => format!("pipe:[{}]", description.inode).into(),
                })
            }
        }
    }

    fn mappings_text(&self) -> String {
        let mappings = self.real_mappings().unwrap_or_default().into_iter();
        mappings.map(|mapping| format!("{}\n", Mapping { inode: 0, ..mapping })).collect()
    }

    /// It changes with a power failure, and not with a kill.
    fn boot_id(&self) -> Vec<u8> {
        let (seed, state) = (self.machine().system().run().seed, self.machine().lock());
        let boot = Digest::of(&(seed, state.id, state.disk.boots));
        [boot, Digest::of(&boot)].map(u64::to_le_bytes).concat()
    }

    fn memory_text(&self) -> String {
        let (all, mut text) = (self.memory() >> 10, String::new());
        for (name, size) in [
            ("MemTotal", all),
            ("MemFree", all / 2),
            ("MemAvailable", all / 2),
            ("Buffers", 0),
            ("Cached", 0),
            ("SwapCached", 0),
            ("Active", all / 2),
            ("Inactive", 0),
            ("SwapTotal", 0),
            ("SwapFree", 0),
            ("Shmem", 0),
            ("Hugepagesize", 2048),
        ] {
            text += &format!("{:16}{size:8} kB\n", format!("{name}:"));
        }
        text
    }

    fn statistics_text(&self) -> String {
        let uptime = self.reading(Clock::Monotonic).as_secs();
        let boot = self.reading(Clock::Wall).as_secs().saturating_sub(uptime);
        let [all, one] = [200, 100].map(|ticks| format!("0 0 0 {} 0 0 0 0 0 0", uptime * ticks));
        format!(
            "cpu  {all}\ncpu0 {one}\ncpu1 {one}\nctxt 0\nbtime {boot}\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n"
        )
    }

    fn state_text(&self) -> &'static str {
        if self.process.has_ended() { "Z (zombie)" } else { "R (running)" }
    }

    fn thread_count(&self) -> usize {
        self.process.real().map_or(1, |real| real.threads())
    }

    /// The 52 fields of proc_pid_stat(5).
    fn process_text(&self) -> String {
        let (id, name) = (self.process_id(), self.process.real_text("comm"));
        let started = self.reading(Clock::Monotonic) - self.tree.scheduler.now()
            + self.process.life().started;
        let Relatives { parent, group, session } = self.process.relatives();
        format!(
            "{id} ({}) {} {parent} {group} {session} 0 -1{} 20 0 {} 0 {} {} {}{}\n",
            name.trim_end(),
            &self.state_text()[..1],
            " 0".repeat(9),
            self.thread_count(),
            started.as_millis() / 10,
            RESIDENT << 10,
            RESIDENT / 4,
            " 0".repeat(28),
        )
    }

    fn status_text(&self) -> String {
        let (id, name, threads) =
            (self.process_id(), self.process.real_text("comm"), self.thread_count());
        let (name, state, parent) =
            (name.trim_end(), self.state_text(), self.process.relatives().parent);
        let [user, group] =
            self.identity().map(|[real, own, saved]| format!("{real}\t{own}\t{saved}\t{own}"));
        let sizes = ["VmPeak", "VmSize", "VmHWM", "VmRSS"]
            .map(|name| format!("{name}:\t{RESIDENT:8} kB\n"));
        format!(
            "Name:\t{name}\nState:\t{state}\nTgid:\t{id}\nPid:\t{id}\nPPid:\t{parent}\nTracerPid:\t0\nUid:\t{user}\nGid:\t{group}\n{}\
             VmSwap:\t       0 kB\nThreads:\t{threads}\nCpus_allowed:\t3\nCpus_allowed_list:\t0-1\nMems_allowed:\t1\n\
             Mems_allowed_list:\t0\nvoluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n",
            sizes.concat()
        )
    }

    fn routes_text(&self) -> String {
        let [_, ethernet] = self.interfaces();
        let [subnet, mask] = [ethernet.address & ethernet.mask(), ethernet.mask()]
            .map(|it| u32::from_le_bytes(it.octets()));
        format!(
            "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
             eth0\t{subnet:08X}\t00000000\t0001\t0\t0\t0\t{mask:08X}\t0\t0\t0\n"
        )
    }

    fn interface_text(&self, place: usize, name: &str) -> String {
        let interface = &self.interfaces()[place];
        match name {
            "address" => interface.hardware.map(|byte| format!("{byte:02x}")).join(":") + "\n",
            "flags" => format!("{:#x}\n", interface.flags as u16),
            "ifindex" => format!("{}\n", interface.index),
            "mtu" => format!("{}\n", interface.mtu),
            "type" => format!("{}\n", interface.kind),
            _ => "up\n".to_owned(),
        }
    }
}
