// Says the server's remarks on a file without the words of statements.
import { sentence } from '../../../ui/format';
import { withTypesInWords } from '../types';
import type { Formula, Operand } from './plan';

/** What the page shows as figures, in the table of columns, or among the rows that are left out. */
const shownElsewhere =
  /^([\d,]+ (new|updated)\b|new( of .*?)?: |columns in other letters: |trigger .* (would get|gets) |\d+ transitions? |the transitions of trigger )|: [\d,]+ rows?$/;
const instruction = /\bWITH \(|\(\*, |\b(AGAIN|COPY|CREATE|ALTER|ON ERROR)\b|\breplace_(since|by_id)|\b[a-z]+ = ('|true|false)/;

/** A message without its advice on what to write into a statement. */
export function withoutAdvice(message: string): string {
  const [first = '', ...rest] = message.split('; ');
  return sentence(withTypesInWords([first, ...rest.filter((part) => !instruction.test(part))].join('; ')));
}

export const isWorthSaying = (note: string): boolean => !shownElsewhere.test(note);

const whyText: Record<string, string> = {
  'leading zeros': 'as numbers they would lose their leading zeros',
  'telephone numbers': 'they look like telephone numbers',
  'long ids': 'they are too long for numbers',
};

/** Says why a column has its type. `values` are its first ones. */
export function remarkInWords(note: string, type: string, values: string[]): string {
  if (type !== 'TEXT' || note.startsWith('was '))
    return withoutAdvice(note.replace(/^was (\S+); /, 'the stored values change their type from $1, because '));
  const unlike = /^-?[\d.,]+$/.test(values[0] ?? '') ? 'is no number' : 'is unlike the values above it';
  const reason = /^".*" in line \d+$/s.test(note) ? `${note} ${unlike}` : (whyText[note] ?? note);
  return withoutAdvice(`kept as text, because ${reason}`);
}

/** Says why rows are left out. The server's reason begins with its column, and has … for the value. */
export function reasonInWords(reason: string): string {
  const text = reason
    .replace(/^column .*?: /, '')
    .replace(/^…:? /, (start) => (start.includes(':') ? '' : 'the value '))
    .replace(/ the … …/, ' this value')
    .replace(/; write it like .*/, '')
    .replace(/was suppressed when a contact was erased.*/, 'is that of a person who was erased and blocked')
    .replace(/^the (contact|id) is empty$/, 'the row names no contact');
  return withoutAdvice(text).replace(/\.$/, '');
}

const signs = { '*': '×', '/': '÷', '+': '+', '-': '−' };
export const signChoices = Object.entries(signs).map(([id, label]) => ({ id: id as keyof typeof signs, label }));

export function formulaInWords(formula: Formula): string {
  const shown = (operand: Operand) => ('column' in operand ? operand.column : operand.number);
  switch (formula.kind) {
    case 'calculation':
      return `${shown(formula.x)} ${signs[formula.sign]} ${shown(formula.y)}`;
    case 'joined':
      return formula.columns.join(' and ');
    case 'constant':
      return `always “${formula.text}”`;
  }
}
