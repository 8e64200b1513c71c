//! `smt-node explorer`: writes the explorer, the web page for browsing a network, or the web
//! wallet, as static files that any web server can host.

use anyhow::{Context as _, ensure};
use clap::Args;
use smt_base::output;
use smt_client::EndpointUrl;
use smt_server::http::pages;
use smt_types::Digest;
use std::fs;
use std::path::PathBuf;

/// Write the explorer or the web wallet as static files, for any web server.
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
    endpoint: Option<EndpointUrl>,
    /// The genesis hash that the page verifies against [default: each visitor pins one]
    #[arg(long, value_name = "HASH", value_parser = hash)]
    genesis_hash: Option<Digest>,
    /// Write the wallet instead of the explorer. Serve it with TLS, at an origin that has no other
    /// page, because every script of that origin could steal the users' keys
    #[arg(long, requires_all = ["endpoint", "genesis_hash"])]
    wallet: bool,
}

impl ExplorerCommand {
    /// Writes the page's files, with the given endpoint and genesis hash embedded in the page.
    ///
    /// # Errors
    /// The directory has files already, or cannot be written.
    pub fn run(&self) -> anyhow::Result<()> {
        let dir = self.dir.display();
        let opened = fs::create_dir_all(&self.dir).and_then(|()| self.dir.read_dir());
        let is_empty = opened.with_context(|| format!("cannot create {dir}"))?.next().is_none();
        ensure!(is_empty, "{dir} is not empty, and nothing is overwritten: name a new directory");
        let (name, files, how) = if self.wallet {
            ("wallet", &pages::WALLET_FILES[..], "with TLS, at an origin of its own")
        } else {
            ("explorer", &pages::FILES[..], "with any web server")
        };
        // `None` selects the ordinary page, and not the workbench for one object.
        let page = pages::standalone_page(
            files,
            self.endpoint.as_ref().map(EndpointUrl::as_str),
            self.genesis_hash,
            None,
        );
        for file in files {
            let bytes = if file.name == pages::INDEX { page.as_bytes() } else { file.bytes };
            fs::write(self.dir.join(file.name), bytes)
                .with_context(|| format!("cannot write {dir}/{}", file.name))?;
        }
        Ok(output::print(&format!("The {name} is in {dir}. Serve that directory {how}."))?)
    }
}

fn endpoint(text: &str) -> anyhow::Result<EndpointUrl> {
    let url: EndpointUrl = text.parse()?;
    ensure!(
        !url.has_credentials(),
        "every visitor can read the URL, so it must have no user name or password"
    );
    Ok(url)
}

fn hash(text: &str) -> Result<Digest, &'static str> {
    hex::FromHex::from_hex(text).map(Digest).map_err(|_| "a genesis hash has 64 hex digits")
}
