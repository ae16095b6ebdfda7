//! An account that takes deposits over HTTP, and its client.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read, Write};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::put;

struct Ledger {
    log: File,
    balance: u64,
    /// The answer to each deposit, so that a retry is not counted again.
    answers: HashMap<u64, u64>,
}

impl Ledger {
    fn open() -> io::Result<Self> {
        let mut log = File::options().read(true).append(true).create(true).open("ledger.log")?;
        File::open(".")?.sync_all()?;

        // A crash may have left half a line or zeros, and a kill a line that is not synced.
        let mut text = String::new();
        log.read_to_string(&mut text)?;
        text.truncate(text.find('\0').unwrap_or(text.len()));
        text.truncate(text.rfind('\n').map_or(0, |end| end + 1));
        log.set_len(text.len() as u64)?;
        log.sync_data()?;

        let mut ledger = Self { log, balance: 0, answers: HashMap::new() };
        for line in text.lines() {
            let fields: Result<Vec<u64>, _> = line.split(' ').map(str::parse).collect();
            let fields = fields.map_err(io::Error::other)?;
            ledger.balance += fields[1];
            fix! { ledger.answers.insert(fields[0], ledger.balance); }
        }
        Ok(ledger)
    }

    fn deposit(&mut self, id: u64, amount: u64) -> io::Result<u64> {
        if !self.answers.contains_key(&id) {
            self.log.write_all(format!("{id} {amount}\n").as_bytes())?;
            self.log.sync_data()?;
            self.balance += amount;
            self.answers.insert(id, self.balance);
        }
        Ok(self.answers[&id])
    }
}

async fn handle(
    State(ledger): State<Arc<Mutex<Ledger>>>,
    Path((id, amount)): Path<(u64, u64)>,
) -> Result<String, StatusCode> {
    match tokio::task::spawn_blocking(move || ledger.lock().unwrap().deposit(id, amount)).await {
        Ok(Ok(balance)) => Ok(balance.to_string()),
        _ => Err(StatusCode::INTERNAL_SERVER_ERROR),
    }
}

pub async fn serve(address: &str) -> io::Result<()> {
    let ledger = Arc::new(Mutex::new(Ledger::open()?));
    let app = axum::Router::new().route("/deposits/{id}/{amount}", put(handle)).with_state(ledger);
    axum::serve(tokio::net::TcpListener::bind(address).await?, app).await
}

/// Retries until the server answers, and returns the new balance.
pub async fn deposit(host: &str, id: u64, amount: u64) -> reqwest::Result<String> {
    let client = reqwest::Client::builder().timeout(Duration::from_millis(500)).build()?;
    loop {
        match client.put(format!("http://{host}/deposits/{id}/{amount}")).send().await {
            Ok(response) => return response.error_for_status()?.text().await,
            Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}
