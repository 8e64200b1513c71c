// Hooks for React 18 and later. They import nothing of the library but its index, so that its copy stays one file.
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

/** In place of a hook's first argument, this makes it do nothing. */
export type Skip = false | null | undefined | "" | 0 | 0n;

/** Options of `useAnswer` and `useAnswerState`. */
export interface AnswerOptions {
  /** While the answer to new arguments is loading, keep the value of the previous ones. */
  keepPrevious?: boolean | undefined;
}

/** The result of `usePages`. `more` and `focus` are those of `LivePages`. */
export interface Pages<T>
  extends Omit<PagesState<T>, "value">, Pick<LivePages<T>, "more" | "focus"> {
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

const ignore = () => {};
const noSubscription = () => ignore;

/** The state of a live value. On the server and during hydration it is `empty`, and loading unless it is skipped. */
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

/** A getter's answer, kept up to date, or undefined while it is loading. Errors that are not retryable go to the nearest error boundary. */
export function useAnswer<T>(answer: Answer<T> | Skip, options?: AnswerOptions): T | undefined {
  const { value, error } = useAnswerState(answer, options);
  if (error && !error.retryable) throw error;
  return value;
}

/** Like `useAnswer`, but it returns errors. */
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

/** A list that is loaded page by page and kept up to date. It starts anew when the getter or its other arguments change. */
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

/** Keeps the user present while the component is mounted, and sends `value` whenever its content changes. */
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
    // StrictMode unmounts at once, which cancels this before anything is signed.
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
