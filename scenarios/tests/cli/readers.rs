//! Measured delays: what the readers take from a file, and what they say of it.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use scenarios::catalog::ScenarioFile;
use scenarios::sources::Sources;
use serde_json::Value as Json;
use sim_core::time::{Duration, DurationRange};

use crate::driver::Desk;

/// The network of a scenario whose latency is this file; `None` if the file is refused.
fn network(file: &str) -> Option<Json> {
    let mut sources = Sources::default();
    let source = sources.add("s.toml", "[network]\nlatency = { file = 'f', is = 'one-way' }");
    let mut root = sources.parse(source).expect("TOML");
    let found =
        ScenarioFile { shown: "f".into(), stem: "f".into(), text: file.into(), folder: None };
    scenarios::data::read_in(&mut root, None, &mut |_, _| Ok(found.clone()), &mut sources).ok()?;
    root.get("network")?.read().ok()
}

/// The weight and the bounds in milliseconds of each part of the latency.
fn parts(network: &Json) -> Vec<(f64, f64, f64)> {
    let mut all = Vec::new();
    for part in network["latency"]["parts"].as_array().expect("a mixture") {
        let range: DurationRange = part["latency"].as_str().unwrap().parse().unwrap();
        let [min, max] = [range.min, range.max].map(Duration::as_millis_f64);
        all.push((part["weight"].as_f64().unwrap(), min, max));
    }
    all
}

