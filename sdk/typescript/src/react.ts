// Hooks that keep components up to date with shared objects, for React 18 and later.
//
// This file imports the library only through `index.js`, so that it also works with the build that
// bundles the library into a single file.
import { useEffect, useMemo, useRef, useState, useSyncExternalStore } from "react";
import {
  type Answer,
  type AnswerState,
  LiveAnswer,
  LivePages,
  type PagedQuery,
  type PagesOptions,
  type PagesState,
} from "./index.js";
import { type Presence, type PresenceSession, queryKey, type SmtError } from "./index.js";

export { optimistic } from "./index.js";

/** A falsy value. Pass it as a hook's first argument to disable the hook. */
export type Skip = false | null | undefined | "" | 0 | 0n;

/** Options of `useAnswer` and `useAnswerState`. */
export interface AnswerOptions {
  /** Whether to keep the previous value while the answer for new arguments is loading. */
  keepPrevious?: boolean | undefined;
}

/** The result of `usePages`. See `LivePages` for `more` and `focus`. */
export interface Pages<T>
  extends Omit<PagesState<T>, "value">, Pick<LivePages<T>, "more" | "focus"> {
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

const ignore = () => {};
const noSubscription = () => ignore;

/**
 * Subscribes the component to a `LiveAnswer` or `LivePages`, and returns its state. Returns `empty`
 * if the hook is disabled, in which case `live` is undefined. An enabled hook returns `empty` with
 * `isLoading` set on the server and during hydration.
 */
function useLive<S extends object>(
  live: { state: S; subscribe(listener: () => void): () => void } | undefined,
  empty: S,
): S {
  const first = useMemo(() => ({ ...empty, isLoading: live !== undefined }), [live]);
  return useSyncExternalStore(
    live?.subscribe ?? noSubscription,
    () => live?.state ?? first,
    () => first,
  );
}

/**
 * Returns a getter's answer and keeps it up to date. Returns undefined while it is loading. Errors
 * that are not retryable are thrown to the nearest error boundary.
 */
export function useAnswer<T>(answer: Answer<T> | Skip, options?: AnswerOptions): T | undefined {
  const { value, error } = useAnswerState(answer, options);
  if (error && !error.retryable) throw error;
  return value;
}

/** Watches an answer as `useAnswer` does, but returns errors instead of throwing them. */
export function useAnswerState<T>(
  answer: Answer<T> | Skip,
  { keepPrevious }: AnswerOptions = {},
): AnswerState<T> {
  const live = useMemo(() => (answer ? new LiveAnswer(answer) : undefined), [answer && answer.key]);
  const state = useLive<AnswerState<T>>(live, {
    value: undefined,
    error: undefined,
    isLoading: false,
  });
  const previous = useRef<T | undefined>(undefined);
  useEffect(() => {
    if (!state.isLoading) previous.current = state.value;
  }, [state]);
  return keepPrevious && state.isLoading ? { ...state, value: previous.current } : state;
}

/**
 * Returns a list that is loaded page by page and kept up to date. The list starts over when the
 * getter or any of its arguments other than the page range changes.
 */
export function usePages<T>(query: PagedQuery<T> | Skip, options: PagesOptions<T> = {}): Pages<T> {
  const live = useMemo(
    () => (query ? new LivePages(query, options) : undefined),
    [query && queryKey(query), options.size, options.livePages],
  );
  const { value, ...state } = useLive<PagesState<T>>(live, {
    value: [],
    hasMore: false,
    error: undefined,
    isLoading: false,
  });
  return { ...state, items: value, more: live?.more ?? ignore, focus: live?.focus ?? ignore };
}

/**
 * Shows the user as online in an object while the component is mounted. `value` is the user's data
 * there, such as a name, and is sent whenever its content changes.
 */
export function usePresence<T>(presence: Presence<T> | Skip, value: NoInfer<T>): PresenceState {
  const [{ key, session, error }, setState] = useState<{
    key?: string;
    session?: PresenceSession<T>;
    error?: SmtError | undefined;
  }>({});
  const isCurrent = !!presence && presence.key === key;
  const report = (error: SmtError | undefined) =>
    setState((state) => (state.error?.message === error?.message ? state : { ...state, error }));
  useEffect(() => {
    if (!presence) return;
    const unmounting = new AbortController();
    const [{ signal }, { key }] = [unmounting, presence];
    // React's StrictMode unmounts immediately, which cancels the join before anything is signed.
    const joining = presence.join(value, {
      signal,
      timeout: Infinity,
      status: (error) => signal.aborted || report(error),
    });
    joining.then(
      (session) => signal.aborted || setState({ key, session }),
      (error) => signal.aborted || setState({ key, error }),
    );
    return () => {
      unmounting.abort();
      setState({});
      joining.then((session) => session.leave()).catch(ignore);
    };
  }, [presence && presence.key]);
  useEffect(() => {
    if (isCurrent)
      session?.update(value).catch((error: SmtError) => error.is("closed") || report(error));
  }, [session, value]);
  return { isJoined: isCurrent && session !== undefined, error: isCurrent ? error : undefined };
}
