//! What a call has spent its fuel on, for the shard's budget and the text of `out_of_fuel`. All
//! replicas must agree on both.

/// A memory up to this size stays in the processor's cache. In a larger one, a chain of loads can
/// take 25 ns a fuel.
const CACHED_BYTES: usize = 512 << 10;

/// How many more times the instructions of a call with a larger memory count in the shard's budget.
const UNCACHED_SURCHARGE: u64 = 2;

/// What costs fuel beside instructions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Expense {
    /// Starting a program, or calling another object.
    #[default]
    Start,
    Read,
    Write,
    /// An event, a payment, a message, or a change of the schedule.
    Effect,
    /// A hash, or the verification of a signature or a proof.
    Proof,
    /// Any other host function, or the registry's own work.
    Host,
}

/// For each expense: its singular, its plural, and what helps if it is the largest.
const WORDS: [[&str; 3]; 6] = [
    ["start", "starts", "Call fewer objects, or send them messages"],
    ["read", "reads", "Read fewer or smaller entries: use an index, a range or pages"],
    ["write", "writes", "Write fewer or smaller entries, and schedule a call for the rest"],
    [
        "event, payment, message or schedule",
        "events, payments, messages or schedules",
        "Send fewer of them, and schedule a call for the rest",
    ],
    [
        "hash, signature or proof",
        "hashes, signatures or proofs",
        "Hash less, verify fewer signatures or proofs, or give proofs fewer public inputs",
    ],
    ["other host call", "other host calls", "Move calls such as `now()` and `log!` out of loops"],
];

const COMPUTE_LESS: &str =
    "Look for an endless loop, decode less, or split the work over several calls";

/// How often a call has had an expense, and the fuel of that.
#[derive(Clone, Copy, Debug, Default)]
struct Line {
    count: u64,
    fuel: u64,
}

/// The expenses of a call, and of those that it has made.
#[derive(Clone, Debug, Default)]
pub(super) struct Bill {
    lines: [Line; WORDS.len()],
    current: Expense,
    /// The step that could not be paid: its kind, its price, and the fuel that was left.
    unpaid: Option<(Expense, u64, u64)>,
    /// The largest memory of a program that has run.
    memory_bytes: usize,
}

impl Line {
    fn add(&mut self, count: u64, fuel: u64) {
        *self =
            Line { count: self.count.saturating_add(count), fuel: self.fuel.saturating_add(fuel) };
    }
}

impl Bill {
    /// Takes `fuel` from `left`, for a `new` step or else for the last one. Returns the rest.
    pub(super) fn charge(&mut self, new: Option<Expense>, fuel: u64, left: u64) -> Option<u64> {
        self.current = new.unwrap_or(self.current);
        let rest = left.checked_sub(fuel);
        match rest {
            Some(_) => self.lines.get_mut(self.current as usize)?.add(new.is_some().into(), fuel),
            None => self.unpaid = Some((self.current, fuel, left)),
        }
        rest
    }

    /// Adds the bill of a nested call.
    pub(super) fn include(&mut self, inner: &Bill) {
        self.lines
            .iter_mut()
            .zip(inner.lines)
            .for_each(|(line, more)| line.add(more.count, more.fuel));
        self.unpaid = inner.unpaid;
        self.note_memory(inner.memory_bytes);
    }

    pub(super) fn note_memory(&mut self, bytes: usize) {
        self.memory_bytes = self.memory_bytes.max(bytes);
    }

    /// What a call that has `used` so much takes from the shard's budget.
    pub(super) fn budget_fuel(&self, used: u64) -> u64 {
        let surcharge = if self.memory_bytes > CACHED_BYTES { UNCACHED_SURCHARGE } else { 0 };
        used.saturating_add(self.instructions(used).saturating_mul(surcharge))
    }

    fn instructions(&self, used: u64) -> u64 {
        self.lines.iter().map(|line| line.fuel).fold(used, u64::saturating_sub)
    }

    /// Why `given` fuel was too little. `allowed`: what the call could have had.
    pub(super) fn explain(&self, given: u64, allowed: u64) -> String {
        let used = given.saturating_sub(self.unpaid.map_or(0, |(.., left)| left));
        let mut parts = vec![(self.instructions(used), "instructions".to_owned(), COMPUTE_LESS)];
        for (Line { count, fuel }, [one, many, advice]) in self.lines.into_iter().zip(WORDS) {
            parts.push((
                fuel,
                format!("{} {}", grouped(count), if count == 1 { one } else { many }),
                advice,
            ));
        }
        parts.retain(|(fuel, ..)| *fuel > 0);
        parts.sort_by_key(|(fuel, ..)| std::cmp::Reverse(*fuel));
        let advice = match parts.first() {
            Some((.., advice)) if given >= allowed => (*advice).to_owned(),
            _ => format!(
                "An operation may bring up to {}. A message has as much as the gas that came with \
                 it",
                grouped(allowed)
            ),
        };
        let parts: Vec<String> =
            parts.iter().map(|(fuel, what, _)| format!("{} for {what}", grouped(*fuel))).collect();
        let parts = if parts.is_empty() { "none".to_owned() } else { parts.join("; ") };
        let step = self.unpaid.and_then(|(expense, price, left)| {
            let [one, ..] = WORDS.get(expense as usize)?;
            Some(format!(
                "The last {one} needed {} more, with {} left",
                grouped(price),
                grouped(left)
            ))
        });
        let step = step.as_deref().unwrap_or("Nothing was left for the next instructions");
        format!(
            "the call needs more than its {} fuel. It has used {parts}. {step}. {advice}",
            grouped(given)
        )
    }
}

/// A number with commas between its thousands.
fn grouped(number: u64) -> String {
    if number < 1_000 {
        number.to_string()
    } else {
        format!("{},{:03}", grouped(number / 1_000), number % 1_000)
    }
}
