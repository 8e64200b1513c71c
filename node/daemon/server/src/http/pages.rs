//! Serves the files of the explorer, the web app that every node offers at `GET /`. A development
//! network also serves the web wallet, at [`WALLET_HOST`].
//!
//! Their sources are in `node/explorer`, and `npm run build` there builds the files that are
//! embedded here.

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Response, StatusCode, header};
use flate2::Compression;
use flate2::read::GzEncoder;
use smt_types::Digest;
use std::io::Read as _;
use std::sync::OnceLock;

/// The explorer's content security policy. The page may run only code from its own server, but may
/// call any endpoint. WebAssembly is allowed because the light client needs it.
const POLICY: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; \
                      font-src data:; img-src data:; connect-src 'self' http: https: ws: wss:; \
                      base-uri 'none'; form-action 'none'";

/// The file name of the HTML page.
pub const INDEX: &str = "index.html";

/// The host name under which a development network serves the wallet. Browsers resolve it to this
/// machine, and keep its storage apart from that of all other pages.
pub const WALLET_HOST: &str = "wallet.localhost";

/// A file of the explorer or the wallet.
#[derive(Debug)]
pub struct File {
    /// The file name, without any folder.
    pub name: &'static str,
    /// Its content.
    pub bytes: &'static [u8],
    content_type: &'static str,
    /// The file's ETag and gzipped content, computed on the first request.
    prepared: OnceLock<(String, Vec<u8>)>,
}

macro_rules! embed {
    ($name:expr, $content_type:literal, $path:literal) => {
        File {
            name: $name,
            bytes: include_bytes!(concat!(env!("CARGO_MANIFEST_DIR"), "/", $path)),
            content_type: $content_type,
            prepared: OnceLock::new(),
        }
    };
}

/// The explorer's files, and the JavaScript client library for other web pages to import.
pub static FILES: [File; 6] = [
    embed!(INDEX, "text/html; charset=utf-8", "../../explorer/src/index.html"),
    embed!("explorer.css", "text/css", "../../explorer/dist/explorer.css"),
    embed!("explorer.js", "text/javascript", "../../explorer/dist/explorer.js"),
    embed!("light.wasm", "application/wasm", "../../explorer/dist/light.wasm"),
    embed!("sample.wasm", "application/wasm", "../../explorer/dist/sample.wasm"),
    embed!("smt-client.js", "text/javascript", "../../../sdk/typescript/dist/smt-client.js"),
];

/// The wallet's files.
pub static WALLET_FILES: [File; 3] = [
    embed!(INDEX, "text/html; charset=utf-8", "../../explorer/src/wallet/index.html"),
    embed!("wallet.css", "text/css", "../../explorer/dist/wallet.css"),
    embed!("wallet.js", "text/javascript", "../../explorer/dist/wallet.js"),
];

/// Returns the HTML page among `files`, for hosting on a server other than a node.
///
/// Meta tags carry the security policy, the endpoint to call, and the genesis hash against which
/// the page verifies the node's answers. When a node serves the page itself, the hash is omitted,
/// because a hash that comes from the node cannot be used to check that node.
///
/// If `object` is given, the page shows the workbench, in which a developer who runs `object dev`
/// tries out that object.
#[must_use]
pub fn standalone_page(
    files: &[File],
    endpoint: Option<&str>,
    genesis: Option<Digest>,
    object: Option<&str>,
) -> String {
    let mut tags = format!("<meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n");
    let genesis = genesis.map(|hash| hash.to_hex());
    for (name, content) in
        [("smt-endpoint", endpoint), ("smt-genesis", genesis.as_deref()), ("smt-object", object)]
    {
        let content = content.map(|text| text.replace('&', "&amp;").replace('"', "&quot;"));
        tags.extend(
            content.map(|content| format!("<meta name=\"{name}\" content=\"{content}\">\n")),
        );
    }
    let page = String::from_utf8_lossy(find(files, INDEX).map_or(&[], |file| file.bytes));
    page.replacen("<title>", &(tags + "<title>"), 1)
}

/// Returns the response for the file at `path`, or `None` if there is no such file. A browser that
/// has the current version cached gets `304 Not Modified`.
pub fn file(path: &str, request: &HeaderMap) -> Option<Response<Body>> {
    let name = if matches!(path, "/" | "/object.html") { INDEX } else { path.strip_prefix('/')? };
    respond(find(&FILES, name)?, request)
}

/// Returns the response for the wallet's file at `path`. The page is pinned to `genesis`, which
/// changes with each development network, so browsers must not cache it.
pub fn wallet_file(path: &str, request: &HeaderMap, genesis: Digest) -> Option<Response<Body>> {
    let name = if path == "/" { INDEX } else { path.strip_prefix('/')? };
    if name != INDEX {
        return respond(find(&WALLET_FILES, name)?, request);
    }
    let mut response = respond(find(&WALLET_FILES, INDEX)?, &HeaderMap::new())?;
    response.headers_mut().remove(header::ETAG);
    Some(response.map(|_| standalone_page(&WALLET_FILES, None, Some(genesis), None).into()))
}

