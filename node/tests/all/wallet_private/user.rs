//! A person with a wallet of one key.

use crate::support::net::{smt, text};
use serde_json::Value;
use smt_wallet::keystore::{Cost, Keystore};
use smt_wallet::secret::{Passphrase, Seed, Seeds};
use std::process::Command;

const PASSPHRASE: &str = "correct horse";

pub struct User {
    pub dir: tempfile::TempDir,
    /// If it is empty, the wallet chooses the endpoint.
    pub url: String,
    /// The flags that give a command the key.
    key: &'static str,
}

impl User {
    /// Without a key yet.
    pub fn new(url: &str) -> User {
        let user = User {
            dir: tempfile::tempdir().unwrap(),
            url: url.to_owned(),
            key: "--passphrase-file pass",
        };
        user.write("pass", PASSPHRASE);
        user
    }

    /// With a key in a plain file, which spares each command the time to unlock it. It can pay only
    /// in public.
    pub fn with_seed(url: &str, seed: &str) -> User {
        let user = User { key: "--key-file key", ..User::new(url) };
        user.write("key", seed);
        user
    }

    /// With a stored key that has these secrets, and is quick to unlock.
    pub fn with_secrets(url: &str, public: [u8; 32], private: [u8; 32]) -> User {
        let (user, seeds) =
            (User::new(url), Seeds { public: Seed::new(public), private: Seed::new(private) });
        let (passphrase, cost) =
            (Passphrase::new(PASSPHRASE.to_owned()), Cost { memory_kib: 8, passes: 1, lanes: 1 });
        let keystore = Keystore::open(&user.dir.path().join("wallet")).unwrap();
        keystore.create_recovered(&"own".parse().unwrap(), &seeds, &passphrase, cost).unwrap();
        user
    }

    /// With the key of this seed in hex, and a private account of its own.
    pub fn with_account(url: &str, seed: &str) -> User {
        let public: [u8; 32] = hex::decode(seed.trim()).unwrap().try_into().unwrap();
        User::with_secrets(url, public, public.map(|byte| !byte))
    }

    pub fn write(&self, name: &str, text: &str) {
        smt_base::durable::create(&self.dir.path().join(name), text.as_bytes()).unwrap();
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.dir.path().join(name)).unwrap()
    }

    /// `smt-node wallet` with the words of `line`. `KEY` stands for the flags of the key.
    pub fn command(&self, line: &str) -> Command {
        self.for_people(&format!("--json {line}"))
    }

    fn for_people(&self, line: &str) -> Command {
        let mut command = smt(&["wallet", "--wallet-dir", "wallet"]);
        if !self.url.is_empty() {
            command.args(["--rpc", &self.url]);
        }
        command.args(line.replace("KEY", self.key).split(' ')).current_dir(&self.dir);
        command
    }

    /// Checks that a command succeeds, and prints these words without `--json`.
    #[track_caller]
    pub fn sees(&self, line: &str, words: &str) {
        let output = self.for_people(line).output().unwrap();
        assert!(
            output.status.success() && text(&output).contains(words),
            "{line}: {}",
            text(&output)
        );
    }

    /// The line of JSON, and all that was printed.
    #[track_caller]
    fn ends_with(&self, line: &str, code: i32) -> (Value, String) {
        let output = self.command(line).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}: {}", text(&output));
        (serde_json::from_slice(&output.stdout).unwrap(), text(&output))
    }

    #[track_caller]
    pub fn done(&self, line: &str) -> Value {
        self.ends_with(line, 0).0
    }

    #[track_caller]
    pub fn get(&self, line: &str, field: &str) -> String {
        self.done(line)[field].as_str().unwrap().to_owned()
    }

    /// Returns all that was printed.
    #[track_caller]
    pub fn fails(&self, line: &str, code: i32, kind: &str) -> String {
        let (json, printed) = self.ends_with(line, code);
        assert_eq!(json["kind"], kind, "{line}: {printed}");
        printed
    }

    pub fn address(&self) -> String {
        self.get("private-address KEY", "address")
    }

    #[track_caller]
    pub fn balance(&self) -> u64 {
        self.get("balance --private KEY", "balance").parse().unwrap()
    }
}
