//! Deliberate bugs that test the simulator, which must catch every one of them. The protocol's code
//! calls `planted(Bug::…)` at the place of each bug, and misbehaves if the result is `true`.
//!
//! In a release build [`planted`] is the constant `false`, so the compiler removes the bugs. In the
//! development profile, a test can switch on one bug at a time for its thread. The node never does.

use std::cell::Cell;

/// A deliberate bug. Each tests one *oracle*, which is a check that can fail a run of the simulator
/// and is quoted here by the name under which it reports a failure. An oracle needs only one bug.
///
/// n is the size of the committee, and q is its quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A voter ignores the lock that another payment holds on a slot. Tests "1 uniqueness".
    IgnoreLock,
    /// The object trie takes values of the live state that the cut does not cover yet. Tests "2
    /// confluence".
    LiveObjectState,
    /// Consumed credits stay in the inbox, and the next cut credits them again. Tests "3
    /// conservation".
    CreditTwice,
    /// Credits need no header if n − q + 1 reports name them. Tests "4 cursor within outbox".
    AttestByFew,
    /// A vote is sent before it is synced. Tests "5 durable before it leaves".
    SkipVoteSync,
    /// Each view's report lists the payments and contested slots anew. Tests "5 same slot, same
    /// bytes".
    RenewList,
    /// A cut is stamped without regard to the headers whose credits it consumes. Tests "12 clock
    /// laws".
    ForgetSourceClocks,
    /// After a replica has reported for an epoch, its applied records still state that it has not.
    /// Tests "13 a final payment is in its epoch's cut".
    KeepEpochOpen,
    /// A call that fails sends its payments nonetheless. Tests "18 exactly-once delivery".
    PayDespiteFailure,
    /// The closing cut of a triad includes the report of the replaced seat. Tests "19 what is final
    /// is in its committee's cuts".
    JoinForgetfulReport,
    /// A replica signs any payment as applied after its closing report. Tests "20 one committee at
    /// a time".
    ApplyAfterClosing,
    /// A closing header and the next header can be stamped in the same round. Tests "21 global cuts
    /// include every closing header".
    SkipClosingHeader,
    /// A cut includes a report however far ahead its stamp is. Tests "22 time stays near".
    JoinUncheckedStamp,
    /// A replica waits for each view's full timeout without retransmitting. Tests "24 recovery is
    /// quick".
    LongBackOff,
    /// A lane is forgotten when its last operation expires, although an earlier one has not. Tests
    /// "25 an operation runs at most once".
    ForgetLaneEarly,
    /// A batch stays in the window as long as it has a lock. Tests "28 windows drain".
    KeepLockedBatches,
    /// A cut consumes credits of any amount. Tests "30 another shard breaks nothing here".
    ConsumeBeyondSupply,
    /// An object pays for an operation whose caller has chosen to pay. Tests "33 only its payer is
    /// charged".
    ChargeObjectForCaller,
    /// An object pays for its members and guests without regard to its rates. Tests "34 a sponsor
    /// loses at most its rates".
    IgnoreRates,
    /// A report counts only if its batches have a place in the window. Tests "37 cuts go on under
    /// attack".
    ShelveOnlyTheWindow,
    /// A sequencer that answers pings may let work wait for ever. Tests "37 calls go on under
    /// attack".
    ExcuseEveryWait,
    /// A batch enters the window even if that is full. Tests "38 memory is bounded".
    OverfillWindow,
    /// A gateway's queue counts payments as funded whatever the balance is. Tests "38 queues are
    /// for payments that can be paid".
    FundEveryRun,
    /// The store keeps whole batches, whatever cuts have taken of them. Tests "39 disk is paid
    /// for".
    KeepJunk,
    /// A replica prepares a repeated value only if it has the data. Tests "40 a prepared value
    /// needs no further checks".
    CheckPreparedAgain,
    /// Members complain about a new sequencer at once. Tests "40 a sequencer gets its tenure".
    NoTenure,
    /// The next sequencer is the next reporter in the order of the seats. Tests "40 sequencers take
    /// turns".
    RingOfSequencers,
    /// A term's first entry follows the shares' ranks like any other. Tests "40 a term begins with
    /// the oldest work".
    ForgetOldest,
    /// Gateways and voters ignore the ids of the earlier payments in the same batch. Tests "42 an
    /// id pays once".
    IgnoreIdsInBatch,
    /// A replica deletes old ids without raising its floor. Tests "43 a replica knows the ids above
    /// its floor".
    PruneWithoutFloor,
    /// An id that is dated after its cut raises the floor of replicas that fetch the state. Tests
    /// "44 floors stay behind".
    FutureIdRaisesNewest,
    /// Log entries are never requested by their digests. Tests the liar with two chains.
    FetchOnlyForwards,
    /// A state is served only under a certified header. Tests the runs with an absent replica.
    ServeOnlyCertified,
    /// Under rules 3 too, a header lists only what its cut has changed. Tests the same runs.
    ListOnlyChanges,
    /// A new proposer ignores the prepared value in the view changes. Tests "agreement".
    IgnorePrepared,
    /// Votes are counted per batch: q votes certify every payment that anyone accepted. Tests
    /// "certificate on quorum".
    CountVotesPerBatch,
    /// A certified payment is applied before the payer has received the money for it. Tests "no
    /// evidence against an honest replica".
    NegativeIntermediates,
    /// A slot is void only if all reports of the cut list it. Tests "unlock".
    VoidOnlyIfAllList,
    /// A replica votes for the delivery of a message, and runs it, before it has executed the cut
    /// that received the message. Tests "no panic".
    DeliverBeforeCut,
    /// A replica requests missing data from the same peer again and again. Tests "progress" in the
    /// search in which some replicas never come back.
    AskOneOnly,
    /// The replaced seat's votes do not count in the closing epoch, even if n ≥ 4. Tests "progress"
    /// in the search around a change of committee.
    LeaveOutOfNine,
    /// A triangle's summary is accepted even if only one replica vouches for it. Tests the check
    /// that no replica accepts a false global root.
    BelieveOneReplica,
    /// A replica that suspects the sequencer signs entries and votes. Tests "a vote between a
    /// suspecting report and its cut" in the search of the log.
    VoteWhileDoubting,
    /// A cut replaces the sequencer even if only one report suspects it. Tests "another sequencer
    /// without a quorum of suspicions" in the search of the log.
    HandOverIfOneDoubts,
    /// Reports name what their signer knows to be final, not what it has voted for. Tests "what was
    /// final before all reports of an epoch is not in its cut" in the search of the log.
    ReportOnlyFinal,
    /// Reports name entries that their signer holds without having voted for them. Tests "a quorum
    /// cannot go on alone" in the search of the log.
    ReportAllHeld,
    /// A quorum of prepare votes makes an entry final, even if n ≥ 4. Tests "a final entry is lost
    /// with its sequencer" in the search of the log.
    AnswerAtFixed,
}

