//! Checks a history of calls of `../cells.rs` with Porcupine. It reads one JSON object for each
//! call from standard input, and prints `linearizable`, `not linearizable` or `undecided`.

use porcupine_rs::{CheckResult, Model, Operation, check_operations_timeout};
use serde::Deserialize;
use std::time::Duration;

const PATIENCE: Duration = Duration::from_secs(300);

#[derive(Clone, Debug, Deserialize)]
struct Call {
    start: i64,
    end: i64,
    #[serde(flatten)]
    method: Method,
    /// `None` for a refusal.
    answer: Option<Vec<u64>>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(tag = "method", content = "arguments", rename_all = "snake_case")]
enum Method {
    All,
    Swap(usize, u64),
    Shift(usize, usize, u64),
}

/// The sequential specification.
#[derive(Clone)]
struct Cells;

impl Model for Cells {
    type State = [u64; 4];
    type Op = Call;
    type Metadata = ();

    fn init() -> [u64; 4] {
        [0; 4]
    }

    fn step(before: &[u64; 4], call: &Call) -> (bool, [u64; 4]) {
        let mut cells = *before;
        let answer = match call.method {
            Method::All => Some(cells.to_vec()),
            Method::Swap(cell, value) => Some(vec![std::mem::replace(&mut cells[cell], value)]),
            Method::Shift(from, _, amount) if cells[from] < amount => None,
            Method::Shift(from, to, amount) => {
                cells[from] -= amount;
                cells[to] += amount;
                Some(vec![cells[from], cells[to]])
            }
        };
        (answer == call.answer, cells)
    }
}

fn main() -> Result<(), serde_json::Error> {
    let calls = serde_json::Deserializer::from_reader(std::io::stdin().lock()).into_iter::<Call>();
    let operation = |op: Call| Operation {
        client_id: None,
        call_time: op.start,
        return_time: op.end,
        op,
        metadata: None,
    };
    let history: Vec<Operation<Cells>> =
        calls.map(|call| call.map(operation)).collect::<Result<_, _>>()?;
    let verdict = match check_operations_timeout(&history, PATIENCE) {
        CheckResult::Ok => "linearizable",
        CheckResult::Illegal => "not linearizable",
        CheckResult::Unknown => "undecided",
    };
    println!("{verdict}");
    Ok(())
}
