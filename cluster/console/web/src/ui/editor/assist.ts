// What the server says about the text in an editor: what can stand at the cursor, and what is wrong.
import type { CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import type { Diagnostic } from '@codemirror/lint';
import type { Checked, Client } from '../../api';
import { sentence, visible } from '../format';
import { byteLength, indexOfByte } from './offsets';

export type TextKind = 'statement' | 'condition';

// The server knows only statements, so a condition is sent as the COUNT of it.
const prefixes: Record<TextKind, string> = { statement: '', condition: 'COUNT ' };

function rangeIn(text: string, kind: TextKind, { start = 0, end = 0 }: { start?: number; end?: number }) {
  const skipped = prefixes[kind].length;
  return { from: indexOfByte(text, start - skipped), to: indexOfByte(text, end - skipped) };
}

/** The error and the warnings of a check, at their places in the text. */
export function diagnosticsOf(text: string, kind: TextKind, { error, warnings }: Pick<Checked, 'error' | 'warnings'>): Diagnostic[] {
  const diagnostic = (
    found: { message: string; hint?: string; start?: number; end?: number },
    severity: Diagnostic['severity'],
  ): Diagnostic => ({
    ...rangeIn(text, kind, found),
    severity,
    message: found.hint ? `${sentence(found.message)} ${sentence(found.hint)}` : sentence(found.message),
  });
  return [...(error ? [diagnostic(error, 'error')] : []), ...(warnings ?? []).map((warning) => diagnostic(warning, 'warning'))];
}

/** Checks a text without running it. If the server cannot be asked there is nothing to say: running it will tell. */
export async function diagnose(client: Client, text: string, kind: TextKind): Promise<Diagnostic[]> {
  if (text.trim() === '') return [];
  const checked = await client.check(prefixes[kind] + text).catch(() => null);
  return checked ? diagnosticsOf(text, kind, checked) : [];
}

export async function complete(client: Client, context: CompletionContext, kind: TextKind): Promise<CompletionResult | null> {
  // A list that opened after each blank would take the Enter that was meant as a new line.
  if (!context.explicit && !context.matchBefore(/[\p{L}\p{N}_.'"[]/u)) return null;
  const abort = new AbortController();
  context.addEventListener('abort', () => abort.abort(), { onDocChange: true });
  const text = context.state.doc.toString();
  const cursor = byteLength(prefixes[kind] + text.slice(0, context.pos));
  const found = await client.complete(prefixes[kind] + text, cursor, abort.signal).catch(() => null);
  if (!found) return null;
  const range = rangeIn(text, kind, found);
  const options = (found.candidates ?? []).map((candidate) => ({
    label: candidate.text,
    displayLabel: visible(candidate.text),
    detail: visible(candidate.detail ?? candidate.kind),
  }));
  const isWritten = options.length === 1 && options[0]?.label === text.slice(range.from, range.to);
  return isWritten ? null : { ...range, options, filter: false };
}
