//! Decides who pays for the storage of a program.
//!
//! The *publisher*, the key that has uploaded a program, pays for it. That also covers the
//! publisher's own objects. Every other object that uses the program pays for all of it again, from
//! its own quota.
//!
//! So a publisher can always stop paying once its own objects are gone, even if other people still
//! use the program. The program then has no publisher, and stays until its last object is gone
//! (`charges.rs`).

use super::call::Call;
use super::failure::refuse;
use super::records::{PARTS_MAX, Published, part_key, program_cost, program_key};
use super::size::{Users, users_key};
use super::state::decode;
use smt_types::operation::Failure;
use smt_types::{Address, Canonical, Digest};

impl Call {
    pub(super) fn published(&mut self, program: &Digest) -> Result<Option<Published>, Failure> {
        Ok(self.read(&program_key(program))?.and_then(|bytes| decode(&bytes)))
    }

    /// Returns the bytes that a program takes from an object's quota. This is 0 if `covered_by`,
    /// normally the object's owner, is the program's publisher. Pass `None` to make the object pay
    /// in any case. Fails if the program is not published.
    pub(super) fn program_bytes(
        &mut self,
        program: &Digest,
        covered_by: Option<Address>,
    ) -> Result<u64, Failure> {
        let unknown =
            || refuse("unknown_program", format!("program {program} was not published here"));
        let Published { uploader, length, .. } = self.published(program)?.ok_or_else(unknown)?;
        Ok(if covered_by == Some(uploader) {
            0
        } else {
            program_cost(usize::try_from(length).unwrap_or(usize::MAX))
        })
    }

    /// Moves a program into the quota of the new publisher `uploader`. The all-zero address leaves
    /// the program without a publisher.
    pub(super) fn change_publisher(
        &mut self,
        program: &Digest,
        old: Published,
        uploader: Address,
    ) -> Result<(), Failure> {
        for number in 0..old.parts {
            let key = part_key(program, &old.uploader, number);
            let part = self.read(&key)?;
            self.write(&key, None)?;
            self.write(&part_key(program, &uploader, number), part.as_deref())?;
        }
        self.write(&program_key(program), Some(&Published { uploader, ..old }.to_bytes()))
    }

    /// Takes a program, and all parts that the caller has uploaded of it, out of the caller's
    /// quota.
    ///
    /// If the caller is the publisher, the result depends on the objects that use the program:
    ///
    /// - If there are none, the program is deleted.
    /// - If all of them pay for the program themselves, it stays without a publisher.
    /// - If the caller's quota covers the program for any of them, the call fails.
    pub(super) fn remove_program(&mut self, program: &Digest) -> Result<(), Failure> {
        let caller = self.context.caller;
        if let Some(published) =
            self.published(program)?.filter(|published| published.uploader == caller)
        {
            match self.read_accounting_row(&users_key(program))? {
                Users { covered: 0, paying: 0 } => self.write(&program_key(program), None)?,
                Users { covered: 0, .. } => {
                    self.change_publisher(program, published, Address::default())?
                }
                Users { covered, .. } => {
                    let text = format!(
                        "objects of yours still run this program ({covered}): remove them first, \
                         or hand them over"
                    );
                    return Err(refuse("in_use", text));
                }
            }
        }
        for number in 0..PARTS_MAX {
            self.write(&part_key(program, &caller, number), None)?;
        }
        if self.changes.is_empty() {
            return Err(refuse(
                "unknown_program",
                format!("this key has uploaded no part of program {program}"),
            ));
        }
        Ok(())
    }
}
