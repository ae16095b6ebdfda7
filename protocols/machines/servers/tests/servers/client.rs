//! The test of the tutorial, which all the small servers share.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use synod_test::{Program, TaskResult, Test, call};

/// Sends one line to the server, and returns its answer.
async fn ask(request: &str) -> TaskResult<String> {
    let mut stream = TcpStream::connect("store:7000")?;
    stream.set_read_timeout(Some(Duration::from_millis(500)))?;
    stream.write_all(format!("{request}\n").as_bytes())?;

    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    Ok(answer.strip_suffix('\n').ok_or("no whole answer")?.to_owned())
}

pub(crate) fn test_of(server: Program) -> Test {
    Test::new()
        .program("store", server)
        .clients(2, async |op| {
            let request = op.pick(["get".to_owned(), format!("set {}", op.id())]);
            call(request.clone(), ask(&request)).await?;
            Ok(())
        })
        .linearizable("none".to_owned(), |value: &mut String, request: &String| {
            if let Some(new) = request.strip_prefix("set ") {
                *value = new.to_owned();
            }
            value.clone()
        })
        .recovers()
}
