// Lets an application show the expected effect of a call before the network has answered. This file
// finds the watched answers and lists that an update is for. Each of them has an `Overlay`, which
// applies the update until an answer includes the call.
import { watchedAnswers } from "./live-answer.js";
import { watchedLists } from "./live-pages.js";
import { type Answer } from "./object.js";
import { type PagedQuery, queryKey } from "./page.js";

/**
 * Shows the expected effect of a call immediately, in every hook, `LiveAnswer` or `LivePages` that
 * watches the given answer or query. The effect is rolled back if the call fails, and is otherwise
 * replaced by the first answer that includes the call.
 *
 * Returns `call`, which you must have started just now. `update` runs again for each answer that
 * does not include the call yet, so it must return a new value and have no side effects.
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
  // A query is a function, so this is a single answer. If nobody watches it, nothing is updated.
  if (typeof target !== "function") {
    watchedAnswers.get(target.key)?.overlay.add(update, target.boundsOf(call));
    return call;
  }
  // `boundsOf` tells from which ordinal on an answer includes the call. That is the same for all
  // pages of a query, so any page will do.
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
