//! tonic, rustls and redb, as they are published. Run them with `cargo test --features services --test services`.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::path::Path;
use std::sync::Arc;

use redb::{Database, Durability, ReadableTable as _, TableDefinition};
use synod_test::prelude::*;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::rustls::crypto::ring::default_provider;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};
use tonic::transport::{Endpoint, Server};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

fn fresh() -> Test {
    let folder =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(std::thread::current().name().unwrap());
    _ = std::fs::remove_dir_all(&folder);
    Test::new().keep_in(folder).runs(24)
}

#[track_caller]
fn fails(test: Test, words: &str) {
    let failure = test.try_run().unwrap_err().to_string();
    println!("{failure}");
    assert!(failure.contains(words));
}

#[test]
fn a_channel_of_tonic_reconnects() {
    let server = async |_| {
        let (_reporter, health) = tonic_health::server::health_reporter();
        Ok(Server::builder().add_service(health).serve("[::]:50051".parse()?).await?)
    };
    let prober = async |_| {
        let endpoint =
            Endpoint::from_static("http://api:50051").timeout(Duration::from_millis(300));
        let mut client = HealthClient::new(endpoint.connect_lazy());
        loop {
            let answer = client.check(HealthCheckRequest::default()).await;
            record(answer.is_ok_and(|it| it.get_ref().status() == ServingStatus::Serving));
            tokio::time::sleep(Duration::from_millis(400)).await;
        }
    };
    fresh()
        .node("api", server)
        .nodes(1, prober)
        .faults("crash partition")
        .sometimes("an outage", |seen: &[bool]| seen.ends_with(&[true, false]))
        .eventually("it serves", |seen: &[bool]| seen.ends_with(&[true]))
        .run();
}

/// Each host makes its own configuration, since that holds the sessions which can be resumed.
fn tls() -> Test {
    let key = rcgen::KeyPair::generate().unwrap();
    let mut parameters = rcgen::CertificateParams::new(["vault".to_owned()]).unwrap();
    parameters.not_before = rcgen::date_time_ymd(2026, 1, 1);
    let certificate = parameters.self_signed(&key).unwrap().der().clone();
    let mut roots = RootCertStore::empty();
    roots.add(certificate.clone()).unwrap();

    let server = async move |_| {
        let config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth();
        let config =
            config.with_single_cert(vec![certificate.clone()], key.serialize_der().try_into()?)?;
        let (acceptor, listener) =
            (TlsAcceptor::from(Arc::new(config)), TcpListener::bind("0.0.0.0:443").await?);
        loop {
            let handshake = acceptor.accept(listener.accept().await?.0);
            tokio::spawn(async move {
                let (mut reader, mut writer) = tokio::io::split(handshake.await?);
                tokio::io::copy(&mut reader, &mut writer).await
            });
        }
    };
    let client = async move |op: Op| {
        let config = ClientConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots.clone())
            .with_no_client_auth();
        let stream = TcpStream::connect("vault:443").await?;
        let mut stream =
            TlsConnector::from(Arc::new(config)).connect("vault".try_into()?, stream).await?;
        stream.write_u64(op.id()).await?;
        assert_eq!(stream.read_u64().await?, op.id());
        Ok(())
    };
    fresh().node("vault", server).clients(2, client).set("requests=4")
}

#[test]
fn rustls_checks_certificates_at_the_simulated_date() {
    tls().unix_time(1_800_000_000).run();
    fails(tls().faults("none").runs(2), "not valid yet");
}

fn tickets(durability: Durability) -> Test {
    const TABLE: TableDefinition<&str, u64> = TableDefinition::new("tickets");
    let node = async move |_| {
        // The next test shows why the file gets its name only once it is complete.
        if !std::fs::exists("tickets.redb")? {
            std::fs::File::create("new.redb")?;
            Database::create("new.redb")?;
            std::fs::rename("new.redb", "tickets.redb")?;
        }
        std::fs::File::open(".")?.sync_all()?;

        let database = Database::open("tickets.redb")?;
        loop {
            let mut transaction = database.begin_write()?;
            transaction.set_durability(durability);
            let mut table = transaction.open_table(TABLE)?;
            let ticket = table.get("next")?.map_or(0, |it| it.value());
            table.insert("next", ticket + 1)?;
            drop(table);
            transaction.commit()?;
            record(ticket);
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    fresh()
        .nodes(1, node)
        .faults("crash")
        .always("unique", |seen: &[u64]| seen.is_sorted_by(|a, b| a < b))
}

#[test]
fn redb_cannot_open_a_file_whose_creation_was_interrupted() {
    let node = async |_| Ok(Database::create("first.redb").map(drop)?);
    fails(fresh().nodes(1, node).faults("crash").runs(64), "invalid data");

    // The same without a simulation: redb syncs the new file once before it writes the magic number.
    let path = concat!(env!("CARGO_TARGET_TMPDIR"), "/interrupted.redb");
    std::fs::write(path, "").unwrap();
    Database::create(path).unwrap();
    let mut bytes = std::fs::read(path).unwrap();
    bytes[..9].fill(0);
    std::fs::write(path, bytes).unwrap();
    assert!(Database::create(path).unwrap_err().to_string().contains("invalid data"));
}

#[test]
fn redb_keeps_only_durable_commits() {
    tickets(Durability::Immediate).run();
    fails(tickets(Durability::None), "`unique` is violated");
}
