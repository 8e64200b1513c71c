// Lets the explorer's views offer data to the user as a file download.

export function download(name: string, bytes: Uint8Array): void {
  const href = URL.createObjectURL(new Blob([bytes.slice()]));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  // Some browsers read the URL only after the click has returned, so do not revoke it at once.
  setTimeout(() => URL.revokeObjectURL(href), 10_000);
}
