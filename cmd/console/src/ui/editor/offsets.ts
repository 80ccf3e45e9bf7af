// The server counts places in a text in bytes of UTF-8, and the editor in units of UTF-16.

/** The bytes of a text in UTF-8. Half of a surrogate pair counts as the replacement character that is sent for it. */
export function byteLength(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** The index in the text of the character that has the given byte. It is never outside the text, nor inside a surrogate pair. */
export function indexOfByte(text: string, byte: number): number {
  return new TextEncoder().encodeInto(text, new Uint8Array(Math.max(0, Math.min(byte, 3 * text.length)))).read;
}
