import { useState } from 'react';
import { RequestError, quoteName, textOf, useAccess, useAction, useClient, useRemote, useSchema } from '../../api';
import { countOf } from '../../builder/counting';
import { FormDialog, Loaded, Notice, Plain, Select, TextField, formatCount, formatNumber, useNames } from '../../ui';
import { ValueField, useEditableAttributes } from './Edit';
import type { Attribute } from './find';
import { OtherCapitals } from './OtherCapitals';
import { faultOf, listChanges, wordsOf, writtenOf, type ListChange } from './values';
import { ConfirmWrite, type RowWrite } from './Write';

/** Without the role export an answer has no more ids. With it, the rows are still one request that a browser can hold. */
export const mostContacts = (mayExport: boolean) => (mayExport ? 100_000 : 10_000);

/** The attribute that the first tag of a base makes. */
const firstTags: Attribute = { name: 'tags', type: 'SET' };

/**
 * Gives an attribute one value for all who meet a condition. It writes a row for each, since UPDATE has no dry run and cannot be kept from
 * triggers. So it also reaches exactly the contacts that were counted for the question.
 */
export function EditAll({ where, isTagging = false, onClose }: { where: string; isTagging?: boolean; onClose: () => void }) {
  const client = useClient();
  const names = useNames();
  const most = mostContacts(useAccess().can('export'));
  // One address for many is never meant.
  const stored = useEditableAttributes().filter(({ address }) => !address);
  const isNameFree = !useSchema().data?.attributes.some(({ name }) => name.toLowerCase() === firstTags.name);
  const tags = stored.find(({ name, type }) => type === 'SET' && /^(tags?|labels?)$/i.test(name)) ?? (isNameFree ? firstTags : undefined);
  const attributes = isTagging && tags === firstTags ? [...stored, firstTags] : stored;
  const count = useRemote(where, (client, signal) => countOf(client, where, signal));
  const [chosen = isTagging ? tags?.name : undefined, setChosen] = useState<string>();
  const [typed, setTyped] = useState('');
  const [listChange, setListChange] = useState<ListChange>('add');
  const [write, setWrite] = useState<RowWrite>();
  const attribute = attributes.find(({ name }) => name === chosen);
  const isList = attribute?.type === 'SET';
  const review = useAction(async () => {
    if (!attribute) return;
    const { name, type } = attribute;
    const { rows } = await client.query(
      `SELECT id${isList && attribute !== firstTags ? `, ${quoteName(name)}` : ''} FROM contacts WHERE ${where}`,
    );
    // One list for all would wipe out each one's own.
    const valueAfter = (list: unknown) =>
      isList ? listChanges[listChange].apply(Array.isArray(list) ? list.map(String) : [], typed.trim()) : writtenOf(typed, type);
    const changed = rows.flatMap(([id, list]) => {
      const value = valueAfter(list);
      return value === undefined ? [] : { [name]: value, id: textOf(id) };
    });
    if (changed.length === 0) throw new RequestError({ code: 'INVALID', message: 'this would change no member', hint: 'check the value' });
    setWrite({ route: ['contacts'], rows: changed, options: { only_existing: 'true' } });
  });

  if (write && attribute) {
    return (
      <ConfirmWrite
        title={`Change ${formatCount(write.rows.length, 'contact')}?`}
        write={write}
        onClose={() => setWrite(undefined)}
        onDone={onClose}
      >
        {isList ? (
          <p>
            <Plain>{`“${typed.trim()}” is ${listChanges[listChange].done} their ${names.attribute(attribute.name)}.`}</Plain> The other
            values stay.
          </p>
        ) : (
          <p>
            <Plain>{`${names.attribute(attribute.name)} becomes: ${wordsOf(typed, attribute.type)}.`}</Plain> The values that they have now
            are lost. This cannot be undone.
          </p>
        )}
        {isList && listChange === 'add' && attribute !== firstTags && <OtherCapitals attribute={attribute.name} values={[typed.trim()]} />}
      </ConfirmWrite>
    );
  }
  const members = count.data ?? 0;
  const isReady = attribute && (isList ? typed.trim() !== '' : !faultOf(typed, attribute.type)) && members > 0 && members <= most;
  const choose = (name: string) => {
    setChosen(name);
    setTyped('');
  };
  return (
    <FormDialog
      title={isTagging ? 'Tag all members' : 'Edit all members'}
      submitLabel="Review"
      isDisabled={!isReady}
      action={review}
      onClose={onClose}
    >
      <Loaded remote={count}>
        {() =>
          members > most ? (
            <Notice tone="warning">
              At most {formatNumber(most)} contacts are edited at once. Narrow the conditions, or load a file under Data.
            </Notice>
          ) : (
            <p>Give an attribute one value for {formatCount(members, 'contact')}, for example to tag them.</p>
          )
        }
      </Loaded>
      <Select
        label="Attribute"
        options={attributes.map(({ name }) => ({ id: name, label: names.attribute(name) }))}
        value={chosen ?? null}
        onChange={choose}
      />
      {isList && (
        <>
          <Select<ListChange>
            label="Change"
            options={(['add', 'remove'] as const).map((id) => ({ id, label: listChanges[id].label }))}
            value={listChange}
            onChange={setListChange}
          />
          <TextField label="Value" value={typed} onChange={setTyped} />
        </>
      )}
      {attribute && !isList && <ValueField attribute={attribute} value={typed} onChange={setTyped} />}
    </FormDialog>
  );
}
