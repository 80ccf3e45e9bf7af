import type { Option } from '../../ui';

/** The types that a form offers. */
export const typeChoices: Option[] = [
  { id: 'TEXT', label: 'Text' },
  { id: 'INT', label: 'Whole number' },
  { id: 'DECIMAL(2)', label: 'Number with 2 decimals', description: 'such as money' },
  { id: 'FLOAT', label: 'Number' },
  { id: 'DATE', label: 'Date' },
  { id: 'TIMESTAMP', label: 'Date and time' },
  { id: 'BOOL', label: 'Yes or no' },
  { id: 'SET', label: 'List of values', description: 'such as tags' },
];

export function typeInWords(type: string): string {
  const decimals = /^DECIMAL\((\d+)\)$/.exec(type)?.[1];
  if (decimals) return `Number with ${decimals} ${decimals === '1' ? 'decimal' : 'decimals'}`;
  return typeChoices.find(({ id }) => id === type)?.label ?? { KEY: 'Hidden id', DURATION: 'Length of time' }[type] ?? type;
}

/** Replaces the names of types in one of the server's sentences. What stands in quotes is the user's, and stays. */
export function withTypesInWords(text: string): string {
  const quotedOrType = /"(?:[^"\\]|\\.)*"|\b(?:DECIMAL\(\d+\)|(?:TEXT|INT|FLOAT|DATE|TIMESTAMP|BOOL|SET)\b)/g;
  return text.replace(quotedOrType, (found) => (found.startsWith('"') ? found : typeInWords(found).toLowerCase()));
}
