//! Rewrites a compiled WebAssembly module so that calls do not pay fuel for code that they skip.
//!
//! When execution enters a function, `loop` or `if`, the WebAssembly engine charges the fuel for
//! its whole body. A plain `block` is charged together with the code around it. The compiler turns
//! Rust's `if` and `match` into plain blocks and branches, so arms that never run are charged too.
//!
//! To avoid that, we look for *stretches*: long runs of instructions that a branch can skip. We
//! wrap each stretch in a `loop` that never repeats, so that it is charged only when it is reached.
//!
//! The result is an ordinary module, which a network meters like any other. A bug in this rewrite
//! therefore cannot let a program run code without paying for it.

use anyhow::{Context as _, Result};
use std::collections::{BTreeMap, BTreeSet};
use wasm_encoder::{BlockType, CodeSection, Encode as _, Instruction, Module, RawSection};
use wasmparser::{
    FuncValidator, FunctionBody, Operator, Parser, Payload, ValidPayload, Validator,
    ValidatorResources,
};

/// The minimum length of a stretch, in instructions. Shorter runs are not worth wrapping, because
/// each `loop` costs 3 bytes and 3 units of fuel.
const STRETCH_MIN: usize = 16;

/// Returns a copy of `module` in which each stretch is wrapped in a `loop`.
pub(crate) fn refine(module: &[u8]) -> Result<Vec<u8>> {
    let (mut validator, mut code, mut sections) =
        (Validator::new(), CodeSection::new(), Vec::new());
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload?;
        if let ValidPayload::Func(function, body) = validator.payload(&payload)? {
            let stretches = Stretches::find(&body, function.into_validator(Default::default()))?;
            code.raw(&stretches.wrap(module, &body)?);
        }
        sections.extend(
            payload
                .as_section()
                .map(|section| (matches!(payload, Payload::CodeSectionStart { .. }), section)),
        );
    }
    let mut refined = Module::new();
    for (is_code, (id, range)) in sections {
        let data = module.get(range).context("a section is cut off")?;
        if is_code {
            refined.section(&code)
        } else {
            refined.section(&RawSection { id, data })
        };
    }
    Ok(refined.finish())
}

/// A position where the current block has no operands on the stack, so that a stretch can begin or
/// end there.
#[derive(Clone, Copy, Default)]
struct Gap {
    offset: usize,
    /// The block's [`Block::weight`] up to here.
    weight: usize,
    /// Whether the position is dead code, for example after an unconditional branch.
    is_unreachable: bool,
}

/// The state of the scan of one block, one arm of an `if`, or the function's body.
#[derive(Default)]
struct Block {
    /// Whether this is a plain `block`, which the engine charges together with the enclosing block.
    is_plain: bool,
    /// The number of instructions that are charged on entering the block.
    weight: usize,
    /// The maximum number of blocks that any branch inside this block exits, counted from this
    /// block outwards: 0 if no branch leaves this block, 1 if a branch leaves only this block, and
    /// so on.
    reach: u32,
    /// Whether a branch since the last gap can skip what follows.
    has_branched: bool,
    /// The first gap after each branch that can skip the rest of the block. A stretch may start at
    /// any of them.
    starts: Vec<Gap>,
    /// The most recent gap. After the scan, the block's last stretch ends here.
    last: Gap,
}

impl Block {
    /// Advances the scan past one instruction or one nested block, which adds `weight` instructions
    /// to this block's charge and can branch out of up to `reach` blocks.
    fn advance(&mut self, weight: usize, reach: u32) {
        (self.weight, self.reach) = (self.weight.saturating_add(weight), self.reach.max(reach));
        self.has_branched |= reach > 0;
    }

    /// Records a gap at `offset`, unless the scan has reached dead code.
    fn record_gap(&mut self, offset: usize, is_unreachable: bool) {
        if !self.last.is_unreachable {
            self.last = Gap { offset, weight: self.weight, is_unreachable };
            self.starts.extend(std::mem::take(&mut self.has_branched).then_some(self.last));
        }
    }
}

/// The stretches of a function, by offsets in the module.
#[derive(Default)]
struct Stretches {
    starts: BTreeSet<usize>,
    ends: BTreeMap<usize, Gap>,
}

