// Values to and from JSON, with all their digits.

/** A number that keeps its digits, such as new Decimal("19.99"). */
export class Decimal {
  constructor(readonly text: string) {
    if (!/^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/.test(text)) throw new TypeError(`${JSON.stringify(text)} is no number; write it like 19.99`);
  }

  toString(): string {
    return this.text;
  }

  toJSON(): string {
    return this.text;
  }
}

/** A cell. An INT is a number, or a bigint where a number would round it. A DATE is a text, such as 2026-04-01. */
export type Value = null | boolean | number | bigint | string | Decimal | Date | string[];

/** What can be sent. A member that is undefined is left out, and an object with toJSON is sent as what that returns. */
export type Input = Value | { toJSON(): unknown } | readonly Input[] | ReadonlySet<Input> | { readonly [name: string]: Input | undefined };

/** Of an INT or DECIMAL. The server reads a number with an exponent as a FLOAT. */
const maxExactDigits = 18;

export function encode(value: unknown): string {
  return encodePlain(plain(value));
}

/** Calls toJSON, as JSON.stringify does. Decimal and Date have forms of their own, and the bytes of a Buffer cannot be sent. */
function plain(value: unknown): unknown {
  if (typeof value !== "object" || value === null || value instanceof Decimal || value instanceof Date || ArrayBuffer.isView(value)) return value;
  return "toJSON" in value && typeof value.toJSON === "function" ? (value as { toJSON(): unknown }).toJSON() : value;
}

function encodePlain(value: unknown): string {
  if (value === null || typeof value === "string" || typeof value === "boolean") return JSON.stringify(value);
  if (typeof value === "bigint" || value instanceof Decimal) return value.toString();
  if (typeof value === "number") return encodeNumber(value);
  if (value instanceof Date) return `"${value.toISOString()}"`;
  if (Array.isArray(value) || value instanceof Set) return `[${Array.from(value as Iterable<unknown>, encode).join(",")}]`;
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (kind !== "Object") throw new TypeError(`${kind} cannot be sent; convert it to a string, number, bigint, Decimal, boolean, Date, array or object`);
  const members = Object.entries(value as object)
    .map(([name, member]) => [name, plain(member)] as const)
    .filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${encodePlain(member)}`).join(",")}}`;
}

function encodeNumber(value: number): string {
  const text = String(value);
  if (!Number.isFinite(value)) throw new TypeError(`${text} cannot be sent; write null for no value`);
  return text.replace(/\D/g, "").length > maxExactDigits ? value.toExponential() : text;
}

/** A cell as decodeObject leaves it: a number that JSON.parse might round is an object with its digits. */
export type Cell = null | boolean | number | string | string[] | { "#": string };

const textOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const textOrShortInteger = /^("|-?\d{1,15}$)/;

/** Returns undefined unless the text is one whole object. */
export function decodeObject(text: string): object | undefined {
  try {
    const document: unknown = JSON.parse(text.replace(textOrNumber, (token) => (textOrShortInteger.test(token) ? token : `{"#":"${token}"}`)));
    return typeof document === "object" && document !== null ? document : undefined;
  } catch {
    return undefined;
  }
}

/** Without a type, as in the fields of a watch, a number that is no integer becomes a Decimal. */
export function decodeCell(cell: Cell, type = ""): Value {
  if (typeof cell === "string" && type === "TIMESTAMP") return /^\d{4}-/.test(cell) ? new Date(cell) : cell;
  if (typeof cell === "number") return type.startsWith("DECIMAL") ? new Decimal(String(cell)) : cell;
  if (cell === null || typeof cell !== "object" || Array.isArray(cell)) return cell;
  const digits = cell["#"];
  if (type === "FLOAT") return Number(digits);
  if (type.startsWith("DECIMAL") || /[.eE]/.test(digits)) return new Decimal(digits);
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : BigInt(digits);
}
