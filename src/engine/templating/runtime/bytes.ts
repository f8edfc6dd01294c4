/**
 * Template strings are byte sequences, as in Go, but are stored as JavaScript strings. A byte that is not valid UTF-8
 * is stored as a lone low surrogate (U+DC80 … U+DCFF for 0x80 … 0xFF). Valid text contains none, so a round trip is
 * lossless.
 */

/** Decodes UTF-8 and escapes invalid bytes. The inverse of `bytesOfText`. */
export function textOfBytes(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const text = buffer.toString("utf8");
  if (!text.includes("\uFFFD")) return text;
  const parts: string[] = [];
  let from = 0;
  let at = 0;
  while (at < buffer.length) {
    const length = sequenceLength(buffer, at);
    if (length > 0) {
      at += length;
      continue;
    }
    parts.push(buffer.toString("utf8", from, at), String.fromCharCode(0xdc00 + buffer[at]!));
    from = ++at;
  }
  parts.push(buffer.toString("utf8", from));
  return parts.join("");
}

/** Encodes UTF-8 and restores escaped bytes. Any other lone surrogate becomes U+FFFD. */
export function bytesOfText(text: string): Buffer {
  if (text.isWellFormed()) return Buffer.from(text);
  const parts: Buffer[] = [];
  let from = 0;
  for (const { 0: byte, index } of text.matchAll(/[\uDC80-\uDCFF]/gu)) {
    parts.push(Buffer.from(text.slice(from, index)), Buffer.from([byte.charCodeAt(0) - 0xdc00]));
    from = index + 1;
  }
  parts.push(Buffer.from(text.slice(from)));
  return Buffer.concat(parts);
}

/** The length of the well-formed UTF-8 sequence at an offset (Unicode, table 3-7), or 0 if it is invalid. */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return 1;
  const length = announcedLength(first);
  if (length === 0 || at + length > bytes.length) return 0;
  const second = bytes[at + 1]!;
  if (!isValidSecondByte(first, second)) return 0;
  for (let i = at + 2; i < at + length; i++) if ((bytes[i]! & 0xc0) !== 0x80) return 0;
  return length;
}

/** The length that the first byte of a multi-byte sequence announces, or 0 if no such sequence starts with it. */
function announcedLength(first: number): number {
  if (first >= 0xc2 && first <= 0xdf) return 2;
  if (first >= 0xe0 && first <= 0xef) return 3;
  if (first >= 0xf0 && first <= 0xf4) return 4;
  return 0;
}

/** The narrower ranges exclude overlong forms, surrogates and code points above U+10FFFF. */
function isValidSecondByte(first: number, second: number): boolean {
  if (second < 0x80 || second > 0xbf) return false;
  if (first === 0xe0) return second >= 0xa0;
  if (first === 0xf0) return second >= 0x90;
  if (first === 0xed) return second <= 0x9f;
  if (first === 0xf4) return second <= 0x8f;
  return true;
}
