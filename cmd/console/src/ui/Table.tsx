import { useState, type ReactNode } from 'react';
import { isNumeric, useZone, type Answer, type Cell } from '../api';
import { Button } from './Button';
import { areYears, formatCell, formatNumber, visible } from './format';

export interface TableColumn<Row> {
  title: string;
  hideTitle?: boolean;
  numeric?: boolean;
  cell: (row: Row, index: number) => ReactNode;
}

interface TableProps<Row> {
  label: string;
  columns: TableColumn<Row>[];
  rows: readonly Row[];
  /** Needed where cells have a state and rows may move. */
  rowKey?: (row: Row) => string;
}

const rowsAtOnce = 200;

export function Table<Row>({ label, columns, rows, rowKey }: TableProps<Row>) {
  const [limit, setLimit] = useState(rowsAtOnce);
  const align = (column: TableColumn<Row>) => (column.numeric ? 'number' : undefined);
  return (
    <div className="table-scroll" tabIndex={0} role="group" aria-label={`${label}, scrollable`}>
      <table className="table" aria-label={label}>
        <thead>
          <tr>
            {columns.map((column, i) => (
              <th key={i} scope="col" className={align(column)}>
                <span className={column.hideTitle ? 'unseen' : undefined}>{visible(column.title)}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map((row, index) => (
            <tr key={rowKey?.(row) ?? index}>
              {columns.map((column, i) => (
                <td key={i} className={align(column)}>
                  {column.cell(row, index)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && (
        <Button variant="link" onPress={() => setLimit(limit * 3)}>
          Show more of {formatNumber(rows.length)} rows
        </Button>
      )}
    </div>
  );
}

/** A cell of an answer. Times are in the base's zone. */
export function Value({ cell, type }: { cell: Cell | undefined; type: string }) {
  const zone = useZone();
  const className = cell === null || cell === undefined ? 'muted' : /^(DATE|TIMESTAMP)$/.test(type) ? 'nowrap' : undefined;
  return <bdi className={className}>{formatCell(cell, type, zone)}</bdi>;
}

/** Any answer as a table. The titles of times name their zone. */
export function AnswerTable({ label, answer }: { label: string; answer: Pick<Answer, 'columns' | 'rows'> }) {
  const zone = useZone();
  const columns = answer.columns.map(({ name, type }, i) => {
    const shownAs = areYears(answer, i) ? 'TEXT' : type;
    return {
      title: type === 'TIMESTAMP' ? `${name} (${zone})` : name,
      numeric: isNumeric(type),
      cell: (row: Cell[]) => <Value cell={row[i]} type={shownAs} />,
    };
  });
  return <Table label={label} columns={columns} rows={answer.rows} />;
}