/// The header, reply, loss, router's error and summary of a `ping`. `#` is the sequence number and `@` the time.
/// `S`, `R` and `L` in braces are the counts of sent, received and lost packets.
const DIALECTS: [[&str; 5]; 12] = [
    [
        "PING seq.example (192.0.2.1) 56(84) bytes of data.",
        "[17.5] 64 bytes from seq.example (192.0.2.1): icmp_seq=# ttl=64 time=@.0 ms",
        "",
        "From 192.0.2.9 icmp_seq=# Destination Host Unreachable",
        "--- a ping statistics ---\n{S} packets transmitted, {R} received, 5% packet loss, time 9ms\n\
         rtt min/avg/max/mdev = 1.0/2.0/3.0/0.2 ms",
    ],
    [
        "PING a (192.0.2.1) 56(84) 字节的数据。",
        "64 字节，来自 192.0.2.1: icmp_seq=# ttl=64 时间=@ 毫秒",
        "icmp_seq=# 未响应",
        "",
        "--- a ping 统计 ---\n已发送 {S} 个包， 已接收 {R} 个包, 5% 包丢失, 耗时 9 毫秒",
    ],
    [
        "PING a (192.0.2.1): 56 data bytes",
        "64 bytes from 192.0.2.1: seq=# ttl=64 time=@.000 ms",
        "",
        "",
        "--- a ping statistics ---\n{S} packets transmitted, {R} packets received, 5% packet loss",
    ],
    [
        "PING a (192.0.2.1): 56 data bytes",
        "64 bytes from 192.0.2.1: icmp_seq=# ttl=64 time=@.000 ms",
        "Request timeout for icmp_seq #",
        "92 bytes from 192.0.2.9: Communication prohibited by filter",
        "--- a ping statistics ---\n{S} packets transmitted, {R} packets received, 5.0% packet loss",
    ],
    [
        "PING6(56=40+8+8 bytes) 2001:db8::2 --> 2001:db8::1",
        "16 bytes from 2001:db8::1, icmp_seq=# hlim=64 time=@.000 ms",
        "",
        "",
        "--- a ping6 statistics ---\n{S} packets transmitted, {R} packets received, 5.0% packet loss",
    ],
    [
        "Pinging 192.0.2.1 with 32 bytes of data:",
        "Reply from 192.0.2.1: bytes=32 time=@ms TTL=30",
        "Request timed out.",
        "Reply from 192.0.2.9: Destination host unreachable.",
        "Ping statistics for 192.0.2.1:\n    Packets: Sent = {S}, Received = {R}, Lost = {L} (5% loss),\n\
         Approximate round trip times in milli-seconds:\n    Minimum = 0ms, Maximum = 0ms, Average = 0ms",
    ],
    [
        "Ping wird ausgeführt für 2001:db8::1 mit 32 Bytes Daten:",
        "Antwort von 2001:db8::1: Zeit=@ms",
        "Zeitüberschreitung der Anforderung.",
        "Zeitüberschreitung der Anforderung.",
        "Ping-Statistik für 2001:db8::1:\n    Pakete: Gesendet = {S}, Empfangen = {R}, Verloren = {L}\n    (5% Verlust),",
    ],
    [
        "Envoi d’une requête 'Ping'  192.0.2.1 avec 32 octets de données :",
        "Réponse de 192.0.2.1 : octets=32 temps=@ ms TTL=128",
        "Délai d’attente de la demande dépassé.",
        "Réponse de 192.0.2.9 : Impossible de joindre l’hôte de destination.",
        "Statistiques Ping pour 192.0.2.1:\n    Paquets : envoyés = {S}, reçus = {R}, perdus = {L} (perte 5%),",
    ],
    [
        "Обмен пакетами с 192.0.2.1 по с 32 байтами данных:",
        "Ответ от 192.0.2.1: число байт=32 время=@мс TTL=62",
        "Превышен интервал ожидания для запроса.",
        "Ответ от 192.0.2.9: Заданный узел недоступен.",
        "Статистика Ping для 192.0.2.1:\n    Пакетов: отправлено = {S}, получено = {R}, потеряно = {L}\n    (5% потерь)",
    ],
    [
        "正在 Ping 192.0.2.1 具有 32 字节的数据:",
        "来自 192.0.2.1 的回复: 字节=32 时间=@ms TTL=51",
        "请求超时。",
        "来自 192.0.2.9 的回复: 无法访问目标主机。",
        "192.0.2.1 的 Ping 统计信息:\n    数据包: 已发送 = {S}，已接收 = {R}，丢失 = {L} (5% 丢失)，",
    ],
    [
        "192.0.2.1 に ping を送信しています 32 バイトのデータ:",
        "192.0.2.1 からの応答: バイト数 =32 時間 =@ms TTL=64",
        "要求がタイムアウトしました。",
        "192.0.2.9 からの応答: 宛先ホストに到達できません。",
        "192.0.2.1 の ping 統計:\n    パケット数: 送信 = {S}、受信 = {R}、損失 = {L} (5% の損失)、",
    ],
    [
        "Haciendo ping a 192.0.2.1 con 32 bytes de datos:",
        "Respuesta desde 192.0.2.1: bytes=32 tiempo=@ms TTL=118",
        "Tiempo de espera agotado para esta solicitud.",
        "Respuesta desde 192.0.2.9: Host de destino inaccesible.",
        "Estadísticas de ping para 192.0.2.1:\n    Paquetes: enviados = {S}, recibidos = {R}, perdidos = {L}",
    ],
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Packet {
    Reply(u32),
    Lost,
    Error,
}

fn packet() -> impl Strategy<Value = Packet> {
    // Whole times up to 90 ms are more than 1 % apart, so none is merged with another.
    prop_oneof![(1_u32..90).prop_map(Packet::Reply), Just(Packet::Lost), Just(Packet::Error)]
}

fn ping(dialect: usize, packets: &[Packet], first: usize, has_summary: bool) -> String {
    let [header, reply, loss, error, summary] = DIALECTS[dialect];
    let (mut text, mut received) = (format!("{header}\n"), 0);
    for (at, packet) in packets.iter().enumerate() {
        let line = match packet {
            Packet::Reply(millis) => reply.replace('@', &millis.to_string()),
            Packet::Lost => loss.to_owned(),
            Packet::Error => error.to_owned(),
        };
        // Windows, which numbers no packets, counts an error as received.
        let is_counted = *packet == Packet::Error && !reply.contains('#') && error != loss;
        received += usize::from(is_counted || matches!(packet, Packet::Reply(_)));
        text += &(line.replace('#', &((first + at) % 65_536).to_string()) + "\n");
    }
    if has_summary {
        let sent = packets.len();
        let counts = [("{S}", sent), ("{R}", received), ("{L}", sent - received)];
        let mut summary = summary.to_owned();
        for (mark, count) in counts {
            summary = summary.replace(mark, &count.to_string());
        }
        text += &format!("\n{summary}\n");
    }
    text
}

fn seeded() -> Config {
    Config {
        cases: 256,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..Config::default()
    }
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn every_ping_gives_its_times_and_loss(
        inner in prop::collection::vec(packet(), 0..12), dialect in 0..DIALECTS.len(),
        first in prop_oneof![0_usize..2, 65_525_usize..65_536], has_summary: bool, calls in 1_usize..3,
    ) {
        let packets = [&[Packet::Reply(7)], &inner[..], &[Packet::Reply(9)]].concat();
        let text = ping(dialect, &packets, first, has_summary).repeat(calls);
        let network = network(&text).expect("the output of ping");
        let mut expected = Vec::new();
        for packet in packets.repeat(calls) {
            if let Packet::Reply(millis) = packet {
                expected.push(f64::from(millis));
            }
        }
        expected.sort_by(f64::total_cmp);
        let found: Vec<f64> =
            parts(&network).iter().flat_map(|(weight, millis, _)| vec![*millis; *weight as usize]).collect();
        prop_assert_eq!(&found, &expected, "{}", text);
        let loss: f64 = network["loss"].as_str().unwrap_or("0").trim_end_matches('%').parse().unwrap();
        let answered = (1.0 - loss / 100.0) * (1.0 - loss / 100.0);
        let share = expected.len() as f64 / (calls * packets.len()) as f64;
        prop_assert!((answered - share).abs() < 1e-4, "{answered} for {share} in\n{text}");
    }

    #[test]
    fn each_series_keeps_its_bounds(
        all in prop::collection::vec(prop::collection::btree_map(1_u32..50, 1_u32..99, 1..5), 1..4),
    ) {
        let (mut text, mut total, mut sum) = (String::new(), 0.0, 0.0);
        for (series, buckets) in all.iter().enumerate() {
            let (mut lower, mut below) = (0, 0);
            for (upper, count) in buckets {
                below += count;
                text += &format!("d_seconds_bucket{{i=\"{series}\",le=\"{upper}e-3\"}} {below}\n");
                sum += f64::from(count * (lower + upper)) / 2.0;
                lower = *upper;
            }
            total += f64::from(below);
        }
        let parts = parts(&network(&text).expect("a histogram"));
        let weights: f64 = parts.iter().map(|part| part.0).sum();
        let mean: f64 = parts.iter().map(|(weight, min, max)| weight / weights * (min + max) / 2.0).sum();
        prop_assert!((mean - sum / total).abs() < 1e-3, "{mean} for\n{text}");
    }

    #[test]
    fn any_ping_is_read_or_refused(
        text in "(time|ms|seq|ttl=| packets transmitted|---|18446744073709551615|[=<é %:0-9.\n]){0,40}",
    ) {
        if let Some(network) = network(&format!("PING a\n{text}")) {
            prop_assert!(!parts(&network).is_empty());
        }
    }
}

fn replies(numbers: impl IntoIterator<Item = u32>) -> String {
    let reply =
        |number| format!("64 bytes from a: icmp_seq={} ttl=64 time=20.0 ms\n", number % 65_536);
    numbers.into_iter().map(reply).collect()
}

#[test]
fn each_reader_says_what_it_understood() {
    let desk = Desk::new("readers-lines");
    let summary = |received: u32| format!("1000 packets transmitted, {received} received\n");
    let buckets = |name: &str| {
        format!("{name}{{le=\"0.01\"}} 0\n{name}{{le=\"0.03\"}} 100\n{name}{{le=\"+Inf\"}} 100\n")
    };
    let windows = "Reply from 192.0.2.1: bytes=32 time=4ms TTL=55\n";
    let counts = |sent: u32| format!("Packets: Sent = {sent}, Received = {sent}, Lost = 0\n");
    let latency = "latency = { file = 'f' }";
    let pairs = "regions = ['a', 'b']\nround_trip = { file = 'f' }";
    for (setting, file, code, line) in [
        (
            latency,
            replies(991..1_001) + &summary(1_000),
            0,
            "10 round trips, median 20 ms; 0 of 1000",
        ),
        (latency, replies(991..1_001) + &summary(900), 0, "100 of 1000 packets got no reply"),
        (latency, replies([1, 30_000, 60_000, 90_000]), 0, "89996 of 90000 packets"),
        (latency, replies([65_535, 65_537, 65_536]), 0, "0 of 3 packets lost"),
        (latency, replies([1, 2, 3, 1, 2]), 0, "0 of 5 packets lost"),
        (latency, format!("Sent with a timeout.\nPING a\n{}", replies([1])), 0, "0 of 1 packets"),
        (latency, replies([1]) + "a: icmp_seq=1 ttl=6 时间=3 毫秒 (重复!)", 0, "a duplicate reply"),
        (
            latency,
            [windows, &counts(1), "Control-Break\n", windows, &counts(2)].concat(),
            0,
            "0 of 2",
        ),
        (
            latency,
            "Respuesta desde 192.0.2.1: bytes=32 tiempo<1m TTL=128".into(),
            0,
            "median 0.5 ms",
        ),
        (latency, format!("PING a\n{}", summary(1_000)), 3, "run ping without -q"),
        (latency, format!("PING a\n{}", summary(0)), 3, "no packet got a reply"),
        (latency, "PING a\n64 bytes from a: time=x ms".into(), 3, "f:2: `64 bytes"),
        ("latency = { file = 'f', unit = 'us' }", replies([1]), 0, "options not used: `unit`"),
        (latency, buckets(""), 0, "100 round trips, median 20 ms; a histogram has no losses; if"),
        (latency, buckets("hop_seconds_bucket"), 0, "100 one-way delays, median 20 ms"),
        ("sync = { file = 'f' }", buckets(""), 0, "100 syncs, median 20 ms"),
        (
            "latency = { file = 'f', column = 'rtt_ms' }",
            "rtt_ms\n1\n2\n9\n".into(),
            0,
            "3 one-way delays, median 2 ms; if these are round trips, add is = \"round-trip\"",
        ),
        (
            pairs,
            "RTT (µs),a,b\na,0,800\nb,800,x\n".into(),
            0,
            "2 round trips between places, median 0.8 ms",
        ),
        (
            pairs,
            "from,to,rtt_seconds\na,b,0.04\n".into(),
            0,
            "1 round trip between places, median 40 ms",
        ),
        (
            pairs,
            "|from|to|rtt_us|\n|-|-|-|\n|a|b|8000|\n\n|from|to|rtt_ms|\n|-|-|-|\n|b|a|10|\n".into(),
            0,
            "median 9 ms",
        ),
        (
            "network.topology = 'f'",
            "from,to,delay_ms,loss\na,b,4,2%\nb,c,6,\n".into(),
            0,
            "one-way delays between them: median 6 ms, at most 10 ms; loss up to 2 %",
        ),
    ] {
        desk.put("s.toml", format!("protocol = 'raft'\n{setting}\n"));
        desk.put("f", file);
        desk.says("explain s.toml", code, line);
    }
}

#[test]
fn delays_within_regions_follow_the_table() {
    let desk = Desk::new("readers-diagonal");
    desk.put("zones.csv", "from,to,rtt\na,a,0.1\nb,b,0.1\nc,c,0.1\na,b,1\na,c,1\nb,c,1\n");
    let latency = |words: &str| {
        let line =
            format!("run raft nodes=3 regions=a,b,c sync=0ms rate=20/s {words} --format json");
        let run: Json = serde_json::from_str(&desk.says(&line, 0, "metrics").out).unwrap();
        run["metrics"]["decide_mean_ms"]["value"].as_f64().expect("a latency")
    };
    assert_eq!(latency("round_trip=zones.csv"), latency("round_trip=1ms latency=50us"));
    let written = "latency=200us";
    assert_eq!(
        latency(&format!("round_trip=zones.csv {written}")),
        latency(&format!("round_trip=1ms {written}"))
    );
    desk.says("explain raft regions=a,b round_trip=1ms", 0, "latency = \"50us..500us\"");
    desk.says("explain raft regions=a,b round_trip=80ms", 0, "latency = \"500us..5ms\"");
    desk.says("explain raft regions=a,x round_trip=zones.csv", 3, "no two of the regions");
}
