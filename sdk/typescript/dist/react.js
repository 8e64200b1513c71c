// Hooks for React 18 and later. They import nothing of the library but its index, so that its copy stays one file.
import { useEffect, useMemo, useRef, useState, useSyncExternalStore } from "react";
import { LiveAnswer, LivePages, } from "./index.js";
import { queryKey } from "./index.js";
export { optimistic } from "./index.js";
const ignore = () => { };
const noSubscription = () => ignore;
/** The state of a live value. On the server and during hydration it is `empty`, and loading unless it is skipped. */
function useLive(live, empty) {
    const first = useMemo(() => ({ ...empty, isLoading: live !== undefined }), [live]);
    return useSyncExternalStore(live?.subscribe ?? noSubscription, () => live?.state ?? first, () => first);
}
/** A getter's answer, kept up to date, or undefined while it is loading. Errors that are not retryable go to the nearest error boundary. */
export function useAnswer(answer, options) {
    const { value, error } = useAnswerState(answer, options);
    if (error && !error.retryable)
        throw error;
    return value;
}
/** Like `useAnswer`, but it returns errors. */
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
/** A list that is loaded page by page and kept up to date. It starts anew when the getter or its other arguments change. */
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
/** Keeps the user present while the component is mounted, and sends `value` whenever its content changes. */
export function usePresence(presence, value) {
    const [{ key, session, error }, setState] = useState({});
    const isCurrent = !!presence && presence.key === key;
    const report = (error) => setState((state) => (state.error?.message === error?.message ? state : { ...state, error }));
    useEffect(() => {
        if (!presence)
            return;
        const unmounting = new AbortController();
        const [{ signal }, { key }] = [unmounting, presence];
        // StrictMode unmounts at once, which cancels this before anything is signed.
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
