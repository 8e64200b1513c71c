// Recognises bytes that are a picture. A stranger has chosen them, so only formats without scripts count, and only small pictures.
import { base64 } from "@scure/base";

export interface Picture {
  format: "PNG" | "JPEG" | "WebP";
  width: number;
  height: number;
  bytes: Uint8Array;
}

/** A few kilobytes can unpack to gigabytes, so a larger picture stays bytes. */
const PIXELS_MAX = 2048 * 2048;

type Header = Omit<Picture, "bytes">;

const hasText = (bytes: Uint8Array, at: number, text: string) =>
  String.fromCharCode(...bytes.subarray(at, at + text.length)) === text;

/** The picture that these bytes are, if its header is whole and its size is modest. */
export function pictureOf(bytes: Uint8Array): Picture | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  try {
    const header = png(bytes, view) ?? jpeg(bytes, view) ?? webp(bytes, view);
    const pixels = header ? header.width * header.height : 0;
    return pixels > 0 && pixels <= PIXELS_MAX ? { ...header!, bytes } : undefined;
  } catch {
    // The bytes end within the header.
    return undefined;
  }
}

export const urlOf = ({ format, bytes }: Picture) =>
  `data:image/${format.toLowerCase()};base64,${base64.encode(bytes)}`;

function png(bytes: Uint8Array, view: DataView): Header | undefined {
  if (!hasText(bytes, 0, "\x89PNG\r\n\x1a\n\0\0\0\rIHDR")) return undefined;
  return { format: "PNG", width: view.getUint32(16), height: view.getUint32(20) };
}

/** The size is in the segment that starts the frame. Each segment has a marker of two bytes, and then its length. */
function jpeg(bytes: Uint8Array, view: DataView): Header | undefined {
  if (!hasText(bytes, 0, "\xff\xd8")) return undefined;
  for (let at = 2; ; at += 2 + view.getUint16(at + 2)) {
    const marker = view.getUint16(at);
    if (marker >= 0xffc0 && marker <= 0xffc2)
      return { format: "JPEG", width: view.getUint16(at + 7), height: view.getUint16(at + 5) };
    // Only tables, comments and metadata may come first. A browser would read other markers differently, and might find another size.
    if (![0xffc4, 0xffdb, 0xffdd, 0xfffe].includes(marker) && (marker < 0xffe0 || marker > 0xffef))
      return undefined;
  }
}

/** The first chunk is a lossy picture, a lossless one, or the header of the extended format. */
function webp(bytes: Uint8Array, view: DataView): Header | undefined {
  if (!hasText(bytes, 0, "RIFF") || !hasText(bytes, 8, "WEBP")) return undefined;
  const bits = (at: number, skipped: number, count: number) =>
    (view.getUint32(at, true) >>> skipped) % 2 ** count;
  if (hasText(bytes, 12, "VP8 "))
    return { format: "WebP", width: bits(26, 0, 14), height: bits(26, 16, 14) };
  if (hasText(bytes, 12, "VP8L"))
    return { format: "WebP", width: bits(21, 0, 14) + 1, height: bits(21, 14, 14) + 1 };
  return hasText(bytes, 12, "VP8X")
    ? { format: "WebP", width: bits(24, 0, 24) + 1, height: bits(26, 8, 24) + 1 }
    : undefined;
}
