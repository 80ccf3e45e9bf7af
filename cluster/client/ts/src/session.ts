// The session token, which lets a read see what the client has written.

const followWriteForMs = 2000;
const version = "\x01";

/** Returns a token that covers both. Answers of requests that run side by side come in any order, so the last need not be the newest. */
function joinTokens(ours: string, theirs: string): string {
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

export class Session {
  token = "";
  /** The token does not cover some write. */
  incomplete = false;
  readonly #level: string;
  #lastWrite = -Infinity;

  constructor(level: string) {
    this.#level = level.trim().toLowerCase();
  }

  join(token: string): void {
    this.token = joinTokens(this.token, token);
  }

  /** Is called when a write has ended, in whatever way. */
  noteWrite(): void {
    this.#lastWrite = performance.now();
  }

  /** Returns the level to ask for. Without a token for each write, only linearizable reads are sure to see them on any node. */
  consistency(): string {
    return this.incomplete && this.#level === "session" ? "linearizable" : this.#level;
  }

  /** Says whether a read should go where the writes go. These levels ignore the token, and another node may lag further. */
  followsWrite(): boolean {
    return performance.now() - this.#lastWrite < followWriteForMs && /^(bounded|local)/.test(this.#level);
  }
}
