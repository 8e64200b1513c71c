//! Downloads a genesis file in parts, when it is too large for one JSON-RPC reply. The connection
//! keeps the parts, so that it can resume after a lost socket or a timeout.

use crate::error::{hex_field, unreadable};
use crate::{Digest, Result};
use serde_json::{Value, json};
use smt_types::genesis::GENESIS_PART_BYTES;
use std::collections::BTreeMap;
use tokio::sync::Mutex;

/// The partial downloads, by endpoint URL. Each has the genesis hash that the endpoint reported,
/// and the bytes received so far.
///
/// Parts from different endpoints are never mixed, because only a whole file can be verified. If a
/// mixed file were invalid, we could not tell which endpoint had sent the bad part.
#[derive(Default)]
pub(super) struct Downloads(Mutex<BTreeMap<String, (Digest, Vec<u8>)>>);

impl Downloads {
    /// Downloads the rest of the genesis file from the endpoint at `url`, and returns the whole
    /// file, unverified. `ask` calls `smt_getGenesis` on that endpoint. `genesis` and `length` are
    /// the hash and the file size that the endpoint has reported. The download starts over if the
    /// hash has changed.
    pub(super) async fn finish<F>(
        &self,
        url: &str,
        genesis: Digest,
        length: usize,
        ask: impl Fn(Value) -> F,
    ) -> Result<Vec<u8>>
    where
        F: Future<Output = Result<Value>>,
    {
        let mut all = self.0.lock().await;
        all.retain(|source, (named, _)| source != url || *named == genesis);
        let (_, file) = all.entry(url.to_owned()).or_insert((genesis, Vec::new()));
        while file.len() < length {
            let part = hex_field(&ask(json!({ "offset": file.len() })).await?, "part")?;
            if part.len() != GENESIS_PART_BYTES.min(length.saturating_sub(file.len())) {
                return Err(unreadable("part"));
            }
            file.extend(part);
        }
        Ok(all.remove(url).map(|(_, file)| file).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_download_continues_only_with_the_same_endpoint_and_genesis() {
        let length = GENESIS_PART_BYTES + 1;
        let serve = |byte: &'static str, last_part_bytes: usize| {
            move |params: Value| async move {
                let count = if params == json!({ "offset": 0 }) {
                    GENESIS_PART_BYTES
                } else {
                    last_part_bytes
                };
                Ok(json!({ "part": byte.repeat(count) }))
            }
        };
        for (url, genesis, first_byte) in [("one", 1, 0xaa), ("other", 1, 0xbb), ("one", 2, 0xbb)] {
            let downloads = Downloads::default();
            assert!(
                downloads.finish("one", Digest([1; 32]), length, serve("aa", 0)).await.is_err()
            );
            let file =
                downloads.finish(url, Digest([genesis; 32]), length, serve("bb", 1)).await.unwrap();
            assert_eq!(
                (file.len(), file.first(), file.last()),
                (length, Some(&first_byte), Some(&0xbb))
            );
        }
    }
}
