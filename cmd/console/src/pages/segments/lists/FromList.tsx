import { useState } from 'react';
import { RequestError, inSteps, quoteName, useAccess, useAction, useClient, useRefresh } from '../../../api';
import { Button, Card, Empty, ErrorNote, Notice, Page, formatCount, href, navigate, segmentLink } from '../../../ui';
import { DetailFields, detailOptions, noDetails, useNameCheck } from '../Details';
import { isSavedBy } from '../saved';
import { usePeople } from './People';
import '../segments.css';

/** Makes a fixed list of the contacts that a file or a pasted text names. It creates and changes no contact. */
export function FromList() {
  const mayUpload = useAccess().can('define', 'read');
  return (
    <Page title="From a file or list" parent={{ label: 'Segments', href: href(['segments']) }}>
      <Notice>
        <div>
          Are these people who want no mail? A segment stops none:{' '}
          <a href={href(['data', 'load'], { rows: 'unsubscribed' })}>load a suppression list</a> instead.
        </div>
      </Notice>
      {mayUpload ? <ListForm /> : <Empty title="Your roles do not allow this">It needs the roles define and read.</Empty>}
    </Page>
  );
}

/** It starts with `file`, if that is given. */
export function ListForm({ file }: { file?: File }) {
  const client = useClient();
  const refresh = useRefresh();
  const { fields, matched } = usePeople(file);
  const [details, setDetails] = useState(noDetails);
  const name = details.name.trim();
  const check = useNameCheck(name);
  const ids = matched?.ids ?? [];
  const user = useAccess().name;
  // The list that an earlier try has stored, or may have if its answer was lost. The next try goes on from there.
  const [sent, setSent] = useState<string>();
  const list = JSON.stringify([name, ids]);
  const store = async () => {
    if (sent === list && (await isSavedBy(client, user, name))) return;
    try {
      setSent(list);
      await client.post(`${client.basePath('segments', name)}?ids=exact`, ids);
    } catch (error) {
      if (error instanceof RequestError && error.code === 'EXISTS') setSent(undefined);
      throw error;
    }
  };
  const create = useAction(async () => {
    const options = detailOptions(details, noDetails).join(', ');
    const describe = () => client.query(`ALTER SEGMENT ${quoteName(name)} WITH (${options})`);
    await inSteps([
      { run: store, done: 'the list is saved without its description and labels' },
      ...(options ? [{ run: describe, done: 'it is described' }] : []),
    ]);
    refresh();
    navigate(segmentLink(name), { replace: true });
  });
  return (
    <div className="with-side">
      <Card title="Who is on the list">{fields}</Card>
      <Card title="The segment">
        <DetailFields value={details} check={check} onChange={setDetails} />
        {create.error && <ErrorNote error={create.error} />}
        <Button variant="primary" isDisabled={!check.isFree || ids.length === 0} isPending={create.pending} onPress={() => create.run()}>
          {ids.length > 0 ? `Save with ${formatCount(ids.length, 'contact')}` : 'Save'}
        </Button>
        <p className="muted small">It is a fixed list, to which you can add later. No contact is created or changed.</p>
      </Card>
    </div>
  );
}
