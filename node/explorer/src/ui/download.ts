/** Lets the browser save bytes as a file. */
export function download(name: string, bytes: Uint8Array): void {
  const href = URL.createObjectURL(new Blob([bytes.slice()]));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  // Some browsers read it only later.
  setTimeout(() => URL.revokeObjectURL(href), 10_000);
}
