// The session token, which lets a read see what the client has written.

const version = "\x01";

/** Returns a token that covers both. Answers of requests that run side by side come in any order, so the last need not be the newest. */
export function joinTokens(ours: string, theirs: string): string {
  const [own, other] = [indexes(ours), indexes(theirs)];
  if (own.length === 0 || own.length !== other.length) return theirs || ours;
  const newest = own.map((varint, group) => larger(varint, other[group] ?? varint));
  return btoa(version + newest.join("")).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** Returns the log index of each group as the bytes of a varint, or nothing for a token of another form. */
function indexes(token: string): string[] {
  try {
    const raw = atob(token.replaceAll("-", "+").replaceAll("_", "/"));
    return raw.startsWith(version) ? (raw.slice(1).match(/[\x80-\xff]*[^\x80-\xff]/g) ?? []) : [];
  } catch {
    return [];
  }
}

function larger(a: string, b: string): string {
  if (a.length !== b.length) return a.length > b.length ? a : b;
  const highByteFirst = (varint: string) => varint.split("").reverse().join("");
  return highByteFirst(a) > highByteFirst(b) ? a : b;
}