impl Bug {
    /// All bugs.
    pub const ALL: [Bug; 47] = [
        Bug::IgnoreLock,
        Bug::LiveObjectState,
        Bug::CreditTwice,
        Bug::AttestByFew,
        Bug::SkipVoteSync,
        Bug::RenewList,
        Bug::ForgetSourceClocks,
        Bug::KeepEpochOpen,
        Bug::PayDespiteFailure,
        Bug::JoinForgetfulReport,
        Bug::ApplyAfterClosing,
        Bug::SkipClosingHeader,
        Bug::JoinUncheckedStamp,
        Bug::LongBackOff,
        Bug::ForgetLaneEarly,
        Bug::KeepLockedBatches,
        Bug::ConsumeBeyondSupply,
        Bug::ChargeObjectForCaller,
        Bug::IgnoreRates,
        Bug::ShelveOnlyTheWindow,
        Bug::ExcuseEveryWait,
        Bug::OverfillWindow,
        Bug::FundEveryRun,
        Bug::KeepJunk,
        Bug::CheckPreparedAgain,
        Bug::NoTenure,
        Bug::RingOfSequencers,
        Bug::ForgetOldest,
        Bug::IgnoreIdsInBatch,
        Bug::PruneWithoutFloor,
        Bug::FutureIdRaisesNewest,
        Bug::FetchOnlyForwards,
        Bug::ServeOnlyCertified,
        Bug::ListOnlyChanges,
        Bug::IgnorePrepared,
        Bug::CountVotesPerBatch,
        Bug::NegativeIntermediates,
        Bug::VoidOnlyIfAllList,
        Bug::DeliverBeforeCut,
        Bug::AskOneOnly,
        Bug::LeaveOutOfNine,
        Bug::BelieveOneReplica,
        Bug::VoteWhileDoubting,
        Bug::HandOverIfOneDoubts,
        Bug::ReportOnlyFinal,
        Bug::ReportAllHeld,
        Bug::AnswerAtFixed,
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
