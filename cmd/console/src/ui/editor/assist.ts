// What the server says about the text in an editor: what can stand at the cursor, and what is wrong.
import type { CompletionContext, CompletionResult } from '@codemirror/autocomplete';
import type { Diagnostic } from '@codemirror/lint';
import { leadingSetting, type Checked, type Client, type Problem, type Warning } from '../../api';
import { sentence, visible } from '../format';
import { byteLength, indexOfByte } from './offsets';

export type TextKind = 'statement' | 'condition';

// The server completes only statements, so a condition is sent as the COUNT of it.
const prefixes: Record<TextKind, string> = { statement: '', condition: 'COUNT ' };

/** `skipped` is the number of bytes that the server got before the text. */
function rangeIn(text: string, { start, end }: Pick<Problem, 'start' | 'end'>, skipped = 0) {
  return { from: indexOfByte(text, (start ?? 0) - skipped), to: indexOfByte(text, (end ?? 0) - skipped) };
}

/** The error and the warnings of a check, at their places in the text. */
export function diagnosticsOf(text: string, { error, warnings }: Pick<Checked, 'error' | 'warnings'>): Diagnostic[] {
  const diagnostic = (found: Problem | Warning, severity: Diagnostic['severity']): Diagnostic => ({
    ...rangeIn(text, found),
    severity,
    message: found.hint ? `${sentence(found.message)} ${sentence(found.hint)}` : sentence(found.message),
  });
  return [...(error ? [diagnostic(error, 'error')] : []), ...(warnings ?? []).map((warning) => diagnostic(warning, 'warning'))];
}

/** Checks a text without running it. If the server cannot be asked there is nothing to say: running it will tell. */
export async function diagnose(client: Client, text: string, kind: TextKind): Promise<Diagnostic[]> {
  if (text.trim() === '' || (kind === 'statement' && leadingSetting(text))) return [];
  const checked = await (kind === 'condition' ? client.checkCondition(text) : client.check(text)).catch(() => null);
  return checked ? diagnosticsOf(text, checked) : [];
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
  const range = rangeIn(text, found, prefixes[kind].length);
  const options = (found.candidates ?? []).map((candidate) => ({
    label: candidate.text,
    displayLabel: visible(candidate.text),
    detail: visible(candidate.detail ?? candidate.kind),
  }));
  const isWritten = options.length === 1 && options[0]?.label === text.slice(range.from, range.to);
  const isBehindWord = range.from === range.to && !context.matchBefore(/[.[]/);
  return isWritten || (isBehindWord && !context.explicit) ? null : { ...range, options, filter: false };
}
