//! Payments that happen at most once.

use crate::connection::PATIENCE;
use crate::error::field;
use crate::{Address, Connection, Error, Key, Result, lock};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

/// After these errors the payment's seq is used up.
const PASSED: &[&str] = &["pruned", "seq_used", "void"];
/// No replica accepts such a payment, so its seq stays free.
const MALFORMED: &[&str] = &["amount_zero", "self_payment"];
const MEMO_BYTES_MAX: usize = 64;

/// A stage that a wallet can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// It is paid, irrevocably.
    Final,
    /// A cut of the payer's shard has it.
    Snapshotted,
    /// The payee can spend it.
    Credited,
}

/// A final payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payment {
    /// Its id, in hex.
    pub id: String,
    /// The stage that it has reached.
    pub stage: String,
    /// The signed payment, in hex.
    pub bytes: String,
    /// Proves that it is final, in hex.
    pub receipt: Option<String>,
}

/// Makes the payments of one key, one after the other. All wallets of a key need the same folder.
///
/// If `pay` fails with a retryable error, `seq_conflict` or `closed`, the payment may still happen. The next `pay` with the same values
/// continues it, and one with other values finishes it first. With a folder this holds after a crash, too.
pub struct Wallet {
    connection: Connection,
    key: Key,
    folder: Option<PathBuf>,
    memory: Mutex<Journal>,
    paying: Mutex<()>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Journal {
    /// The first seq that may be free.
    next: u64,
    /// Seq and bytes of the payments whose fate no caller has heard, by payee, amount and memo.
    open: BTreeMap<String, (u64, String)>,
}

impl Wallet {
    /// Keeps open payments in `folder`, or in memory.
    pub fn new(connection: &Connection, key: &Key, folder: Option<&Path>) -> Wallet {
        let (connection, key, folder) = (connection.clone(), key.clone(), folder.map(Path::to_owned));
        Wallet { connection, key, folder, memory: Mutex::default(), paying: Mutex::default() }
    }

    /// The address of its account.
    pub fn address(&self) -> Result<Address> {
        Ok(self.key.address(self.connection.network()?.prefix))
    }

    /// What can be spent now.
    pub fn balance(&self) -> Result<u64> {
        self.account(&self.load()?).map(|[balance, ..]| balance)
    }

    /// What each payment costs beside its amount, according to the endpoint.
    pub fn fee(&self) -> Result<u64> {
        Ok(self.connection.network()?.fee)
    }

    /// The most that one payment can carry now: the balance less the fee.
    pub fn payable(&self) -> Result<u64> {
        Ok(self.balance()?.saturating_sub(self.fee()?))
    }

    /// Pays the amount and the fee, and waits until the payment has reached a stage. After the error `paid` it is final, but no further.
    pub fn pay(&self, payee: Address, amount: u64, memo: &str, wait: Stage) -> Result<Payment> {
        if memo.len() > MEMO_BYTES_MAX {
            let text = format!("a memo has at most {MEMO_BYTES_MAX} bytes, not {}", memo.len());
            return Err(Error::new("memo_too_long", text));
        }
        let payment = self.pay_in_turn(payee, amount, memo.as_bytes())?;
        if wait == Stage::Final {
            return Ok(payment);
        }
        self.reach(&payment, wait).map_err(|error| {
            let text = format!("the payment is final, so do not repeat it; waiting for more has failed: {error}");
            Error {
                details: [("id".into(), payment.id)].into(),
                stage: Some("final".into()),
                ..Error::new("paid", text)
            }
        })
    }

    /// Waits up to a minute until a payment has reached a stage.
    pub fn reach(&self, payment: &Payment, wait: Stage) -> Result<Payment> {
        self.submit(payment.bytes.clone(), wait, 2 * PATIENCE)
    }

    /// The proof in hex that a payment is final, for `smt-node receipt verify`.
    pub fn receipt(&self, id: &str) -> Result<String> {
        field(&self.connection.insist("smt_getReceipt", &json!({ "id": id }))?, "receipt")
    }

    /// Takes money from the faucet of a development or test network.
    pub fn faucet(&self, amount: u64) -> Result<()> {
        let params = json!({ "address": self.address()?.to_string(), "amount": amount.to_string() });
        self.connection.call("smt_faucet", &params).map(drop)
    }