impl Stretches {
    /// Scans a function's body and chooses the stretches of each of its blocks. `validator` tracks
    /// the height of the operand stack, which tells us where the gaps are.
    fn find(
        body: &FunctionBody<'_>,
        mut validator: FuncValidator<ValidatorResources>,
    ) -> Result<Stretches> {
        validator.read_locals(&mut body.get_binary_reader())?;
        let (mut stretches, mut block, mut outer) =
            (Stretches::default(), Block::default(), Vec::new());
        for operator in body.get_operators_reader()?.into_iter_with_offsets() {
            let (operator, offset) = operator?;
            let frame =
                validator.get_control_frame(0).context("code follows the end of a function")?;
            if frame.height == validator.operand_stack_height() as usize {
                block.record_gap(offset, frame.unreachable);
            }
            validator.op(offset, &operator)?;
            if matches!(operator, Operator::Else | Operator::End) {
                let inner = std::mem::replace(&mut block, outer.pop().unwrap_or_default());
                let left = stretches.choose(&inner);
                block.advance(if inner.is_plain { left } else { 0 }, inner.reach.saturating_sub(1));
            } else {
                block.advance(1, reach(&operator));
            }
            if opens_block(&operator) || matches!(operator, Operator::Else) {
                let is_plain = matches!(operator, Operator::Block { .. });
                outer.push(std::mem::replace(&mut block, Block { is_plain, ..Block::default() }));
            }
        }
        Ok(stretches)
    }

    /// Chooses the stretches of `block`, and returns the number of instructions that are still
    /// charged on entering the block.
    ///
    /// The search runs backwards from the block's end, and starts a stretch after a branch as soon
    /// as the code that follows the branch is long enough. So a branch inside a stretch skips at
    /// most [`STRETCH_MIN`] instructions that were already paid for.
    fn choose(&mut self, block: &Block) -> usize {
        let (mut end, mut left) = (block.last, block.weight);
        for start in block.starts.iter().rev() {
            let weight = end.weight.saturating_sub(start.weight);
            if weight >= STRETCH_MIN {
                self.starts.insert(start.offset);
                self.ends.insert(end.offset, end);
                (end, left) = (*start, left.saturating_sub(weight).saturating_add(1));
            }
        }
        left
    }

    fn wrap(&self, module: &[u8], body: &FunctionBody<'_>) -> Result<Vec<u8>> {
        let bytes =
            |range| module.get::<std::ops::Range<usize>>(range).context("a function is cut off");
        let mut operators = body.get_operators_reader()?;
        let mut code = bytes(body.range().start..operators.original_position())?.to_vec();
        // One entry for each open block: `true` for an original block, `false` for an inserted
        // loop.
        let mut labels = vec![true];
        while !operators.eof() {
            let (operator, offset) = operators.read_with_offset()?;
            if let Some(end) = self.ends.get(&offset) {
                labels.pop();
                Instruction::End.encode(&mut code);
                if end.is_unreachable {
                    // The code after the loop must stay unreachable, or the enclosing block would
                    // lack its result and fail validation.
                    Instruction::Unreachable.encode(&mut code);
                }
            }
            if self.starts.contains(&offset) {
                labels.push(false);
                Instruction::Loop(BlockType::Empty).encode(&mut code);
            }
            match renumbered(&operator, &labels)? {
                Some(branch) => branch.encode(&mut code),
                None => code.extend(bytes(offset..operators.original_position())?),
            }
            if opens_block(&operator) {
                labels.push(true);
            } else if matches!(operator, Operator::End) {
                labels.pop();
            }
        }
        Ok(code)
    }
}

fn opens_block(operator: &Operator<'_>) -> bool {
    matches!(operator, Operator::Block { .. } | Operator::Loop { .. } | Operator::If { .. })
}

/// Returns the largest number of enclosing blocks that `operator` can exit.
fn reach(operator: &Operator<'_>) -> u32 {
    match operator {
        Operator::Br { relative_depth } | Operator::BrIf { relative_depth } => {
            relative_depth.saturating_add(1)
        }
        Operator::BrTable { targets } => {
            targets.targets().flatten().fold(targets.default(), u32::max).saturating_add(1)
        }
        Operator::Return => u32::MAX,
        _ => 0,
    }
}

