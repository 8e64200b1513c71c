//! Deliberate bugs that test the simulator, which must catch every one of them. The protocol's code
//! calls `planted(Bug::…)` at the place of each bug, and misbehaves if the result is `true`.
//!
//! In a release build [`planted`] is the constant `false`, so the compiler removes the bugs. In the
//! development profile, a test can switch on one bug at a time for its thread. The node never does.

use std::cell::Cell;

/// A deliberate bug. Each is a mistake that a naive version of the protocol would make, and that
/// some order of events exposes.
///
/// A prefix such as "Log:" names the area that the bug affects. n is the size of the committee, and
/// q is its quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A vote is sent before it is synced.
    SkipVoteSync,
    /// An applied record is sent before it is synced.
    SkipAppliedSync,
    /// After a restart, a vote is recomputed instead of resent.
    RecomputeVote,
    /// A batch's votes are combined with AND instead of counted per bit.
    AndInsteadOfCount,
    /// Votes are counted per batch: q votes certify every payment that anyone accepted.
    CountVotesPerBatch,
    /// A cut identifies its payments only by the highest batch numbers instead of by bits. So each
    /// replica includes the payments of those batches that it happens to know as certified.
    UnionByCounts,
    /// A certified payment is applied before the payer has received the money for it.
    NegativeIntermediates,
    /// A voter ignores the lock that another payment holds on a slot.
    IgnoreLock,
    /// Reports leave out bits of batches that an earlier cut has already listed.
    ForgetLateBits,
    /// A new proposer ignores the prepared value in the view changes.
    IgnorePrepared,
    /// Consumed credits stay in the inbox, and the next cut credits them again.
    CreditTwice,
    /// After a replica has reported for an epoch, its applied records still state that it has not.
    KeepEpochOpen,
    /// A cut is stamped without regard to the headers whose credits it consumes.
    ForgetSourceClocks,
    /// A cut voids a contested slot although one of its reports does not list the slot.
    VoidUnlisted,
    /// A replica votes and applies at slots that its report has listed as contested.
    IgnoreFreeze,
    /// A replica requests missing data from the same peer again and again.
    AskOneOnly,
    /// Log: a replica that suspects the sequencer signs entries and votes.
    VoteWhileDoubting,
    /// Log: a report of a later view ends a suspicion.
    ForgetDoubtInNextView,
    /// Log: a restart ends a suspicion.
    ForgetDoubtAtRestart,
    /// Log: a cut replaces the sequencer even if only one report suspects it.
    HandOverIfOneDoubts,
    /// Log: reports name what their signer knows to be final, not what it has voted for.
    ReportOnlyFinal,
    /// Log: reports name entries that their signer holds without having voted for them.
    ReportAllHeld,
    /// Log: a replica votes for an entry without holding the one before.
    VoteWithoutTheEntryBefore,
    /// Log: votes are counted by position, whatever term and entry they name.
    CountLogVotesAcrossTerms,
    /// Log, n ≥ 4: q prepare votes make an entry final.
    AnswerAtFixed,
    /// Log: a vote is sent before it is synced.
    SkipLogSync,
    /// Log, n ≥ 4: a commit vote is stored without the prepare quorum that justifies it.
    ForgetPrepareVotes,
    /// Log: a replica does not join its peers' complaints about the sequencer.
    NeverEcho,
    /// The object trie takes values of the live state that the cut does not cover yet.
    LiveObjectState,
    /// Operations run whatever their seq is.
    IgnoreOperationSeq,
    /// A lane is forgotten when its last operation expires, although an earlier one has not.
    ForgetLaneEarly,
    /// A replica votes for the delivery of a message, and runs it, before it has executed the cut
    /// that received the message.
    DeliverBeforeCut,
    /// A call that fails sends its payments nonetheless.
    PayDespiteFailure,
    /// An object keeps a payment that its program has not accepted.
    KeepRefusedPayment,
    /// An object pays for its members and guests without regard to its rates.
    IgnoreRates,
    /// An object pays for an operation whose caller has chosen to pay.
    ChargeObjectForCaller,
    /// Hierarchy: a triangle's summary is accepted even if only one replica vouches for it.
    BelieveOneReplica,
    /// Progress: a cut includes a report however far ahead its stamp is.
    JoinUncheckedStamp,
    /// Progress: a replica signs without having compared its clock with its peers'.
    SignWithWrongClock,
    /// Progress: a stamp is accepted seconds beyond the newest cut's time, even if that cut is
    /// already far ahead of the wall clock.
    MovingClockLimit,
    /// Progress: the proposer takes the first q reports, although later ones would make a quorum of
    /// suspicions.
    FirstQuorumDecides,
    /// Progress: a replica prepares a cut without storing the proof that its log is fixed.
    PrepareWithoutProof,
    /// Progress: entries of other terms count towards the size limit of an answer to a log request.
    CountDroppedEntries,
    /// Progress: an operation behind an expired one counts as waiting, and suspicions trigger cuts
    /// without a rate limit.
    StormOfCuts,
    /// Progress: a replica waits for each view's full timeout without retransmitting.
    LongBackOff,
    /// Limits: a batch stays in the window as long as it has a lock.
    KeepLockedBatches,
    /// Limits: a lock is lost when its batch leaves the window.
    DropLocksWithBatches,
    /// Limits: a batch enters the window even if that is full.
    OverfillWindow,
    /// Limits: a cut consumes credits of any amount.
    ConsumeBeyondSupply,
    /// Limits: a replica identifies the credits that a cut consumes by their count alone, ignoring
    /// the digest of the channel's hash chain.
    CountCreditsOnly,
    /// Clocks: a shard's time stands still while it is ahead of the wall clock.
    TimeStandsStill,
    /// Clocks: credits wait until the wall clock has reached the stamp of their header.
    WaitForSourceClock,
    /// Seats: the cut that announces a change closes the committee.
    CloseAtOnce,
    /// Seats: a replica signs any payment as applied after its closing report.
    ApplyAfterClosing,
    /// Seats, n = 3: the closing cut includes the report of the replaced seat.
    JoinForgetfulReport,
    /// Seats: the stored votes and certificates of a closed committee are loaded and counted again.
    CountOldCertificates,
    /// Seats: the closing cut announces the same change again.
    AnnounceTwice,
    /// Seats, n ≥ 4: the replaced seat's votes do not count in the closing epoch.
    LeaveOutOfNine,
    /// Seats: a closing header and the next header can be stamped in the same round, so that global
    /// cuts skip the closing header.
    SkipClosingHeader,
    /// A replica votes although its key had the seat before its store was first used with that key,
    /// so the store could lack earlier votes.
    VoteFromAbsentState,
    /// A replica stops voting because it lacks an applied record, although it has just pruned that
    /// record or has signed it again since.
    RetireForDeletedRecord,
    /// Without "one-list": each view's report lists the payments and contested slots anew.
    RenewList,
    /// Without "shelf": a report counts only if its batches have a place in the window.
    ShelveOnlyTheWindow,
    /// Without "prepared-is-proof": a replica prepares a repeated value only if it has the data.
    CheckPreparedAgain,
    /// Without "sound": the proposer keeps a report that makes the union impossible to execute.
    KeepUnsoundReports,
    /// Without "void": a slot is void only if all reports of the cut list it.
    VoidOnlyIfAllList,
    /// Without "attested": credits need no header if n − q + 1 reports name them.
    AttestByFew,
    /// Without "owner": a gateway's queue counts payments as funded whatever the balance is.
    FundEveryRun,
    /// Without "thin": the store keeps whole batches, whatever cuts have taken of them.
    KeepJunk,
    /// Without "complain": a sequencer that answers pings may let work wait for ever.
    ExcuseEveryWait,
    /// Without "tenure": members complain about a new sequencer at once.
    NoTenure,
    /// Without "succession": the next sequencer is the next reporter in the order of the seats.
    RingOfSequencers,
    /// Without "oldest": a term's first entry follows the shares' ranks like any other.
    ForgetOldest,
    /// Ids: gateways and voters ignore the ids of the earlier payments in the same batch.
    IgnoreIdsInBatch,
    /// Ids: a voter ignores the ids of the applied payments that are in no cut yet.
    IgnoreAppliedIds,
    /// Ids: a replica deletes old ids without raising its floor.
    PruneWithoutFloor,
    /// Ids: a replica adopts a fetched state without raising its floor.
    FetchWithoutFloor,
    /// Ids: a cut does not record the ids that are dated after it.
    ForgetIdsAhead,
    /// Ids: a voter accepts an id whose time equals its floor.
    AcceptIdAtFloor,
    /// Ids: an id that is dated after its cut raises the floor of replicas that fetch the state.
    FutureIdRaisesNewest,
    /// Ids: a floor stays in the future after the clocks have been corrected.
    KeepFutureFloor,
    /// Ids: a cut also voids the seq behind a contested slot that it keeps.
    VoidBehindKeptSlot,
}