    fn pay_in_turn(&self, payee: Address, amount: u64, memo: &[u8]) -> Result<Payment> {
        let (network, _turn) = (self.connection.network()?, lock(&self.paying));
        let _lock = self.folder.as_deref().map(|folder| self.lock_folder(folder)).transpose()?;
        let length = (memo.len() as u32).to_le_bytes();
        let terms = [&payee.within(network.prefix)?[..], &amount.to_le_bytes(), &length, memo].concat();
        let (mut journal, name) = (self.load()?, hex::encode(&terms));
        if !journal.open.contains_key(&name) {
            for (other, (seq, _)) in journal.open.clone() {
                if seq >= journal.next {
                    drop(self.settle(&mut journal, &other)?);
                }
            }
            let [balance, seq, lamport] = self.account(&journal)?;
            if amount.checked_add(network.fee).is_none_or(|cost| balance < cost) {
                let text =
                    format!("the account has {balance}, the payment needs {amount} and a fee of {}", network.fee);
                return Err(Error::new("insufficient_funds", text));
            }
            let (network, payer) = (network.number.to_le_bytes(), self.key.public_key());
            let record = [&network[..], &payer, &seq.to_le_bytes(), &terms, &lamport.to_le_bytes()];
            journal.open.insert(name.clone(), (seq, self.key.sign("smt 2026-11-20 payment", &record)));
            self.save(&journal)?;
        }
        let fate = self.settle(&mut journal, &name)?;
        journal.open.remove(&name);
        self.save(&journal)?;
        fate
    }

    /// The inner error ends the payment. The outer one leaves it open.
    fn settle(&self, journal: &mut Journal, name: &str) -> Result<Result<Payment>> {
        let (seq, bytes) = journal.open[name].clone();
        let fate = self.submit(bytes, Stage::Final, PATIENCE);
        match &fate {
            Err(error) if error.is(MALFORMED) => drop(journal.open.remove(name)),
            Err(error) if error.retryable || !error.is(PASSED) => return Err(error.clone()),
            _ => journal.next = journal.next.max(seq.saturating_add(1)),
        }
        Ok(fate)
    }

    fn submit(&self, bytes: String, wait: Stage, patience: Duration) -> Result<Payment> {
        let params = json!({ "payment": bytes, "wait": wait });
        // Another replica may know the account already.
        let reply = self.connection.submit("smt_submitTransaction", &params, patience, "unknown_account")?;
        let receipt = field(&reply, "receipt").ok();
        Ok(Payment { id: field(&reply, "id")?, stage: field(&reply, "stage")?, bytes, receipt })
    }

    /// Balance, next seq and Lamport value.
    fn account(&self, journal: &Journal) -> Result<[u64; 3]> {
        let params = json!({ "address": self.address()?.to_string() });
        self.connection.repeat(PATIENCE, || {
            let account @ [_, seq, _] = match self.connection.call("smt_getAccount", &params) {
                Ok(found) => [field(&found, "balance")?, field(&found, "next_seq")?, field(&found, "lamport")?],
                Err(error) if error.is(&["unknown_account"]) => [0; 3],
                Err(error) => return Err(error),
            };
            if seq < journal.next {
                return Err(Error::passing("behind", "this replica has not applied the wallet's last payment yet"));
            }
            Ok(account)
        })
    }

    fn path(&self, folder: &Path) -> Result<PathBuf> {
        Ok(folder.join(format!("{}-{}.json", self.connection.network()?.number, self.address()?)))
    }

    /// Waits for other processes.
    fn lock_folder(&self, folder: &Path) -> Result<File> {
        let path = self.path(folder)?.with_extension("lock");
        let file = fs::create_dir_all(folder).and_then(|()| File::create(&path));
        let locked = file.and_then(|file| file.lock().map(|()| file));
        locked.map_err(|error| Error::passing("store", format!("the wallet cannot lock {path:?}: {error}")))
    }

    fn load(&self) -> Result<Journal> {
        let Some(folder) = &self.folder else { return Ok(lock(&self.memory).clone()) };
        let path = self.path(folder)?;
        match fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Journal::default()),
            read => read.map_err(|error| Error::new("store", format!("the wallet cannot read {path:?}: {error}"))),
        }
    }

    fn save(&self, journal: &Journal) -> Result<()> {
        let Some(folder) = &self.folder else {
            *lock(&self.memory) = journal.clone();
            return Ok(());
        };
        let path = self.path(folder)?;
        let write = || {
            let mut file = File::create(path.with_extension("new"))?;
            file.write_all(&serde_json::to_vec(journal)?)?;
            file.sync_all()?;
            fs::rename(path.with_extension("new"), &path)?;
            if cfg!(unix) { File::open(folder)?.sync_all() } else { Ok(()) }
        };
        write().map_err(|error| Error::passing("store", format!("the wallet cannot write {path:?}: {error}")))
    }
}