/// Adjusts the label depths of a branch for the inserted loops, so that it still targets the same
/// blocks. `labels` has one entry for each open block, outermost first, which is `false` for an
/// inserted loop.
fn renumbered(operator: &Operator<'_>, labels: &[bool]) -> Result<Option<Instruction<'static>>> {
    let label = |old: u32| {
        let mut originals =
            labels.iter().rev().zip(0u32..).filter(|(is_original, _)| **is_original);
        originals.nth(old as usize).map(|(_, new)| new).context("a branch has no target")
    };
    Ok(Some(match operator {
        Operator::Br { relative_depth } => Instruction::Br(label(*relative_depth)?),
        Operator::BrIf { relative_depth } => Instruction::BrIf(label(*relative_depth)?),
        Operator::BrTable { targets } => {
            let all = targets.targets().map(|target| label(target?)).collect::<Result<_>>()?;
            Instruction::BrTable(all, label(targets.default())?)
        }
        _ => return Ok(None),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_attacks::Source;
    use smt_ledger::objects::{Trial, Tried};

    /// Calls `$f` for each number below 100, before and after the rewrite. The answer is a hash of
    /// the path that it has taken.
    fn run(body: &str) -> [Tried; 2] {
        let more = format!(
            "(global $path (mut i32) (i32.const 1)) (func $f (param i32) (result i32) {body})"
        );
        let work = "(loop (drop (call $f (local.get $i))) \
             (br_if 0 (i32.ne \
             (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 100))))
            (i32.store (i32.const 0) (global.get $path)) \
             (call $answer (i32.const 0) (i32.const 4))";
        let module = Source { more, ..Source::new(&[(1, work)]) }.module();
        [module.clone(), refine(&module).unwrap()].map(|module| {
            let mut trial = Trial::default();
            let object = trial.publish(&module).and_then(|program| trial.create(&program)).unwrap();
            trial.call(object, 1, &[])
        })
    }

    fn mark(number: u32) -> String {
        format!(
            "(global.set $path (i32.add (i32.mul (global.get $path) (i32.const 1664525)) \
             (i32.const {number})))"
        )
    }

    /// Random statements inside `depth` blocks.
    #[expect(clippy::arithmetic_side_effects, reason = "small numbers")]
    fn statements(depth: u32, draw: &mut impl FnMut(u32) -> u32) -> String {
        let coin = "(i32.shr_u (global.get $path) (i32.const 31))";
        let statement = |_| match draw(if depth < 4 { 24 } else { 17 }) {
            0..9 => mark(draw(1_000)).repeat(2),
            9..13 => format!("(br_if {} {coin})", draw(depth)),
            13 => {
                format!("(i32.const 1) (br_if {} {coin}) {} drop ", draw(depth), mark(3).repeat(3))
            }
            14 => format!("(br_table {} {} {coin})", draw(depth), draw(depth)),
            15 => format!("(br {})", draw(depth)),
            16 => "(return (i32.const 0))".to_owned(),
            17..21 => format!("(block {})", statements(depth + 1, draw)),
            _ => format!(
                "(if {coin} (then {}) (else {}))",
                statements(depth + 1, draw),
                statements(depth + 1, draw)
            ),
        };
        (0..6).map(statement).collect()
    }

    #[test]
    fn random_functions_take_the_same_paths_as_before() {
        let mut bits = 1u32;
        let mut draw = |below: u32| {
            bits = bits.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            (bits >> 16) % below
        };
        let mut cheaper = 0;
        for _ in 0..100 {
            let (random, marks) = (statements(1, &mut draw), mark(7).repeat(3));
            let [before, after] =
                run(&format!("{marks} (block {random}) {marks} (return (i32.const 0))"));
            assert_eq!(before.0.unwrap(), after.0.unwrap(), "{random}");
            cheaper += u32::from(after.1 < before.1);
        }
        assert!(cheaper > 50, "{cheaper}");
    }

    #[test]
    fn a_match_pays_only_for_the_arm_that_runs() {
        let arms = format!(" end {} br $end", mark(1).repeat(50)).repeat(10);
        let blocks = " block".repeat(10);
        let [before, after] = run(&format!(
            "block $end {blocks} (br_table 0 1 2 3 4 5 6 7 8 9 (local.get 0)) {arms} end \
             i32.const 0"
        ));
        assert!(before.0 == after.0 && after.1 * 6 < before.1, "{before:?} {after:?}");
    }
}
