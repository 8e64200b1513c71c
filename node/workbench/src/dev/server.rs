//! The web server of `object dev`. It serves the files in the program's folder `web`, and the
//! [workbench](super).
//!
//! The server protects the developer's files and keys in three ways:
//!
//! - It checks the headers `Host` and `Origin`, so that another web site cannot read the files.
//! - It serves no hidden file, and follows no symbolic link out of `web`.
//! - It redirects browsers to a subdomain of `localhost` that is unique to the object. Pages keep
//!   secret keys in the browser's storage, which is separate for each origin. Every run of
//!   `object dev` uses the same port by default, so at plain `localhost` one program's page could
//!   read the keys that another program's page has stored.

use super::owner::Owner;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{Path as UrlPath, Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Serialize;
use serde_json::{Map, Value, json};
use smt_api::config::RpcConfig;
use smt_base::host::without_port;
use smt_base::output::{Exit, Failure};
use smt_server::http::{origin, pages};
use smt_types::Canonical as _;
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use tower_http::services::ServeFile;

/// The number of consecutive ports to try.
const PORTS: u16 = 100;

/// The name of the workbench's page. `index.html` belongs to the program.
const WORKBENCH: &str = "object.html";

/// The content security policy of the program's own pages, which may have inline scripts and load
/// anything.
const OWN_POLICY: &str = "object-src 'none'; base-uri 'self'; frame-ancestors 'self'";

/// What the server serves: the program's files, its workbench and the current state of both.
pub struct Site {
    folder: PathBuf,
    /// The object's own host name, or `None` if browsers are not redirected.
    host: Option<String>,
    workbench: String,
    /// Signs for the workbench. It is `None` except on a development network.
    owner: Option<Owner>,
    /// The content of `/object.json`.
    object: Mutex<Map<String, Value>>,
}

/// The state of the newest build, as the page shows it.
#[derive(Serialize)]
#[serde(tag = "state", content = "message", rename_all = "lowercase")]
pub enum Build {
    /// The compiler is running.
    Building,
    /// The object runs the newest sources.
    Ok,
    /// The compiler's errors, or why the upgrade was refused.
    Failed(String),
}

impl Site {
    /// Creates the site. Its host name is derived from `identity`, which must be unique among the
    /// objects of all networks. With `None`, the site has no origin of its own.
    pub fn new(
        folder: &Path,
        identity: Option<&[u8]>,
        workbench: String,
        owner: Option<Owner>,
    ) -> Arc<Site> {
        let host = identity
            .map(|identity| format!("{:.20}.localhost", blake3::hash(identity).to_hex().as_str()));
        let key = owner
            .iter()
            .map(|owner| ("owner_key".to_owned(), hex::encode(owner.public().as_bytes()).into()));
        let object = Mutex::new(key.collect());
        Arc::new(Site { folder: folder.to_owned(), host, workbench, owner, object })
    }

    /// Sets these fields of `/object.json`, which tells pages where the object is and what it
    /// offers.
    pub fn show(&self, fields: Value) {
        if let Value::Object(fields) = fields {
            self.object.lock().unwrap_or_else(PoisonError::into_inner).extend(fields);
        }
    }

    /// Tells the open pages how the newest build stands.
    pub fn show_build(&self, build: &Build) {
        self.show(json!({ "build": build }));
    }

    /// Returns the addresses of the page and its workbench, as lines for the user.
    pub fn urls(&self, port: u16) -> String {
        let url = format!("http://localhost:{port}");
        match self.find(Path::new("index.html")) {
            Some(_) => format!("  {url}\n\nIts workbench is at {url}/{WORKBENCH}"),
            None => format!("  {url}"),
        }
    }

    /// Returns the canonical path of the file or folder `name` in `web`. Returns `None` if it is
    /// missing, hidden, or outside `web` once symbolic links are resolved.
    fn find(&self, name: &Path) -> Option<PathBuf> {
        let is_visible = |path: &Path| {
            path.components().all(|part| {
                matches!(
                    part,
                    Component::Normal(name) if !name.as_encoded_bytes().starts_with(b".")
                )
            })
        };
        let is_within =
            |path: &Path, folder: &Path| path.strip_prefix(folder).is_ok_and(is_visible);
        let folder = self.folder.canonicalize().ok()?;
        // `web` may itself be a symbolic link, so check that it stays inside the program's folder.
        let web = folder
            .join("web")
            .canonicalize()
            .ok()
            .filter(|web| *web != folder && is_within(web, &folder))?;
        web.join(name)
            .canonicalize()
            .ok()
            .filter(|found| is_visible(name) && is_within(found, &web))
    }
}

/// Serves the site on a background thread until the process exits. Uses the first free port
/// starting at `first`, and returns that port.
pub fn serve(first: u16, site: Arc<Site>) -> Result<u16, Failure> {
    let failed = |error: std::io::Error| {
        Failure::text(Exit::Failed, "port", format!("no page can be served: {error}"))
    };
    let last = first.saturating_add(PORTS.saturating_sub(1));
    let listener =
        (first..=last).find_map(|port| std::net::TcpListener::bind(("127.0.0.1", port)).ok());
    let listener = listener.ok_or_else(|| {
        Failure::text(Exit::Failed, "port", format!("all ports from {first} to {last} are in use"))
    })?;
    listener.set_nonblocking(true).map_err(failed)?;
    let port = listener.local_addr().map_err(failed)?.port();
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    let routes = Router::new()
        .route("/", get(index))
        .route("/object.json", get(object))
        .route("/{*name}", get(file));
    let routes = routes
        .route("/object/sign", post(sign))
        .layer(from_fn_with_state(site.clone(), guard))
        .with_state(site);
    std::thread::spawn(move || {
        runtime.block_on(async move {
            axum::serve(tokio::net::TcpListener::from_std(listener)?, routes).await
        })
    });
    Ok(port)
}

async fn guard(State(site): State<Arc<Site>>, request: Request, next: Next) -> Response {
    let config =
        RpcConfig { allowed_hosts: site.host.iter().cloned().collect(), ..RpcConfig::default() };
    let mut response = if let Some(url) = own_url(&site, &request) {
        Redirect::temporary(&url).into_response()
    } else if origin::check(request.headers(), request.uri().path(), &config).is_ok() {
        next.run(request).await
    } else {
        (StatusCode::FORBIDDEN, "open the URL that `smt-node object dev` has printed")
            .into_response()
    };
    let headers = response.headers_mut();
    headers.entry(header::CONTENT_SECURITY_POLICY).or_insert(HeaderValue::from_static(OWN_POLICY));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(
        HeaderName::from_static("cross-origin-resource-policy"),
        HeaderValue::from_static("same-origin"),
    );
    response
}

/// Returns the URL to redirect to if a browser opens a page under a local name other than the
/// object's. Other clients are not redirected, because they have no origin storage to protect.
fn own_url(site: &Site, request: &Request) -> Option<String> {
    let (own, host) = (site.host.as_ref()?, request.headers().get(header::HOST)?.to_str().ok()?);
    let name = without_port(host);
    let is_local = ["localhost", "127.0.0.1"].contains(&name) || name.ends_with(".localhost");
    let is_opened = request.headers().get("sec-fetch-mode").is_some_and(|mode| mode == "navigate");
    let (port, path) = (host.strip_prefix(name)?, request.uri().path_and_query()?);
    (is_opened && is_local && name != own).then(|| format!("http://{own}{port}{path}"))
}

async fn object(State(site): State<Arc<Site>>) -> Response {
    as_json(StatusCode::OK, &json!(*site.object.lock().unwrap_or_else(PoisonError::into_inner)))
}

/// Signs an operation or a login as the object's owner, so that the workbench never needs the key.
/// Browsers send `Origin` with every POST, so `guard` lets only the site's own pages reach this
/// handler.
async fn sign(State(site): State<Arc<Site>>, body: Bytes) -> Response {
    let unsigned = match serde_json::from_slice(&body) {
        Ok(unsigned) => unsigned,
        Err(error) => {
            return as_json(StatusCode::BAD_REQUEST, &json!({ "message": error.to_string() }));
        }
    };
    let owner =
        site.owner.as_ref().ok_or("`object dev` signs for pages only on a development network");
    match owner.and_then(|owner| owner.sign(&unsigned)) {
        Ok(signature) => {
            as_json(StatusCode::OK, &json!({ "signature": hex::encode(signature.to_bytes()) }))
        }
        Err(message) => as_json(StatusCode::FORBIDDEN, &json!({ "message": message })),
    }
}

fn as_json(status: StatusCode, value: &Value) -> Response {
    (status, [(header::CONTENT_TYPE, "application/json")], value.to_string()).into_response()
}

async fn index(State(site): State<Arc<Site>>, request: Request) -> Response {
    let name = if site.find("index.html".as_ref()).is_some() { "index.html" } else { WORKBENCH };
    file(State(site), UrlPath(name.to_owned()), request).await
}

async fn file(
    State(site): State<Arc<Site>>,
    UrlPath(name): UrlPath<String>,
    request: Request,
) -> Response {
    if let Some(response) = built_in(&site, &name, request.headers()) {
        return response;
    }
    let name = if name.ends_with('/') { name + "index.html" } else { name };
    match site.find(name.as_ref()) {
        // Add the trailing slash, without which relative links in the folder's page would break.
        Some(path) if path.is_dir() => {
            Redirect::temporary(&format!("{}/", request.uri().path())).into_response()
        }
        Some(path) if path.is_file() => match ServeFile::new(path).try_call(request).await {
            Ok(response) => as_utf8(response.map(Body::new)),
            Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
        },
        _ => (StatusCode::NOT_FOUND, "not found").into_response(),
    }
}

/// Declares text responses as UTF-8, because browsers would otherwise read them as Latin-1.
fn as_utf8(mut response: Response) -> Response {
    let kind = response.headers().get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
    if let Some(Ok(kind)) = kind
        .filter(|kind| kind.starts_with("text/"))
        .map(|kind| format!("{kind}; charset=utf-8").try_into())
    {
        response.headers_mut().insert(header::CONTENT_TYPE, kind);
    }
    response
}

fn built_in(site: &Site, name: &str, request: &HeaderMap) -> Option<Response> {
    match name {
        // Reuse the response headers of the built-in start page, with this object's HTML as the
        // body.
        WORKBENCH => {
            Some(pages::file("/", &HeaderMap::new())?.map(|_| Body::from(site.workbench.clone())))
        }
        // Leave `index.html` to the program.
        pages::INDEX => None,
        _ => pages::file(&format!("/{name}"), request),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read as _, Write as _};
    use std::os::unix::fs::symlink;

    /// Head and body of the reply.
    fn load(port: u16, path: &str, headers: &str) -> String {
        let mut stream = std::net::TcpStream::connect(("127.0.0.1", port)).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\n{headers}\r\nConnection: close\r\n\r\n").unwrap();
        let mut reply = Vec::new();
        stream.read_to_end(&mut reply).unwrap();
        String::from_utf8_lossy(&reply).into_owned()
    }

    #[test]
    fn all_visible_files_within_web_are_served_and_no_others() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        for name in [
            "secret",
            "web/.env",
            "web/.git/config",
            "web/a b.png",
            "web/m.mjs",
            "web/more/index.html",
        ] {
            std::fs::create_dir_all(at(name).parent().unwrap()).unwrap();
            std::fs::write(at(name), b"\x89\xff").unwrap();
        }
        for (to, link) in [
            ("..", "web/up"),
            ("../secret", "web/index.html"),
            (".env", "web/env"),
            ("m.mjs", "web/n.mjs"),
        ] {
            symlink(to, at(link)).unwrap();
        }
        let port = serve(0, Site::new(folder.path(), Some(b"a"), String::new(), None)).unwrap();
        let get = |path| load(port, path, "Host: localhost");
        for (path, wanted) in [
            ("/a%20b.png", "content-type: image/png"),
            ("/m.mjs", "javascript"),
            ("/n.mjs", "javascript"),
            ("/more/", "content-type: text/html; charset=utf-8"),
            ("/more", "location: /more/"),
            ("/", "default-src 'none'"),
        ] {
            assert!(
                get(path).contains(wanted) && get(path).contains("content-security-policy"),
                "{}",
                get(path)
            );
        }
        let absolute = format!("/{}", at("secret").display());
        for path in [
            "/.env",
            "/%2eenv",
            "/.git/config",
            "/env",
            "/up/secret",
            "/index.html",
            "/../secret",
            "/..%2fsecret",
            &absolute,
        ] {
            assert!(load(port, path, "Host: localhost").starts_with("HTTP/1.1 404"), "{path}");
        }

        std::fs::remove_dir_all(at("web")).unwrap();
        symlink(".", at("web")).unwrap();
        assert!(get("/secret").starts_with("HTTP/1.1 404"));
    }

    #[test]
    fn a_site_with_a_shared_origin_does_not_redirect() {
        let port = serve(0, Site::new(Path::new("none"), None, String::new(), None)).unwrap();
        assert!(
            load(port, "/", "Host: localhost:1\r\nSec-Fetch-Mode: navigate")
                .starts_with("HTTP/1.1 200")
        );
    }

    #[test]
    fn each_object_has_an_origin_that_no_other_page_can_use() {
        let [site, other] = [b"a", b"b"]
            .map(|identity| Site::new(Path::new("none"), Some(identity), String::new(), None));
        let [own, other] = [&site, &other].map(|site| site.host.clone().unwrap());
        let port = serve(0, site).unwrap();
        let open =
            |host: &str| load(port, "/?a", &format!("Host: {host}:1\r\nSec-Fetch-Mode: navigate"));
        for host in ["localhost", "127.0.0.1", &other] {
            assert!(open(host).contains(&format!("location: http://{own}:1/?a")), "{host}");
        }
        assert!(
            open(&own).starts_with("HTTP/1.1 200")
                && open("evil.example").starts_with("HTTP/1.1 403")
        );
        for headers in [
            "Host: evil.example",
            &format!("Host: {other}"),
            "Host: localhost\r\nOrigin: http://localhost:1",
        ] {
            for path in ["/object.json", "/object/sign"] {
                assert!(load(port, path, headers).starts_with("HTTP/1.1 403"), "{headers}");
            }
        }
    }
}