impl Bug {
    /// The general bugs, which simulated networks catch. Despite its name, this list excludes the
    /// bugs in the lists below.
    pub const ALL: [Bug; 27] = [
        Bug::SkipVoteSync,
        Bug::SkipAppliedSync,
        Bug::RecomputeVote,
        Bug::AndInsteadOfCount,
        Bug::CountVotesPerBatch,
        Bug::UnionByCounts,
        Bug::NegativeIntermediates,
        Bug::IgnoreLock,
        Bug::ForgetLateBits,
        Bug::IgnorePrepared,
        Bug::CreditTwice,
        Bug::KeepEpochOpen,
        Bug::ForgetSourceClocks,
        Bug::VoidUnlisted,
        Bug::IgnoreFreeze,
        Bug::AskOneOnly,
        Bug::SkipLogSync,
        Bug::NeverEcho,
        Bug::LiveObjectState,
        Bug::IgnoreOperationSeq,
        Bug::ForgetLaneEarly,
        Bug::DeliverBeforeCut,
        Bug::PayDespiteFailure,
        Bug::KeepRefusedPayment,
        Bug::IgnoreRates,
        Bug::ChargeObjectForCaller,
        Bug::BelieveOneReplica,
    ];

    /// The bugs that only stop or slow a shard. Simulated networks catch them too, some only after
    /// many seeds.
    pub const PROGRESS: [Bug; 8] = [
        Bug::JoinUncheckedStamp,
        Bug::SignWithWrongClock,
        Bug::MovingClockLimit,
        Bug::FirstQuorumDecides,
        Bug::PrepareWithoutProof,
        Bug::CountDroppedEntries,
        Bug::StormOfCuts,
        Bug::LongBackOff,
    ];

