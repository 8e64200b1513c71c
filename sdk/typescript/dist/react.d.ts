import { type Answer, type AnswerState, LivePages, type PagedQuery, type PagesOptions, type PagesState } from "./index.js";
import { type Presence, type SmtError } from "./index.js";
export { optimistic } from "./index.js";
/** A falsy value. Pass it as a hook's first argument to disable the hook. */
export type Skip = false | null | undefined | "" | 0 | 0n;
/** Options of `useAnswer` and `useAnswerState`. */
export interface AnswerOptions {
    /** Whether to keep the previous value while the answer for new arguments is loading. */
    keepPrevious?: boolean | undefined;
}
/** The result of `usePages`. See `LivePages` for `more` and `focus`. */
export interface Pages<T> extends Omit<PagesState<T>, "value">, Pick<LivePages<T>, "more" | "focus"> {
    /** All items loaded so far, in the getter's order. */
    items: T[];
}
/** The result of `usePresence`. */
export interface PresenceState {
    /** Whether the object has admitted the user. */
    isJoined: boolean;
    /** The error of joining, or of the last attempt to update the value or keep the user online. */
    error: SmtError | undefined;
}
/**
 * Returns a getter's answer and keeps it up to date. Returns undefined while it is loading. Errors
 * that are not retryable are thrown to the nearest error boundary.
 */
export declare function useAnswer<T>(answer: Answer<T> | Skip, options?: AnswerOptions): T | undefined;
/** Watches an answer as `useAnswer` does, but returns errors instead of throwing them. */
export declare function useAnswerState<T>(answer: Answer<T> | Skip, { keepPrevious }?: AnswerOptions): AnswerState<T>;
/**
 * Returns a list that is loaded page by page and kept up to date. The list starts over when the
 * getter or any of its arguments other than the page range changes.
 */
export declare function usePages<T>(query: PagedQuery<T> | Skip, options?: PagesOptions<T>): Pages<T>;
/**
 * Shows the user as online in an object while the component is mounted. `value` is the user's data
 * there, such as a name, and is sent whenever its content changes.
 */
export declare function usePresence<T>(presence: Presence<T> | Skip, value: NoInfer<T>): PresenceState;
