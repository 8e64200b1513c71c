//! The explorer, which every node serves at `GET /`. It uses the same API as all other clients.
//!
//! Its sources are in `node/explorer`, and `npm run build` there builds the files that are embedded here.

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Response, StatusCode, header};
use std::sync::LazyLock;

/// The page runs what comes from this node and nothing else. The light client needs WebAssembly.
pub const POLICY: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; connect-src 'self'; img-src data:; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

macro_rules! files {
    ($($path:literal, $kind:literal, $file:literal;)*) => {
        /// Path, type and bytes of each file.
        const FILES: &[(&str, &str, &[u8])] = &[$(($path, $kind, include_bytes!(concat!("../../../../", $file))),)*];
    };
}

files! {
    "/", "text/html; charset=utf-8", "node/explorer/src/index.html";
    "/explorer.js", "text/javascript", "node/explorer/dist/explorer.js";
    "/explorer.css", "text/css", "node/explorer/dist/explorer.css";
    "/light.wasm", "application/wasm", "node/explorer/dist/light.wasm";
    "/object.html", "text/html; charset=utf-8", "node/explorer/object/object.html";
    "/object.js", "text/javascript", "node/explorer/object/object.js";
    "/object.css", "text/css", "node/explorer/object/object.css";
    "/smt-client.js", "text/javascript", "sdk/typescript/dist/smt-client.js";
}

/// A name for the content of each file.
static TAGS: LazyLock<Vec<String>> =
    LazyLock::new(|| FILES.iter().map(|(.., bytes)| format!("\"{}\"", blake3::hash(bytes).to_hex())).collect());

/// The file at a path, if there is one. A browser that has it already gets only its name.
pub fn file(path: &str, request: &HeaderMap) -> Option<Response<Body>> {
    let ((_, kind, bytes), tag) = FILES.iter().zip(TAGS.iter()).find(|((known, ..), _)| *known == path)?;
    let is_known = request.get(header::IF_NONE_MATCH).is_some_and(|known| known.as_bytes().ends_with(tag.as_bytes()));
    let mut response = Response::new(Body::from(if is_known { &[] } else { *bytes }));
    if is_known {
        *response.status_mut() = StatusCode::NOT_MODIFIED;
    }
    response.headers_mut().extend(HeaderValue::from_str(tag).map(|tag| (header::ETAG, tag)));
    response.headers_mut().extend([
        (header::CONTENT_TYPE, HeaderValue::from_static(kind)),
        (header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY)),
        (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
        (header::REFERRER_POLICY, HeaderValue::from_static("no-referrer")),
        // A new version of the node has a new page, so browsers ask each time.
        (header::CACHE_CONTROL, HeaderValue::from_static("no-cache")),
    ]);
    Some(response)
}
