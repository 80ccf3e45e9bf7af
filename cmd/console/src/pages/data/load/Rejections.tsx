import { Download } from 'lucide-react';
import { useAction, useClient } from '../../../api';
import { Button, ErrorNote, Plain, Table, download, formatNumber } from '../../../ui';
import { csvOf } from '../../../ui/csv';
import { runCopy, type Copied, type Rejection } from './copy';
import { reasonInWords } from './words';

interface Props {
  result: Copied;
  file: File;
  /** The dry run that finds these rows again. */
  statement: string;
}

function exampleOf({ line, value }: Rejection): string {
  return `${value ? `"${value}" in ` : ''}line ${formatNumber(line)}`;
}

/** The rows that are left out: one line for each reason, and all of them as a file. */
export function Rejections({ result: { reasons = [] }, file, statement }: Props) {
  const client = useClient();
  const save = useAction(async () => {
    const parts: Rejection[][] = [];
    const { error } = await runCopy(client, statement, file, { onRejected: (rows) => parts.push(rows) });
    if (error) throw error;
    const rows = parts.flat().map(({ line, column = '', reason }) => [line, column, reason]);
    download(
      new Blob([csvOf({ head: ['line', 'column', 'reason'], texts: 3, rows })], { type: 'text/csv' }),
      `${file.name.replace(/\..*/s, '')}-left-out.csv`,
    );
  });
  if (reasons.length === 0) return null;
  return (
    <div className="data-rejected stack">
      <div className="row data-spread">
        <h3>Rows that are left out</h3>
        <Button variant="link" isPending={save.pending} onPress={() => save.run()}>
          <Download size={14} aria-hidden /> {save.pending ? 'Listing them…' : 'Download the list'}
        </Button>
      </div>
      {save.error && <ErrorNote error={save.error} />}
      <Table
        label="Rows that are left out"
        rows={reasons}
        columns={[
          { title: 'Why', cell: (rows) => <Plain>{reasonInWords(rows)}</Plain> },
          { title: 'Column', cell: ({ examples }) => <Plain>{examples?.[0]?.column ?? ''}</Plain> },
          { title: 'For example', cell: ({ examples = [] }) => <Plain>{examples.map(exampleOf).join(', ')}</Plain> },
          { title: 'Rows', numeric: true, cell: ({ rows }) => formatNumber(rows) },
        ]}
      />
    </div>
  );
}
