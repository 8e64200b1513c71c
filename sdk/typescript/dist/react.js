// Hooks that keep components up to date with shared objects, for React 18 and later.
//
// This file imports the library only through `index.js`, so that it also works with the build that
// bundles the library into a single file.
import { useEffect, useMemo, useRef, useState, useSyncExternalStore } from "react";
import { LiveAnswer, LivePages, } from "./index.js";
import { queryKey } from "./index.js";
export { optimistic } from "./index.js";
const ignore = () => { };
const noSubscription = () => ignore;
/**
 * Subscribes the component to a `LiveAnswer` or `LivePages`, and returns its state. Returns `empty`
 * if the hook is disabled, in which case `live` is undefined. An enabled hook returns `empty` with
 * `isLoading` set on the server and during hydration.
 */
function useLive(live, empty) {
    const first = useMemo(() => ({ ...empty, isLoading: live !== undefined }), [live]);
    return useSyncExternalStore(live?.subscribe ?? noSubscription, () => live?.state ?? first, () => first);
}
/**
 * Returns a getter's answer and keeps it up to date. Returns undefined while it is loading. Errors
 * that are not retryable are thrown to the nearest error boundary.
 */
export function useAnswer(answer, options) {
    const { value, error } = useAnswerState(answer, options);
    if (error && !error.retryable)
        throw error;
    return value;
}
/** Watches an answer as `useAnswer` does, but returns errors instead of throwing them. */
export function useAnswerState(answer, { keepPrevious } = {}) {
    const live = useMemo(() => (answer ? new LiveAnswer(answer) : undefined), [answer && answer.key]);
    const state = useLive(live, {
        value: undefined,
        error: undefined,
        isLoading: false,
    });
    const previous = useRef(undefined);
    useEffect(() => {
        if (!state.isLoading)
            previous.current = state.value;
    }, [state]);
    return keepPrevious && state.isLoading ? { ...state, value: previous.current } : state;
}
/**
 * Returns a list that is loaded page by page and kept up to date. The list starts over when the
 * getter or any of its arguments other than the page range changes.
 */
export function usePages(query, options = {}) {
    const live = useMemo(() => (query ? new LivePages(query, options) : undefined), [query && queryKey(query), options.size, options.livePages]);
    const { value, ...state } = useLive(live, {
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
export function usePresence(presence, value) {
    const [{ key, session, error }, setState] = useState({});
    const isCurrent = !!presence && presence.key === key;
    const report = (error) => setState((state) => (state.error?.message === error?.message ? state : { ...state, error }));
    useEffect(() => {
        if (!presence)
            return;
        const unmounting = new AbortController();
        const [{ signal }, { key }] = [unmounting, presence];
        // React's StrictMode unmounts immediately, which cancels the join before anything is signed.
        const joining = presence.join(value, {
            signal,
            timeout: Infinity,
            status: (error) => signal.aborted || report(error),
        });
        joining.then((session) => signal.aborted || setState({ key, session }), (error) => signal.aborted || setState({ key, error }));
        return () => {
            unmounting.abort();
            setState({});
            joining.then((session) => session.leave()).catch(ignore);
        };
    }, [presence && presence.key]);
    useEffect(() => {
        if (isCurrent)
            session?.update(value).catch((error) => error.is("closed") || report(error));
    }, [session, value]);
    return { isJoined: isCurrent && session !== undefined, error: isCurrent ? error : undefined };
}
