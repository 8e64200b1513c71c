//! The [`Bill`] of a call: an itemized record of what a program has spent its fuel on.
//!
//! The bill has two uses. It determines how much the call takes from the shard's fuel budget, and
//! it provides the text of an `out_of_fuel` failure. All replicas must agree on both.

/// The maximum size of a program's memory that is assumed to fit the CPU cache, in bytes. With a
/// larger memory, cache misses can slow a program down to 25 ns per unit of fuel.
const CACHED_BYTES: usize = 512 << 10;

/// How many extra times a call's instructions are charged to the shard's budget if its memory
/// exceeds `CACHED_BYTES`. The budget assumes 5 ns per unit of fuel and such a call can take 25 ns,
/// so its instructions count five times in all.
const UNCACHED_SURCHARGE: u64 = 4;

/// A kind of work, other than instructions, that costs fuel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Expense {
    /// Starting a program, or calling another object.
    #[default]
    Start,
    Read,
    Write,
    /// Emitting an event, sending a payment or a message, or scheduling or cancelling a call.
    Effect,
    /// A hash, or the verification of a signature or a proof.
    Proof,
    /// Any other host function, or the registry's own work.
    Host,
}

const EXPENSE_TEXTS: [[&str; 3]; 6] = [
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

#[derive(Clone, Copy, Debug, Default)]
struct Line {
    count: u64,
    fuel: u64,
}

/// The expenses of a call, including those of its nested calls.
#[derive(Clone, Debug, Default)]
pub(super) struct Bill {
    lines: [Line; EXPENSE_TEXTS.len()],
    current: Expense,
    /// The charge at which the fuel ran out, if any: its kind, its price, and the fuel that was
    /// left.
    unpaid: Option<(Expense, u64, u64)>,
    /// The largest memory of any program that ran in this call, in bytes.
    memory_bytes: usize,
}

impl Line {
    fn add(&mut self, count: u64, fuel: u64) {
        *self =
            Line { count: self.count.saturating_add(count), fuel: self.fuel.saturating_add(fuel) };
    }
}

impl Bill {
    /// Records a charge of `fuel` for a call that has `left` fuel. Returns the fuel that remains,
    /// or `None` if `left` is too small.
    ///
    /// If `new` names an expense, the charge counts as one more occurrence of that expense. If
    /// `new` is `None`, the fuel is added to the most recent occurrence. For example, a read pays
    /// for the bytes of its value only after it has found the value.
    pub(super) fn charge(&mut self, new: Option<Expense>, fuel: u64, left: u64) -> Option<u64> {
        self.current = new.unwrap_or(self.current);
        let rest = left.checked_sub(fuel);
        match rest {
            Some(_) => self.lines.get_mut(self.current as usize)?.add(new.is_some().into(), fuel),
            None => self.unpaid = Some((self.current, fuel, left)),
        }
        rest
    }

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

    /// Returns the fuel that a call takes from the shard's budget. This is the `used` fuel plus any
    /// surcharge for a large memory.
    pub(super) fn budget_fuel(&self, used: u64) -> u64 {
        let surcharge = if self.memory_bytes > CACHED_BYTES { UNCACHED_SURCHARGE } else { 0 };
        used.saturating_add(self.instructions(used).saturating_mul(surcharge))
    }

    /// Returns the part of the `used` fuel that was spent on instructions, which is everything that
    /// no line of the bill accounts for.
    fn instructions(&self, used: u64) -> u64 {
        self.lines.iter().map(|line| line.fuel).fold(used, u64::saturating_sub)
    }

    /// Returns a text that tells the developer why the call ran out of its `given` fuel, with the
    /// largest expenses first.
    ///
    /// `allowed` is the maximum fuel that the call could have been given.
    pub(super) fn explain(&self, given: u64, allowed: u64) -> String {
        let used = given.saturating_sub(self.unpaid.map_or(0, |(.., left)| left));
        let mut parts = vec![(self.instructions(used), "instructions".to_owned(), COMPUTE_LESS)];
        for (Line { count, fuel }, [one, many, advice]) in self.lines.into_iter().zip(EXPENSE_TEXTS)
        {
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
            let [one, ..] = EXPENSE_TEXTS.get(expense as usize)?;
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

fn grouped(number: u64) -> String {
    if number < 1_000 {
        number.to_string()
    } else {
        format!("{},{:03}", grouped(number / 1_000), number % 1_000)
    }
}
