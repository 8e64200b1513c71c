//! Implements `Wallet::pay_many`, which pays a long list of payees. It splits the list into *runs*,
//! which are groups of payments with consecutive seqs that are signed, stored and submitted
//! together.
//!
//! Each payout needs an idempotency key. To continue an interrupted list, the caller simply submits
//! the same list again, and the keys prevent double payments. The payments are ordinary ones, so
//! nodes, receipts and circuits know nothing of runs.
//!
//! A payment stays *open* in the wallet's journal until the caller receives its outcome, and is
//! then *closed*.

use super::{Wallet, WalletEndpoint, error_before_signing, into_caller_result};
use crate::send::{RUN_MAX, Request, Run, Sender};
use crate::signer::Checked;
use crate::{Address, Error, Payment, Result};
use smt_types::{Amount, Seq};
use std::collections::BTreeSet;

/// One payment of [`Wallet::pay_many`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payout {
    /// The payee's address.
    pub payee: Address,
    /// The amount in base units, without the fee.
    pub amount: u64,
    /// The note to the payee. It may be empty.
    pub memo: Vec<u8>,
    /// The key that identifies this payment, as in [`Wallet::pay_once`].
    pub idempotency_key: String,
}

impl Wallet {
    /// Makes many payments, much faster than repeated calls of [`pay_once`](Self::pay_once).
    /// Returns the result that `pay_once` would give for each payout, in the order of the list.
    /// Repeat the call until no result is retryable. As long as you use the same journal, no
    /// idempotency key is paid twice.
    ///
    /// Up to 1,000 payments are signed, stored and submitted at once, and each such group gets the
    /// whole timeout.
    ///
    /// A signed payment cannot be withdrawn, so finish a list with the journal that began it. After
    /// that, wait two minutes before you use the list's idempotency keys with another journal.
    /// Until then, an outdated endpoint could hide the latest payments from that journal's wallet.
    ///
    /// # Errors
    /// The call as a whole fails only if it has signed nothing. It first checks each payout, and
    /// that the account can afford all unpaid ones. If a payout is invalid, the error's details
    /// have its `index`.
    pub async fn pay_many(&self, payouts: &[Payout]) -> Result<Vec<Result<Payment>>> {
        let (requests, signer) = (self.requests(payouts).await?, Checked::new(&*self.signer));
        let (mut results, mut has_signed, mut to_close) = (Vec::new(), false, Vec::new());
        for part in requests.chunks(RUN_MAX) {
            // A run checks only its own payments. If the list needs several runs, let the first run
            // check the whole list, so that nothing is signed unless the account can afford all of
            // it.
            let whole = (results.is_empty() && requests.len() > RUN_MAX).then_some(&requests[..]);
            match Box::pin(self.pay_run(
                &signer,
                part,
                whole,
                &mut results,
                &mut has_signed,
                &mut to_close,
            ))
            .await
            {
                Err(error) if !has_signed => return Err(error),
                Err(error) => results.resize(requests.len(), Err(error)),
                Ok(()) => continue,
            }
            break;
        }
        if !to_close.is_empty()
            && let Ok((_, journal)) = self.open().await
        {
            drop(journal.close(&to_close));
        }
        Ok(results)
    }

    /// Converts the payouts into requests for the `Sender`. Fails with the `index` of the first
    /// payout that is malformed or that repeats an idempotency key.
    async fn requests(&self, payouts: &[Payout]) -> Result<Vec<Request>> {
        let (network, _) = self.open().await?;
        let (payer, mut keys) = (Checked::new(&*self.signer).public()?.address(), BTreeSet::new());
        let endpoint = WalletEndpoint::new(&self.connection, self.patience().deadline);
        let mut request = |Payout { payee, amount, memo, idempotency_key: key }: &Payout| {
            let request =
                Request::new(payee.within(network.prefix())?, Amount(*amount), memo.clone());
            let (idempotency_key, idempotency_period) =
                (Some(key.clone()), self.idempotency_period);
            let request = Request { idempotency_key, idempotency_period, ..request };
            request.check(&payer).map_err(|error| error_before_signing(error, &endpoint))?;
            let repeated =
                || Error::new("invalid_value", "an earlier payout has the same idempotency key");
            keys.insert(key.clone()).then_some(request).ok_or_else(repeated)
        };
        let at = |index: usize, error: Error| Error {
            message: format!("payout {index}: {}", error.message),
            details: [("index".into(), index.to_string())].into(),
            ..error
        };
        payouts
            .iter()
            .enumerate()
            .map(|(index, payout)| request(payout).map_err(|error| at(index, error)))
            .collect()
    }

    /// Sends one run, and appends a result for each of its `requests` to `results`. If `whole` is
    /// given, this first checks that the account can afford that whole list.
    ///
    /// `has_signed` tracks whether any run of this `pay_many` has signed a payment. While it is
    /// false, an error fails `pay_many` as a whole, and the user receives no results at all. So
    /// payments that turn out to be finished already must stay open for now. `to_close` collects
    /// their seqs, and they are closed once something is signed or the list is done.
    async fn pay_run(
        &self,
        signer: &Checked,
        requests: &[Request],
        whole: Option<&[Request]>,
        results: &mut Vec<Result<Payment>>,
        has_signed: &mut bool,
        to_close: &mut Vec<Seq>,
    ) -> Result<()> {
        let ((network, journal), patience) = (self.open().await?, self.patience());
        let endpoint = &WalletEndpoint::new(&self.connection, patience.deadline);
        let sender = Sender { endpoint, network: &network, journal, on_resend: &|_, _| {} };
        if let Some(whole) = whole {
            sender
                .check_all(signer, whole, patience)
                .await
                .map_err(|error| error_before_signing(error, endpoint))?;
        }
        // `send_run` puts the outcomes into `run`, by idempotency key. Its error applies to the
        // requests that got no outcome.
        let mut run = Run::default();
        let run_result = sender
            .send_run(signer, requests, patience, &mut run)
            .await
            .map_err(|error| error_before_signing(error, endpoint));
        *has_signed |= run.has_signed;
        if !*has_signed {
            run_result.clone()?;
        }
        // Wait concurrently for the replies of those payees that are objects.
        let outcomes = requests.iter().map(|request| {
            let (sent, sender) = (run.outcomes.remove(&request.idempotency_key), &sender);
            async move { Some(sender.await_object_reply(sent?, patience).await) }
        });
        for (request, sent) in requests.iter().zip(futures::future::join_all(outcomes).await) {
            results.push(match sent {
                Some(sent) => {
                    // This also adds the seq to `to_close` if the payment has a proven outcome.
                    into_caller_result(sent, request.idempotency_key.as_deref(), endpoint, to_close)
                }
                None => Err(run_result
                    .clone()
                    .expect_err("a run that has ended well has an outcome for each request")),
            });
        }
        if *has_signed {
            drop(sender.journal.close(&std::mem::take(to_close)));
        }
        run_result
    }
}
