import { type Answer, type AnswerState, LivePages, type PagedQuery, type PagesOptions, type PagesState } from "./index.js";
import { type Presence, type SmtError } from "./index.js";
export { optimistic } from "./index.js";
/** In place of a hook's first argument, this makes it do nothing. */
export type Skip = false | null | undefined | "" | 0 | 0n;
/** Options of `useAnswer` and `useAnswerState`. */
export interface AnswerOptions {
    /** While the answer to new arguments is loading, keep the value of the previous ones. */
    keepPrevious?: boolean | undefined;
}
/** The result of `usePages`. `more` and `focus` are those of `LivePages`. */
export interface Pages<T> extends Omit<PagesState<T>, "value">, Pick<LivePages<T>, "more" | "focus"> {
    /** All rows loaded so far, in the query's order. */
    items: T[];
}
/** The result of `usePresence`. */
export interface PresenceState {
    /** The object has admitted the user. */
    isJoined: boolean;
    /** Of joining, or of the last update or renewal. */
    error: SmtError | undefined;
}
/** A getter's answer, kept up to date, or undefined while it is loading. Errors that are not retryable go to the nearest error boundary. */
export declare function useAnswer<T>(answer: Answer<T> | Skip, options?: AnswerOptions): T | undefined;
/** Like `useAnswer`, but it returns errors. */
export declare function useAnswerState<T>(answer: Answer<T> | Skip, { keepPrevious }?: AnswerOptions): AnswerState<T>;
/** A list that is loaded page by page and kept up to date. It starts anew when the getter or its other arguments change. */
export declare function usePages<T>(query: PagedQuery<T> | Skip, options?: PagesOptions<T>): Pages<T>;
/** Keeps the user present while the component is mounted, and sends `value` whenever its content changes. */
export declare function usePresence<T>(presence: Presence<T> | Skip, value: NoInfer<T>): PresenceState;
