import { watchedAnswers } from "./live-answer.js";
import { watchedLists } from "./live-pages.js";
import { type Answer } from "./object.js";
import { type PagedQuery, queryKey } from "./page.js";

/**
 * Shows the expected effect of a call at once, in all hooks and live states of an answer or a list. The effect is withdrawn if the call fails,
 * and otherwise replaced by the first answer that includes the call. Returns `call`, which you must have made just now.
 *
 * `update` runs again for each answer that lacks the call, so it must return a new value and change nothing.
 */
export function optimistic<R, T>(
  call: Promise<R>,
  query: PagedQuery<T>,
  update: (items: T[]) => NoInfer<T>[],
): Promise<R>;
export function optimistic<R, T>(
  call: Promise<R>,
  answer: Answer<T>,
  update: (value: T) => NoInfer<T>,
): Promise<R>;
export function optimistic<R>(
  call: Promise<R>,
  target: PagedQuery<unknown> | Answer<unknown>,
  update: (value: any) => any,
): Promise<R> {
  if (typeof target !== "function") {
    watchedAnswers.get(target.key)?.overlay.add(update, target.boundsOf(call));
    return call;
  }
  const [wanted, anyPage] = [queryKey(target), target({ after: null, until: null, limit: 1 })];
  for (const [overlay, key] of watchedLists) {
    if (key === wanted)
      overlay.add(
        (listing) => ({ ...listing, items: update(listing.items) }),
        anyPage.boundsOf(call),
      );
  }
  return call;
}
