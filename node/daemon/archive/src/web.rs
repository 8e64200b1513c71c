//! Downloads archive files from a [`Mirror`].
//!
//! A mirror is not trusted, so its files are verified before they are added to the local
//! [`Folder`].

use crate::balances::Balances;
use crate::error::{ArchiveError, Flaw};
use crate::folder::{Folder, GENESIS, ShouldContinue};
use crate::listing::{INDEX, INDEX_FORMAT, Listing, checkpoint_name, segment_name};
use crate::preface::Preface;
use crate::span::Span;
use smt_base::durable::read_from;
use smt_client::EndpointUrl;
use smt_types::ShardAddress;
use smt_types::genesis::MAX_GENESIS_BYTES;
use std::io::{self, Read};
use std::time::Duration;

/// The maximum size in bytes of `index.json`, which lists a shard's files.
const INDEX_BYTES_MAX: usize = 16 << 20;

/// The time limit for connecting, for the beginning of a response, and for the whole of a small
/// file.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The time limit for a large file. A segment of a busy shard has several hundred megabytes.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(1800);

/// An HTTP client for a *mirror*, a plain web server that publishes an archive's directory.
#[derive(Clone, Debug)]
pub struct Mirror {
    url: EndpointUrl,
    subfolder: String,
    agent: ureq::Agent,
}

impl Mirror {
    /// Creates a client for the archive at `url`.
    #[must_use]
    pub fn new(url: EndpointUrl) -> Mirror {
        let config = ureq::Agent::config_builder()
            .tls_config(smt_api::client::tls())
            .timeout_connect(Some(TIMEOUT))
            .timeout_recv_response(Some(TIMEOUT));
        Mirror { url, subfolder: String::new(), agent: config.build().new_agent() }
    }

    /// Returns a client for the network in this subfolder of the archive.
    #[must_use]
    pub fn within(&self, subfolder: String) -> Mirror {
        Mirror { subfolder, ..self.clone() }
    }

    /// Downloads the mirror's genesis file without verifying it. Returns `None` if it has none.
    ///
    /// # Errors
    /// [`ArchiveError::Fetch`].
    pub fn genesis(&self) -> Result<Option<Vec<u8>>, ArchiveError> {
        let url = self.url.join(&format!("{}{GENESIS}", self.subfolder));
        self.get_all(&url, MAX_GENESIS_BYTES, DOWNLOAD_TIMEOUT)
    }

    /// Downloads the list of files that the mirror claims to have for a shard. Returns `None` if
    /// the mirror does not publish that shard.
    ///
    /// # Errors
    /// [`ArchiveError::Fetch`], [`ArchiveError::Invalid`].
    pub fn listing(&self, shard: ShardAddress) -> Result<Option<Listing>, ArchiveError> {
        let url = self.url_of(shard, INDEX);
        let Some(bytes) = self.get_all(&url, INDEX_BYTES_MAX, TIMEOUT)? else { return Ok(None) };
        crate::version0::refuse_index(&bytes, &url)?;
        let checked = INDEX_FORMAT.check(url.as_ref(), &bytes).map_err(io::Error::other);
        checked.map_err(ArchiveError::fetch(&url))?;
        // A segment never crosses the boundary between two volumes, so refuse a list that claims
        // otherwise.
        let listing = serde_json::from_slice(&bytes)
            .ok()
            .filter(|listing: &Listing| listing.pieces.iter().all(|piece| piece.fits_volume()));
        listing
            .map(Some)
            .ok_or_else(|| ArchiveError::invalid(url)(Flaw::Malformed("it is no list of segments")))
    }

    /// Copies one segment into `folder`. `accept` sees the segment's preface first and may refuse
    /// the segment.
    ///
    /// # Errors
    /// [`ArchiveError`], in which case the folder is unchanged.
    pub fn copy_segment(
        &self,
        folder: &Folder,
        span: Span,
        should_continue: ShouldContinue<'_>,
        accept: impl FnOnce(&Preface) -> Result<(), Flaw>,
    ) -> Result<Span, ArchiveError> {
        let url = self.url_of(folder.trust().shard(), &segment_name(span));
        let accept = |preface: &Preface| {
            if preface.span == span { accept(preface) } else { Err(Flaw::OtherSpan(preface.span)) }
        };
        folder.copy(
            &mut io::BufReader::new(self.get(&url, DOWNLOAD_TIMEOUT)?),
            &url,
            should_continue,
            accept,
        )
    }

    /// Copies one checkpoint into `folder`, which must already contain the cut of that epoch to
    /// verify it against.
    ///
    /// # Errors
    /// [`ArchiveError`], in which case the folder is unchanged.
    pub fn copy_checkpoint(&self, folder: &Folder, epoch: u64) -> Result<(), ArchiveError> {
        let (cut, url) =
            (folder.cut(epoch)?, self.url_of(folder.trust().shard(), &checkpoint_name(epoch)));
        Balances::read(&mut self.get(&url, DOWNLOAD_TIMEOUT)?, cut)
            .map_err(ArchiveError::fetch(&url))?
            .save(folder)
    }

    fn url_of(&self, shard: ShardAddress, name: &str) -> String {
        self.url.join(&format!("{}{shard}/{name}", self.subfolder))
    }

    fn get_all(
        &self,
        url: &str,
        bytes_max: usize,
        timeout: Duration,
    ) -> Result<Option<Vec<u8>>, ArchiveError> {
        match self.get(url, timeout) {
            Err(ArchiveError::Fetch { source, .. }) if source.kind() == io::ErrorKind::NotFound => {
                Ok(None)
            }
            body => read_from(body?, bytes_max).map(Some).map_err(ArchiveError::fetch(url)),
        }
    }

    /// Sends a GET request, and returns a reader for the response's body, which must arrive within
    /// `timeout`. A missing file is reported as an I/O error of the kind `NotFound`.
    fn get(&self, url: &str, timeout: Duration) -> Result<impl Read + use<>, ArchiveError> {
        let mut request = self.agent.get(url);
        if let Some(authorization) = self.url.authorization() {
            request = request.header("authorization", authorization);
        }
        let response = request.config().timeout_recv_body(Some(timeout)).build().call();
        let response = response.map_err(|error| match error {
            // Object stores answer 403 for a file that does not exist.
            ureq::Error::StatusCode(403 | 404) => io::Error::new(io::ErrorKind::NotFound, error),
            other => other.into_io(),
        });
        Ok(response.map_err(ArchiveError::fetch(url))?.into_body().into_reader())
    }
}

impl std::fmt::Display for Mirror {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.url.as_str())
    }
}
