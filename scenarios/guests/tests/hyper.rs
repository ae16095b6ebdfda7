//! A register behind HTTP, on the unmodified crate `hyper`.

use std::io;
use std::sync::Arc;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, client, server};
use hyper_util::rt::TokioIo;
use synod_test::prelude::*;
use tokio::sync::Mutex;
use tokio::time::timeout;

async fn handle(
    request: Request<Incoming>,
    lock: Arc<Mutex<()>>,
    syncs_directory: bool,
) -> io::Result<Response<String>> {
    let is_put = request.method() == Method::PUT;
    let body = request.collect().await.map_err(io::Error::other)?.to_bytes();
    let work = async move {
        let _held = lock.lock().await;
        if is_put {
            fs::write("value.new", body).await?;
            fs::File::open("value.new").await?.sync_all().await?;
            fs::rename("value.new", "value").await?;
            if syncs_directory {
                fs::File::open(".").await?.sync_all().await?;
            }
        }
        Ok(Response::new(fs::read_to_string("value").await.unwrap_or_default()))
    };
    // hyper drops a handler whose client has gone, which would free the lock before the sync.
    tokio::spawn(work).await?
}

async fn serve(syncs_directory: bool) -> TaskResult {
    let (listener, lock) = (net::TcpListener::bind("0.0.0.0:80").await?, Arc::new(Mutex::new(())));
    loop {
        let (stream, lock) = (TokioIo::new(listener.accept().await?.0), Arc::clone(&lock));
        let service =
            service_fn(move |request| handle(request, Arc::clone(&lock), syncs_directory));
        // The date would come from the real clock.
        tokio::spawn(
            server::conn::http1::Builder::new()
                .auto_date_header(false)
                .serve_connection(stream, service),
        );
    }
}

async fn fetch(put: Option<u64>) -> TaskResult<String> {
    let stream = TokioIo::new(net::TcpStream::connect("web:80").await?);
    let (mut sender, connection) = client::conn::http1::handshake(stream).await?;
    tokio::spawn(connection);
    let request = match put {
        Some(value) => Request::put("/").body(value.to_string())?,
        None => Request::get("/").body(String::new())?,
    };
    Ok(String::from_utf8(sender.send_request(request).await?.collect().await?.to_bytes().into())?)
}

#[test]
fn a_rename_without_a_sync_loses_a_write() {
    let folder = concat!(env!("CARGO_TARGET_TMPDIR"), "/hyper");
    let _ = std::fs::remove_dir_all(folder);
    let test = |syncs_directory| {
        Test::new()
            .keep_in(folder)
            .node("web", async move |_| serve(syncs_directory).await)
            .clients(2, async |op| {
                let put = op.pick([None, Some(op.id())]);
                timeout(Duration::from_millis(500), call(put, fetch(put))).await??;
                Ok(())
            })
            .linearizable(None, |value: &mut Option<u64>, put: &Option<u64>| {
                *value = put.or(*value);
                value.map(|it| it.to_string()).unwrap_or_default()
            })
    };
    let failure = test(false).try_run().unwrap_err().to_string();
    println!("{failure}");
    assert!(failure.contains("`linearizability` is violated") && failure.contains("unsynced"));
    test(true).run();
}
