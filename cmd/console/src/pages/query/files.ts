// The files of an answer. Only a statement that the server calls read-only is ever run again for one.
import { Exact, isNumeric, stringifyExact, textOf, type Answer, type Cell, type Client } from '../../api';
import { formatTime } from '../../ui';
import { csvOf } from '../../ui/csv';

export interface AnswerFile {
  label: string;
  description?: string;
  ending: string;
  content: (client: Client) => Promise<Blob>;
}

const forSpreadsheets = { label: 'CSV for spreadsheets', description: 'No text is run as a formula', ending: 'csv' };

const forPrograms = [
  { label: 'CSV', description: 'Every value as it is, but a formula gets an apostrophe', ending: 'csv' },
  { label: 'JSON', ending: 'json' },
  { label: 'Parquet', ending: 'parquet' },
];

/** The files that the server writes by running the statement again. Those for programs have UTC, and are offered in the zone too. */
export function filesOfStatement({ statement, columns }: Answer, zone: string): AnswerFile[] {
  const hasLocalTimes = zone !== 'UTC' && columns.some(({ type }) => type === 'TIMESTAMP');
  const others = forPrograms.flatMap((file): AnswerFile[] => {
    const inZone = (timezone?: string) => (client: Client) => client.export(statement, file.ending, { timezone });
    if (!hasLocalTimes) return [{ ...file, content: inZone() }];
    return [
      { ...file, description: 'Times are in UTC', content: inZone() },
      { ...file, label: `${file.label} in local time`, description: `Times are in ${zone}`, content: inZone(zone) },
    ];
  });
  return [{ ...forSpreadsheets, content: (client) => client.export(statement, 'csv', { excel: true }) }, ...others];
}

/** The files of the rows that the page has. They need no request. */
export function filesOfRows({ columns, rows }: Answer, zone: string): AnswerFile[] {
  const types = columns.map(({ type }) => type);
  const inSheet = (cell: Cell, i: number) => {
    if (Array.isArray(cell)) return cell.join(';');
    return cell !== null && types[i] === 'TIMESTAMP' ? formatTime(textOf(cell), zone) : textOf(cell);
  };
  const inJson = (cell: Cell, i: number) =>
    typeof cell === 'string' && isNumeric(types[i] ?? '') && Number.isFinite(Number(cell)) ? new Exact(cell) : cell;
  const head = columns.map(({ name }) => name);
  const csv = () => csvOf({ head, texts: types.map((type) => !isNumeric(type)), rows: rows.map((row) => row.map(inSheet)) });
  const json = () => stringifyExact({ columns, rows: rows.map((row) => row.map(inJson)) });
  return [
    { ...forSpreadsheets, content: () => Promise.resolve(new Blob([csv()], { type: 'text/csv' })) },
    { label: 'JSON', ending: 'json', content: () => Promise.resolve(new Blob([json()], { type: 'application/json' })) },
  ];
}
