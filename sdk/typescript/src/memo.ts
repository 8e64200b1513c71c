// A small cache that speeds up the verification of receipts. The receipts of one batch share their
// signatures and most of their Merkle paths, which then need to be checked only once.

/**
 * Wraps a pure function of a few short byte strings, so that its results are cached. The cache is
 * emptied whenever it is full, at `resultsMax` results.
 */
export function memoized<T>(
  resultsMax: number,
  compute: (...parts: Uint8Array[]) => T,
): (...parts: Uint8Array[]) => T {
  const results = new Map<string, T>();
  return (...parts) => {
    let name = "";
    for (const part of parts)
      name += String.fromCharCode(part.length) + Reflect.apply(String.fromCharCode, null, part);
    let result = results.get(name);
    if (result !== undefined) return result;
    if (results.size >= resultsMax) results.clear();
    results.set(name, (result = compute(...parts)));
    return result;
  };
}
