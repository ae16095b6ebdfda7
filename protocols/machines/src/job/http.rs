//! As much of HTTP/1.1 as a server needs.

use httparse::Status;

/// The most bytes of a request, with its headers.
pub(super) const LARGEST_REQUEST: usize = 8 << 20;
const MOST_HEADERS: usize = 128;

/// The first byte of a handshake of TLS.
const HANDSHAKE: u8 = 0x16;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) method: String,
    /// With its query.
    pub(super) target: String,
    /// Their names are in lower case. They have the keys of APIs, so no story may show all of them.
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: Vec<u8>,
    /// Whether the connection ends after the reply.
    pub(super) is_last: bool,
}

impl Request {
    pub(super) fn only_reads(&self) -> bool {
        ["GET", "HEAD"].contains(&self.method.as_str())
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(own, _)| own.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }

    pub(super) fn path(&self) -> &str {
        self.target.split('?').next().unwrap_or_default()
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Flaw {
    TooLarge,
    Encrypted,
    Malformed,
}

/// Returns the first request and the number of its bytes, once it is complete.
pub(super) fn parse(bytes: &[u8]) -> Result<Option<(Request, usize)>, Flaw> {
    if bytes.first() == Some(&HANDSHAKE) {
        return Err(Flaw::Encrypted);
    }
    let incomplete = || if bytes.len() > LARGEST_REQUEST { Err(Flaw::TooLarge) } else { Ok(None) };

    let mut headers = [httparse::EMPTY_HEADER; MOST_HEADERS];
    let mut head = httparse::Request::new(&mut headers);
    let Status::Complete(start) = head.parse(bytes).map_err(|_| Flaw::Malformed)? else {
        return incomplete();
    };
    let mut request = Request {
        method: head.method.unwrap_or_default().to_owned(),
        target: head.path.unwrap_or_default().to_owned(),
        headers: Vec::new(),
        body: Vec::new(),
        is_last: head.version == Some(0),
    };
    for header in &*head.headers {
        let value = String::from_utf8_lossy(header.value).trim().to_owned();
        request.headers.push((header.name.to_ascii_lowercase(), value));
    }
    request.is_last |=
        request.header("connection").is_some_and(|it| it.eq_ignore_ascii_case("close"));

    let body = if request.header("transfer-encoding").is_some() {
        chunks(bytes, start)?
    } else {
        let length = request.header("content-length").map_or(Ok(0), str::parse);
        let end = end_of(start, length.map_err(|_| Flaw::Malformed)?)?;
        bytes.get(start..end).map(|body| (body.to_vec(), end))
    };
    let Some((body, end)) = body else { return incomplete() };
    Ok(Some((Request { body, ..request }, end)))
}

/// What lets a client send the body of its request.
pub(super) const CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";

/// Whether these bytes are the head of a request, whose client waits for that.
pub(super) fn awaits_continue(bytes: &[u8]) -> bool {
    let mut headers = [httparse::EMPTY_HEADER; MOST_HEADERS];
    let mut head = httparse::Request::new(&mut headers);
    head.parse(bytes) == Ok(Status::Complete(bytes.len()))
        && head.headers.iter().any(|it| it.name.eq_ignore_ascii_case("expect"))
}

fn end_of(start: usize, length: u64) -> Result<usize, Flaw> {
    let end = length.saturating_add(start as u64);
    if end > LARGEST_REQUEST as u64 { Err(Flaw::TooLarge) } else { Ok(end as usize) }
}

/// The body that begins at `start`, and where it ends. Trailers are not accepted.
fn chunks(bytes: &[u8], mut start: usize) -> Result<Option<(Vec<u8>, usize)>, Flaw> {
    let mut parts = Vec::new();
    loop {
        let size = httparse::parse_chunk_size(&bytes[start..]).map_err(|_| Flaw::Malformed)?;
        let Status::Complete((line, size)) = size else { return Ok(None) };
        let end = end_of(start + line, size)?;
        match bytes.get(end..end + 2) {
            None => return Ok(None),
            Some(b"\r\n") => parts.push(&bytes[start + line..end]),
            Some(_) => return Err(Flaw::Malformed),
        }

        start = end + 2;
        if size == 0 {
            return Ok(Some((parts.concat(), start)));
        }
    }
}

fn head(status: u16, headers: &[(&str, String)]) -> String {
    let reason = match status {
        200 => "OK",
        400 => "Bad Request",
        404 => "Not Found",
        409 => "Conflict",
        422 => "Unprocessable Content",
        429 => "Too Many Requests",
        500 => "Internal Server Error",
        503 => "Service Unavailable",
        504 => "Gateway Timeout",
        _ => "Overloaded",
    };
    let mut text = format!("HTTP/1.1 {status} {reason}\r\n");
    for (name, value) in headers {
        text += &format!("{name}: {value}\r\n");
    }
    text
}

/// A whole response.
pub(super) fn response(status: u16, headers: &[(&str, String)], body: &str) -> Vec<u8> {
    let (head, length) = (head(status, headers), body.len());
    format!("{head}content-type: application/json\r\ncontent-length: {length}\r\n\r\n{body}").into()
}

/// The beginning of a stream of server-sent events. Its body follows in chunks, of which the last is empty.
pub(super) fn stream(headers: &[(&str, String)]) -> Vec<u8> {
    let head = head(200, headers);
    format!("{head}content-type: text/event-stream\r\ntransfer-encoding: chunked\r\n\r\n").into()
}

pub(super) fn chunk(text: &str) -> Vec<u8> {
    format!("{:x}\r\n{text}\r\n", text.len()).into()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::{Flaw, LARGEST_REQUEST, chunk, parse};

    #[test]
    fn a_large_request_is_refused_before_its_body() {
        let head = format!("POST / HTTP/1.1\r\ncontent-length: {LARGEST_REQUEST}\r\n\r\n");
        assert_eq!(parse(head.as_bytes()), Err(Flaw::TooLarge));
        let head = b"POST / HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\nffffffffffffffff\r\n";
        assert_eq!(parse(head), Err(Flaw::TooLarge));
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_request_is_complete_with_its_last_byte(parts in prop::collection::vec("(?s).{1,9}", 0..4), is_chunked: bool) {
            let (body, mut bytes) = (parts.concat(), b"POST /a?b HTTP/1.1\r\nIdempotency-Key: k\r\n".to_vec());
            if is_chunked {
                bytes.extend(b"Transfer-Encoding: chunked\r\n\r\n");
                bytes.extend(parts.iter().map(String::as_str).chain([""]).flat_map(chunk));
            } else {
                bytes.extend(format!("Content-Length: {}\r\n\r\n{body}", body.len()).bytes());
            }

            for end in 0..bytes.len() {
                prop_assert_eq!(parse(&bytes[..end]), Ok(None));
            }
            let (request, end) = parse(&[&bytes[..], b"GET"].concat()).unwrap().unwrap();
            prop_assert_eq!((request.path(), &request.body[..], end), ("/a", body.as_bytes(), bytes.len()));
            prop_assert_eq!(request.header("Idempotency-key"), Some("k"));
        }

        #[test]
        fn no_body_is_read_beyond_its_bytes(rest in "[0-9a-f;x\r\n]{0,20}") {
            let text = format!("POST / HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n{rest}");
            if let Ok(Some((_, end))) = parse(text.as_bytes()) {
                prop_assert!(end <= text.len());
            }
        }
    }
}
