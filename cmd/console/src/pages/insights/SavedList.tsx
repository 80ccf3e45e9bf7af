import { useState, type ReactNode } from 'react';
import { useAction, useRefresh } from '../../api';
import { Button, Card, Empty, FormDialog, Loaded, Plain, Table, visible, type Option, type TableColumn } from '../../ui';
import { Pinned } from './Pinned';
import { placeLabels, useShelf, type Saved } from './saved';
import { savedLink } from './SaveInsight';

interface Props {
  kinds: readonly Option[];
  /** Returns the insight of a kind. */
  insightOf: (kind: string) => ReactNode;
}

/** The saved insights as a dashboard, and under it their list. */
export function SavedList({ kinds, insightOf }: Props) {
  const shelf = useShelf();
  const refresh = useRefresh();
  const [doomed, setDoomed] = useState<Saved>();
  const removal = useAction(async () => {
    if (doomed) await shelf.remove(doomed);
    setDoomed(undefined);
    refresh();
  });
  const columns: TableColumn<Saved>[] = [
    {
      title: 'Name',
      cell: (saved) => (
        <a href={savedLink(saved)}>
          <Plain>{saved.name}</Plain>
        </a>
      ),
    },
    { title: 'Kind', cell: ({ kind }) => kinds.find(({ id }) => id === kind)?.label },
    { title: 'Kept', cell: ({ place }) => placeLabels[place] },
    {
      title: 'Actions',
      hideTitle: true,
      numeric: true,
      cell: (saved) =>
        (saved.place === 'browser' || shelf.mayShare) && (
          <Button variant="quiet" aria-label={`Delete ${visible(saved.name)}`} onPress={() => setDoomed(saved)}>
            Delete
          </Button>
        ),
    },
  ];
  const pinned = shelf.all.data?.map((saved) => (
    <Pinned key={JSON.stringify(saved)} saved={saved}>
      {insightOf(saved.kind)}
    </Pinned>
  ));
  return (
    <>
      {pinned && pinned.length > 0 && <div className="pinboard">{pinned}</div>}{' '}
      <Card>
        <Loaded remote={shelf.all}>
          {(all) =>
            all.length > 0 ? (
              <Table label="Saved insights" columns={columns} rows={all} />
            ) : (
              <Empty title="No insight is saved yet">
                Make one in another tab, and press Save above its chart. It is then drawn here, with the newest numbers.
              </Empty>
            )
          }
        </Loaded>
        {!shelf.maySeeShared && <p className="muted small">To see what colleagues have shared, you need the roles read and personal.</p>}
        {doomed && (
          <FormDialog title="Delete this insight?" submitLabel="Delete" danger action={removal} onClose={() => setDoomed(undefined)}>
            <p>
              “<Plain>{doomed.name}</Plain>” is deleted {doomed.place === 'shared' ? 'for all colleagues' : 'from this browser'}. Contacts
              and events stay as they are.
            </p>
          </FormDialog>
        )}
      </Card>
    </>
  );
}
