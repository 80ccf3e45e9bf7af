// The options of COPY … WITH.
import { quoteText } from '../../../api';

export interface Option {
  name: string;
  value: string;
  /** The words of the answer that gave it. */
  label?: string;
}

interface Meaning {
  label: string;
  hint: string;
  /** It decides which columns the file has. */
  isLayout?: boolean;
  /** Its values are words of the language, so without code it is given only by answering a question. */
  isCode?: boolean;
}

/** The options that say how a file is read. */
export const readingOptions: Record<string, Meaning> = {
  dates: { label: 'Format of dates', hint: 'Such as DD/MM/YYYY or MM/DD/YYYY.' },
  decimal: { label: 'Decimal mark', hint: 'A comma or a point.' },
  timezone: { label: 'Time zone', hint: 'The zone of times that name none, such as UTC or Europe/Paris.' },
  null: { label: 'Word for no value', hint: 'Such as n/a.' },
  sets: { label: 'Separator in lists', hint: 'The character between the values of one cell.' },
  encoding: { label: 'Encoding', hint: 'Such as windows-1252.', isLayout: true },
  delimiter: { label: 'Separator of columns', hint: 'Such as ; or |.', isLayout: true },
  header: { label: 'Line with the names of the columns', hint: 'Its number, or false if the file has no such line.', isLayout: true },
  subheader: { label: 'Line of labels below the names', hint: 'Write skip to leave it out, and load if it is a row.' },
  sheet: { label: 'Sheet', hint: 'The name of a sheet of the workbook.', isLayout: true },
  empty: { label: 'Empty quotes', hint: 'Write null if "" means no value, and text if it is an empty text.' },
  ids: { label: 'Ids', hint: 'Write exact to keep the blanks and decimals of ids.' },
  reuse_ids: { label: 'Bring back merged and erased contacts', hint: 'Write true if their ids are to become contacts again.' },
  json: { label: 'Column with JSON', hint: 'Each of its keys becomes a column.', isLayout: true },
  each: { label: 'Array with the rows', hint: 'An array of JSON, each of whose elements is a row.', isLayout: true },
  format: { label: 'Kind of file', hint: 'csv, xlsx, json, parquet or arrow.', isLayout: true },
  accept: { label: 'Go on despite', hint: 'Write missing_columns or similar_events.', isCode: true },
};

/** The options that say what the rows are to the stored events. */
export const comparingOptions: Record<string, Meaning> = {
  rows: { label: 'What the rows are', hint: 'Write new, overlap, repeat or corrected.', isCode: true },
  key: { label: 'Property that identifies an event', hint: 'Such as the number of an order.' },
};

/** The options that say which stored events the rows replace. */
export const replacingOptions: Record<string, Meaning> = {
  replace_by_id: { label: 'Replace events with the same id', hint: 'Write true.', isCode: true },
  replace_since: { label: 'Replace stored events from', hint: 'A day, such as 2026-01-31. Stored events that the file lacks are deleted.' },
  replace_before: { label: 'Replace stored events before', hint: 'A day. Stored events that the file lacks are deleted.' },
  allow_removal: { label: 'Delete even if the file looks incomplete', hint: 'Write true.', isCode: true },
};

const meanings = { ...readingOptions, ...comparingOptions, ...replacingOptions };

export const takingFile: Option = { name: 'rows', value: 'corrected', label: 'Take the values of the file' };

const switches = [
  'header',
  'multiline',
  'only_empty',
  'only_existing',
  'only_new',
  'create_missing',
  'skip_empty',
  'add_to_sets',
  'replace_by_id',
  'allow_removal',
  'reuse_ids',
];
const repeatable = ['null', 'json', 'accept'];

/** These may be limited to one column, and then be repeated for another. */
const ofCells = ['dates', 'decimal', 'timezone', 'sets', 'null', 'short_years', 'percent', 'zeros', 'currencies', 'types'];

/** It is a choice of the form for known contacts. */
const isOfForm = ({ name }: Option) => name.startsWith('only_');

/** An answer may give an option that the console does not know. Each statement that reads the file gets those. */
export const isOfReading = (option: Option): boolean => !isOfForm(option) && !(option.name in { ...comparingOptions, ...replacingOptions });
export const isSetting = (option: Option): boolean => !isOfForm(option);
export const isOfCells = ({ name }: Option): boolean => ofCells.includes(name);
export const isOfLayout = ({ name }: Option): boolean => readingOptions[name]?.isLayout === true;

export function optionText({ name, value }: Option): string {
  const isBare = switches.includes(name) ? /^(true|false)$/.test(value) : name === 'key' && nameList.test(value);
  return `${name} = ${isBare ? value : quoteText(value)}`;
}

const nameList = /^\((?:"(?:[^"]|"")*"|[\p{L}\p{N}_, ])*\)$/u;
const writtenOption = /(\w+)(?: = (?:'((?:[^']|'')*)'|(\((?:"(?:[^"]|"")*"|[^)])*\)|\w+)))?/g;

/** Reads a list of options as a statement writes it. */
export function optionsIn(list: string): Option[] {
  return [...list.matchAll(writtenOption)].map(([, name = '', text, bare]) => ({
    name,
    value: text?.replaceAll("''", "'") ?? bare ?? 'true',
  }));
}

/** The column to which an option such as decimal = 'amount=,' is limited. */
export const columnOf = (option: Option): string | undefined => (isOfCells(option) ? /^(.+)=./s.exec(option.value)?.[1] : undefined);

const phrases: Record<string, (value: string) => string | undefined> = {
  dates: (value) => (/^D/.test(value) ? `Day first: ${value}` : /^M/.test(value) ? `Month first: ${value}` : undefined),
  decimal: (value) => ({ ',': 'Decimal comma: 1.234,50', '.': 'Decimal point: 1,234.50' })[value],
  null: (value) => `“${value}” means no value`,
  sets: (value) => (value === 'whole' ? 'Each cell is one value' : `“${value}” separates values`),
  header: (value) =>
    ({ false: 'The first row has values, not names', true: 'The first row has the names' })[value] ??
    `The names of the columns are in line ${value}`,
  ids: (value) => (value === 'exact' ? 'Keep ids exactly as written' : undefined),
};

/** The usual words for an option, if it has any. */
export function phraseOf(option: Option): string | undefined {
  return columnOf(option) === undefined ? phrases[option.name]?.(option.value) : undefined;
}

export function optionInWords(option: Option): string {
  return phraseOf(option) ?? option.label ?? `${meanings[option.name]?.label ?? option.name}: ${option.value}`;
}

export function withOption(options: Option[], added: Option): Option[] {
  const replaced = (option: Option) =>
    option.name === added.name && (repeatable.includes(option.name) ? option.value === added.value : columnOf(option) === columnOf(added));
  return [...options.filter((option) => !replaced(option)), added];
}
