// Recognises image files among an object's byte values, so that the explorer can show thumbnails.
// The bytes are untrusted, so only formats that cannot contain scripts are accepted, and only if
// the image's header declares a limited size.
import { base64 } from "@scure/base";

export interface Picture {
  format: "PNG" | "JPEG" | "WebP";
  width: number;
  height: number;
  bytes: Uint8Array;
}

/** The size limit for images. Without it, a few kilobytes could decompress to gigabytes. */
const PIXELS_MAX = 2048 * 2048;

type Header = Omit<Picture, "bytes">;

/** Returns whether the bytes at offset `at` equal `text`, with one byte for each character. */
const hasText = (bytes: Uint8Array, at: number, text: string) =>
  String.fromCharCode(...bytes.subarray(at, at + text.length)) === text;

/**
 * Returns `bytes` as a picture if they begin with a complete PNG, JPEG or WebP header that declares
 * between 1 and `PIXELS_MAX` pixels.
 */
export function pictureOf(bytes: Uint8Array): Picture | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  try {
    const header = pngHeader(bytes, view) ?? jpegHeader(bytes, view) ?? webpHeader(bytes, view);
    const pixels = header ? header.width * header.height : 0;
    return pixels > 0 && pixels <= PIXELS_MAX ? { ...header!, bytes } : undefined;
  } catch {
    // `DataView` has thrown because the header is truncated.
    return undefined;
  }
}

export const urlOf = ({ format, bytes }: Picture) =>
  `data:image/${format.toLowerCase()};base64,${base64.encode(bytes)}`;

/** Reads a PNG's dimensions from its first chunk, IHDR. Returns `undefined` for other formats. */
function pngHeader(bytes: Uint8Array, view: DataView): Header | undefined {
  if (!hasText(bytes, 0, "\x89PNG\r\n\x1a\n\0\0\0\rIHDR")) return undefined;
  return { format: "PNG", width: view.getUint32(16), height: view.getUint32(20) };
}

/**
 * Reads a JPEG's dimensions, or returns `undefined` if this is not a supported JPEG. The file is a
 * series of segments, each of which begins with a two-byte marker and a length. The dimensions are
 * in the start-of-frame segment, whose marker is 0xffc0 to 0xffc2.
 */
function jpegHeader(bytes: Uint8Array, view: DataView): Header | undefined {
  if (!hasText(bytes, 0, "\xff\xd8")) return undefined;
  for (let at = 2; ; at += 2 + view.getUint16(at + 2)) {
    const marker = view.getUint16(at);
    if (marker >= 0xffc0 && marker <= 0xffc2)
      return { format: "JPEG", width: view.getUint16(at + 7), height: view.getUint16(at + 5) };
    // Skip only tables, the restart interval, comments and metadata. A browser could parse other
    // markers differently from this loop, and so find other dimensions than the ones checked here.
    if (![0xffc4, 0xffdb, 0xffdd, 0xfffe].includes(marker) && (marker < 0xffe0 || marker > 0xffef))
      return undefined;
  }
}

/**
 * Reads a WebP's dimensions from its first chunk, or returns `undefined` for other formats. That
 * chunk is a lossy image (VP8), a lossless image (VP8L), or the extended format's header (VP8X).
 * The last two store each dimension minus one.
 */
function webpHeader(bytes: Uint8Array, view: DataView): Header | undefined {
  if (!hasText(bytes, 0, "RIFF") || !hasText(bytes, 8, "WEBP")) return undefined;
  // Reads `count` bits of the little-endian word at offset `at`, above its `skipped` lowest bits.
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
