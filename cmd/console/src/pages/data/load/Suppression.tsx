import { useState } from 'react';
import { RequestError, quoteText, useRemote } from '../../../api';
import { Unsubscribe } from '../../../mail/Unsubscribe';
import { Button, Card, Loaded, Notice, Plain, Select, formatCount } from '../../../ui';
import { cellsOf, textOfFile, valuesIn, type Cells } from '../../segments/lists/cells';

/** A heading, or a word such as n/a, is neither an e-mail address nor a telephone number. */
const mayBeAddress = (value: string) => /@|\d/.test(value);

async function readCells(file: File): Promise<Cells> {
  const text = textOfFile(new Uint8Array(await file.arrayBuffer()));
  if (text === undefined || /^\s*[[{]/.test(text)) {
    throw new RequestError({
      code: 'INVALID',
      message: 'a suppression list must be CSV or plain text',
      hint: 'save it as CSV, and choose that file',
    });
  }
  return cellsOf(text);
}

/** Unsubscribes the addresses of a file, in one statement. */
export function Suppression({ file, onLeave }: { file: File; onLeave: () => void }) {
  const cells = useRemote(file.name, () => readCells(file));
  return (
    <Card
      title={file.name}
      aside={
        <Button variant="link" onPress={onLeave}>
          Choose another file
        </Button>
      }
    >
      <Loaded remote={cells}>{(rows) => <Addresses rows={rows} />}</Loaded>
    </Card>
  );
}

function Addresses({ rows }: { rows: Cells }) {
  const columns = (rows[0] ?? []).map((heading, i) => ({ id: String(i), label: heading || `Column ${i + 1}` }));
  const likely = columns.filter((_, i) => columns.length === 1 || rows.some((row) => row[i]?.includes('@')));
  const [column, setColumn] = useState(likely.length === 1 ? likely[0]?.id : undefined);
  const [step, setStep] = useState<'asking' | 'done'>();
  const addresses = [...new Set(rows.flatMap((row) => valuesIn(row[Number(column)] ?? '')).filter(mayBeAddress))];
  const counted = formatCount(addresses.length, 'address', 'addresses');
  if (step === 'done') return <Notice tone="good">{counted} unsubscribed.</Notice>;
  return (
    <>
      <div className="row fields">
        <Select label="Column with the address" className="data-narrow" options={columns} value={column ?? null} onChange={setColumn} />
        <Button variant="primary" isDisabled={addresses.length === 0} onPress={() => setStep('asking')}>
          Unsubscribe {counted}…
        </Button>
      </div>
      <p className="muted">Unknown addresses are kept too, so that they get no mail if they come later. Other columns are not loaded.</p>
      {step === 'asking' && (
        <Unsubscribe
          title={`Unsubscribe ${counted}?`}
          who={`ADDRESS ${addresses.map(quoteText).join(', ')}`}
          onDone={() => setStep('done')}
          onClose={() => setStep(undefined)}
        >
          <p>
            The first is <Plain>{addresses[0] ?? ''}</Plain>.
          </p>
        </Unsubscribe>
      )}
    </>
  );
}