    /// The bugs that each remove one rule from the arguments for progress (protocol.md 4.9, 9.3).
    pub const RULES: [Bug; 12] = [
        Bug::RenewList,
        Bug::ShelveOnlyTheWindow,
        Bug::CheckPreparedAgain,
        Bug::KeepUnsoundReports,
        Bug::VoidOnlyIfAllList,
        Bug::AttestByFew,
        Bug::FundEveryRun,
        Bug::KeepJunk,
        Bug::ExcuseEveryWait,
        Bug::NoTenure,
        Bug::RingOfSequencers,
        Bug::ForgetOldest,
    ];

    /// The bugs that simulations with small limits catch.
    pub const LIMITS: [Bug; 5] = [
        Bug::KeepLockedBatches,
        Bug::DropLocksWithBatches,
        Bug::OverfillWindow,
        Bug::ConsumeBeyondSupply,
        Bug::CountCreditsOnly,
    ];

    /// The bugs around request ids, which wallets that sign each id several times catch.
    pub const IDS: [Bug; 9] = [
        Bug::IgnoreIdsInBatch,
        Bug::IgnoreAppliedIds,
        Bug::PruneWithoutFloor,
        Bug::FetchWithoutFloor,
        Bug::ForgetIdsAhead,
        Bug::AcceptIdAtFloor,
        Bug::FutureIdRaisesNewest,
        Bug::KeepFutureFloor,
        Bug::VoidBehindKeptSlot,
    ];

    /// The bugs of the ordered log, which the simulator searches separately.
    pub const LOG: [Bug; 10] = [
        Bug::VoteWhileDoubting,
        Bug::ForgetDoubtInNextView,
        Bug::ForgetDoubtAtRestart,
        Bug::HandOverIfOneDoubts,
        Bug::ReportOnlyFinal,
        Bug::ReportAllHeld,
        Bug::VoteWithoutTheEntryBefore,
        Bug::CountLogVotesAcrossTerms,
        Bug::AnswerAtFixed,
        Bug::ForgetPrepareVotes,
    ];

    /// The bugs in a committee's closing cut, which tests with a hand-written order of events
    /// catch.
    pub const SEATS: [Bug; 7] = [
        Bug::CloseAtOnce,
        Bug::ApplyAfterClosing,
        Bug::JoinForgetfulReport,
        Bug::CountOldCertificates,
        Bug::AnnounceTwice,
        Bug::LeaveOutOfNine,
        Bug::SkipClosingHeader,
    ];
}

/// Whether this build contains the bugs.
pub const ARE_BUILT_IN: bool = cfg!(planted);

thread_local!(static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) });

thread_local!(static ASSERTS: Cell<bool> = const { Cell::new(true) });

/// Switches one bug on for this thread, or all off. A bug also switches
/// `invariant!` off, so that the simulator has to catch it by its consequences.
///
/// # Panics
/// In a release build, which contains no bug to switch on.
pub fn plant(bug: Option<Bug>) {
    assert!(ARE_BUILT_IN || bug.is_none(), "a release build contains no planted bugs");
    PLANTED.set(bug);
    ASSERTS.set(bug.is_none());
}

/// Works like [`plant`], but leaves the assertions on, in order to test them.
pub fn plant_with_assertions(bug: Bug) {
    plant(Some(bug));
    ASSERTS.set(true);
}

/// Returns whether invariants are asserted, which they always are in a node.
#[must_use]
pub fn asserts() -> bool {
    !ARE_BUILT_IN || ASSERTS.get()
}

/// Returns whether `bug` is on.
#[inline]
#[must_use]
pub fn planted(bug: Bug) -> bool {
    ARE_BUILT_IN && PLANTED.get() == Some(bug)
}
