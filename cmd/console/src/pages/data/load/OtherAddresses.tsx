import { useState } from 'react';
import { Button, Checkbox, Notice, Plain, formatCount, useNames } from '../../../ui';
import { FurtherLoad } from './FurtherLoad';
import type { Readdressed } from './key';
import type { Plan } from './plan';
import { readdressStatement } from './statement';

interface Props {
  readdressed: Readdressed;
  plan: Plan;
  file: File;
  onChange: (plan: Plan) => void;
  isIgnored: boolean;
  onIgnore: (isIgnored: boolean) => void;
}

/** Asks about rows whose id and address disagree. The address may have changed, or the ids may be those of another tool. */
export function OtherAddresses({ readdressed: { ids, address, rows }, plan, file, onChange, isIgnored, onIgnore }: Props) {
  const names = useNames();
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const [idName, addressName] = [names.attribute(ids.attribute), names.attribute(address.attribute)];
  return (
    <>
      <Notice tone="warning">
        <div className="stack">
          <div>
            In {formatCount(rows, 'row')}, the address is not that of the contact with the same <Plain>{idName}</Plain>. If it is the same
            person, loading by address would split them into two contacts.
          </div>
          <div className="row">
            {address.isOwn && <Button onPress={() => setOpen(true)}>Update the addresses…</Button>}
            <Button onPress={() => onChange({ ...plan, contact: ids.column, by: ids.attribute, isContactGuessed: false })}>
              <span>
                Find the contacts by <Plain>{ids.column}</Plain>
              </span>
            </Button>
          </div>
          <Checkbox isSelected={isIgnored} onChange={onIgnore}>
            These are other people: go on by address
          </Checkbox>
        </div>
      </Notice>
      {isOpen && (
        <FurtherLoad
          title="Update the addresses?"
          submitLabel="Update them"
          file={file}
          statementOf={(manner) => readdressStatement(file.name, ids, address, plan.options, manner)}
          onClose={close}
          onDone={close}
        >
          {({ compared }) => {
            const { updated = 0, changed_records: contacts = 0 } = compared ?? {};
            return (
              <>
                <p>
                  This gives <strong>{formatCount(contacts, 'contact')}</strong> the <Plain>{addressName}</Plain> that the file has for
                  their <Plain>{idName}</Plain>, even if only its capitals differ. They keep their consent and their events. Afterwards you
                  see the load again.
                </p>
                {updated > contacts && <Notice tone="warning">Some have several addresses in the file, and only one is kept.</Notice>}
                {plan.event !== null && <Notice tone="warning">An older event may have an address that is no longer in use.</Notice>}
              </>
            );
          }}
        </FurtherLoad>
      )}
    </>
  );
}
