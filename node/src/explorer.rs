//! `smt-node explorer`: writes the explorer, the web page for browsing a network, as static files
//! that any web server can host.

use anyhow::{Context as _, ensure};
use clap::Args;
use smt_base::output;
use smt_server::http::pages;
use smt_types::Digest;
use std::fs;
use std::path::PathBuf;

/// Write the explorer as static files, for any web server.
///
/// The page verifies the endpoint's answers, which protects visitors better if the page is not
/// served by that endpoint. The endpoint must list the page's origin, or `*`, in its setting
/// rpc.allowed_origins.
#[derive(Debug, Args)]
pub struct ExplorerCommand {
    /// The directory for the files. It must be new or empty
    dir: PathBuf,
    /// The endpoint that the page uses [default: the page asks for one]
    #[arg(long, value_name = "URL", value_parser = endpoint)]
    endpoint: Option<String>,
    /// The genesis hash that the page verifies against [default: each visitor pins one]
    #[arg(long, value_name = "HASH", value_parser = hash)]
    genesis_hash: Option<Digest>,
}

impl ExplorerCommand {
    /// Writes the explorer's files, with the given endpoint and genesis hash embedded in the page.
    ///
    /// # Errors
    /// The directory has files already, or cannot be written.
    pub fn run(&self) -> anyhow::Result<()> {
        let dir = self.dir.display();
        let opened = fs::create_dir_all(&self.dir).and_then(|()| self.dir.read_dir());
        let is_empty = opened.with_context(|| format!("cannot create {dir}"))?.next().is_none();
        ensure!(is_empty, "{dir} is not empty, and nothing is overwritten: name a new directory");
        // `None` selects the ordinary explorer, and not the workbench for one object.
        let page = pages::standalone_page(self.endpoint.as_deref(), self.genesis_hash, None);
        for file in pages::FILES.iter() {
            let bytes = if file.name == pages::INDEX { page.as_bytes() } else { file.bytes };
            fs::write(self.dir.join(file.name), bytes)
                .with_context(|| format!("cannot write {dir}/{}", file.name))?;
        }
        Ok(output::print(&format!(
            "The explorer is in {dir}. Serve that directory with any web server."
        ))?)
    }
}

/// Validates `--endpoint`. It must be an HTTP or HTTPS URL without credentials, because it is
/// embedded in a public page.
fn endpoint(text: &str) -> Result<String, &'static str> {
    let url = text
        .parse::<axum::http::Uri>()
        .ok()
        .filter(|url| matches!(url.scheme_str(), Some("http" | "https")));
    match url.as_ref().and_then(|url| url.authority()) {
        None => Err("expected a URL such as https://rpc.example.org"),
        Some(place) if place.as_str().contains('@') => {
            Err("every visitor can read the URL, so it must have no user name or password")
        }
        Some(_) => Ok(text.to_owned()),
    }
}

fn hash(text: &str) -> Result<Digest, &'static str> {
    hex::FromHex::from_hex(text).map(Digest).map_err(|_| "a genesis hash has 64 hex digits")
}
