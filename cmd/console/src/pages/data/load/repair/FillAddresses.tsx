import { quoteName, textOf, useAccess, useRemote } from '../../../../api';
import { needsNoConsent } from '../../../../mail/consent';
import { Dialog, Loaded, Plain, Table, formatCount, useNames } from '../../../../ui';
import { Unasked } from '../Agreed';
import { FurtherLoad } from '../FurtherLoad';
import { addressesStatement } from '../statement';
import type { Repairing } from './faults';

const title = 'Fill in the addresses?';
const shownContacts = 5;

/** Copies misplaced addresses into their attribute. It is a load, because an UPDATE can neither preview nor silence its triggers. */
export function FillAddresses({ faults: { address, misplaced, channels }, schema, onClose }: Repairing) {
  const [names, mayMark] = [useNames(), useAccess().can('personal')];
  const select = `SELECT id, ${misplaced.value} AS address FROM contacts WHERE ${misplaced.where}`;
  const found = useRemote(select, async (client, signal) => ({
    file: new File([await client.export(select, 'parquet', { signal })], 'addresses.parquet'),
    examples: (await client.query(`${select} ORDER BY id LIMIT ${shownContacts}`, { signal })).rows,
  }));
  if (!found.data) {
    return (
      <Dialog title={title} onClose={onClose}>
        <Loaded remote={found}>{() => null}</Loaded>
      </Dialog>
    );
  }
  const { file, examples } = found.data;
  const isNew = schema.attributes.every(({ name }) => name !== address);
  return (
    <FurtherLoad
      title={title}
      submitLabel="Fill them in"
      file={file}
      statementOf={(manner) => addressesStatement(file.name, address, manner)}
      declarations={isNew ? [`CREATE ATTRIBUTE IF NOT EXISTS ${quoteName(address)} TEXT${mayMark ? ' PERSONAL' : ''}`] : []}
      onClose={onClose}
      onDone={onClose}
    >
      {({ stored }) => (
        <>
          <p>
            This gives <strong>{formatCount(stored, 'contact')}</strong> their <Plain>{names.attribute(address)}</Plain>, and nobody a
            consent. If some of them have agreed, load their file again afterwards, and say so.
          </p>
          <Table
            label="The first of them"
            rows={examples}
            columns={[
              { title: 'ID', cell: ([id]) => <Plain>{textOf(id)}</Plain> },
              { title: 'Gets the address', cell: ([, value]) => <Plain>{textOf(value)}</Plain> },
            ]}
          />
          <Unasked channels={channels.filter((channel) => channel.address === address && needsNoConsent(channel))} />
        </>
      )}
    </FurtherLoad>
  );
}
