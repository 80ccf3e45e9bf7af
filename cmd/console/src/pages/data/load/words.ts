// Says what the server tells of a file without the words of statements.
import type { Schemas } from '../../../api';
import { sentence } from '../../../ui/format';
import { typeInWords } from '../types';
import type { Formula, Operand } from './plan';

/** What the page shows in the table of columns. */
const shownElsewhere = ['new_columns', 'renamed_columns'];

export const isWorthSaying = ({ code = '' }: Schemas['ProtocolRemark']): boolean => !shownElsewhere.includes(code);

/** Says why a column has its type. */
export function remarkInWords({ note = '', type, new: isNew }: Schemas['ProtocolCopiedColumn']): string {
  return sentence(isNew && type === 'TEXT' ? `kept as text: ${note}` : note);
}

const causes: Record<string, string | undefined> = {
  two_readings: 'The value can be read in several ways',
  no_id: 'The row names no contact',
  no_contact: 'No contact has this value',
  several_contacts: 'Several contacts have this value',
  suppressed: 'The row is that of a person who was erased and blocked',
};

/** Says why rows are left out. */
export function reasonInWords({ reason, examples = [] }: Schemas['ProtocolRejectedRows']): string {
  const { code = '', type = '', problem, reason: ofFirst } = examples[0] ?? {};
  if (code === 'wrong_type') return `The value does not fit the type “${typeInWords(type)}”`;
  return causes[code] ?? sentence(problem ?? ofFirst ?? reason).replace(/\.$/, '');
}

const signs = { '*': '×', '/': '÷', '+': '+', '-': '−' };
export const signChoices = Object.entries(signs).map(([id, label]) => ({ id: id as keyof typeof signs, label }));

export function formulaInWords(formula: Formula): string {
  const shown = (operand: Operand) => ('column' in operand ? operand.column : operand.number);
  switch (formula.kind) {
    case 'calculation':
      return `${shown(formula.x)} ${signs[formula.sign]} ${shown(formula.y)}`;
    case 'column':
      return formula.column;
    case 'joined':
      return formula.columns.join(' and ');
    case 'constant':
      return `always “${formula.text}”`;
  }
}