fn respond(file: &'static File, request: &HeaderMap) -> Option<Response<Body>> {
    let (tag, compressed) = file.prepared.get_or_init(|| prepare(file.bytes));
    let mut response = Response::builder()
        // The ETag is weak, because the plain and the gzipped response share it.
        .header(header::ETAG, format!("W/{tag}"))
        .header(header::VARY, "accept-encoding")
        .header(header::CONTENT_TYPE, file.content_type)
        // `frame-ancestors` works only in a header, not in a meta tag, so it is not part of
        // `POLICY`.
        .header(header::CONTENT_SECURITY_POLICY, format!("{POLICY}; frame-ancestors 'none'"))
        .header(header::X_CONTENT_TYPE_OPTIONS, "nosniff")
        .header(header::REFERRER_POLICY, "no-referrer")
        // Upgrading the node changes the page, so browsers must revalidate it each time.
        .header(header::CACHE_CONTROL, "no-cache");
    let mut bytes = file.bytes;
    if request
        .get(header::IF_NONE_MATCH)
        .is_some_and(|known| known.as_bytes().ends_with(tag.as_bytes()))
    {
        (response, bytes) = (response.status(StatusCode::NOT_MODIFIED), &[]);
    } else if request.get_all(header::ACCEPT_ENCODING).iter().any(accepts_gzip)
        && !is_plain_node_fetch(request)
    {
        (response, bytes) = (response.header(header::CONTENT_ENCODING, "gzip"), compressed);
    }
    response.body(Body::from(bytes)).ok()
}

fn find<'a>(files: &'a [File], name: &str) -> Option<&'a File> {
    files.iter().find(|file| file.name == name)
}

fn prepare(bytes: &[u8]) -> (String, Vec<u8>) {
    let mut compressed = Vec::new();
    GzEncoder::new(bytes, Compression::default())
        .read_to_end(&mut compressed)
        .expect("memory can be read");
    (format!("\"{}\"", blake3::hash(bytes).to_hex()), compressed)
}

/// Returns whether the request comes from Node.js's `fetch` with its default headers. Such requests
/// get no gzip, although they ask for it. That `fetch` decompresses the body but keeps
/// `Content-Encoding` and `Content-Length`, so a proxy built on it would pass on a response that no
/// browser can read.
fn is_plain_node_fetch(request: &HeaderMap) -> bool {
    let has =
        |name: header::HeaderName, value: &str| request.get(name).is_some_and(|sent| sent == value);
    has(header::USER_AGENT, "node") && has(header::ACCEPT_ENCODING, "gzip, deflate")
}

fn accepts_gzip(encodings: &HeaderValue) -> bool {
    encodings.to_str().unwrap_or_default().split(',').any(|encoding| {
        let (name, weight) = encoding.split_once(';').unwrap_or((encoding, "q=1"));
        let weight = weight.trim().strip_prefix("q=").and_then(|weight| weight.parse::<f32>().ok());
        name.trim().eq_ignore_ascii_case("gzip") && weight.is_some_and(|weight| weight > 0.0)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn get(name: &str, encodings: &'static str) -> Response<Body> {
        let request =
            HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(encodings))]);
        file(&format!("/{name}"), &request).unwrap()
    }

    #[tokio::test]
    async fn all_files_together_are_sent_in_600_kb() {
        let mut lengths = Vec::new();
        for file in FILES.iter() {
            let sent = axum::body::to_bytes(get(file.name, "gzip, br").into_body(), usize::MAX)
                .await
                .unwrap();
            let mut bytes = Vec::new();
            flate2::read::GzDecoder::new(&*sent).read_to_end(&mut bytes).unwrap();
            assert!(bytes == file.bytes, "{}", file.name);
            lengths.push(sent.len());
        }
        assert!(
            find(&FILES, "explorer.js").is_some() && lengths.iter().sum::<usize>() <= 600_000,
            "{lengths:?}"
        );
    }

    #[test]
    fn only_clients_that_accept_gzip_get_it() {
        for (encodings, wanted) in
            [("br, GZIP; q=0.5", true), ("gzip;q=0", false), ("br", false), ("", false)]
        {
            assert_eq!(
                get(INDEX, encodings).headers().contains_key(header::CONTENT_ENCODING),
                wanted,
                "{encodings}"
            );
        }
    }

    #[test]
    fn node_js_gets_gzip_only_if_its_caller_asks() {
        for (encodings, wanted) in [("gzip, deflate", false), ("gzip", true)] {
            let request = HeaderMap::from_iter([
                (header::USER_AGENT, HeaderValue::from_static("node")),
                (header::ACCEPT_ENCODING, HeaderValue::from_static(encodings)),
            ]);
            assert_eq!(
                file("/", &request).unwrap().headers().contains_key(header::CONTENT_ENCODING),
                wanted
            );
        }
    }

    #[test]
    fn an_endpoint_cannot_leave_its_attribute() {
        let page = standalone_page(&FILES, Some("https://a/\"><b>&"), None, None);
        assert!(
            page.contains(r#"content="https://a/&quot;><b>&amp;">"#)
                && !page.contains("name=\"smt-genesis\"")
        );
    }
}
