import { Upload } from 'lucide-react';
import { useState } from 'react';
import { useAccess } from '../../api';
import { Button, Empty, LinkButton, Notice, Page, href, navigate, useRoute } from '../../ui';
import { Browser, noSearch, type Search as Searched } from './Browser';
import { EditContact } from './Edit';
import { Unsuppress } from './Erase';
import { Duplicates } from './Merge';

/** `message` tells of what was just done. */
export function Search({ message }: { message?: string }) {
  const { params } = useRoute();
  const access = useAccess();
  const [opened, setOpened] = useState<'add' | 'unsuppress' | 'duplicates'>();
  const close = () => setOpened(undefined);
  const search = { text: params.get('q') ?? '', place: params.get('in') ?? noSearch.place };
  const onSearch = ({ text, place }: Searched) => navigate(href(['contacts'], { q: text, in: place }), { replace: true });
  const actions = (
    <>
      {access.can('erase') && (
        <Button variant="quiet" onPress={() => setOpened('unsuppress')}>
          Lift a block
        </Button>
      )}
      {access.can('ingest', 'erase') && (
        <Button variant="quiet" onPress={() => setOpened('duplicates')}>
          Find duplicates
        </Button>
      )}
      {access.can('ingest') && (
        <LinkButton variant="quiet" href={href(['data', 'load'], { rows: 'unsubscribed' })}>
          Suppress a list
        </LinkButton>
      )}
      {access.can('ingest') && (
        <LinkButton href={href(['data', 'load'])}>
          <Upload /> Load a file
        </LinkButton>
      )}
      {access.can('ingest') && (
        <Button variant="primary" onPress={() => setOpened('add')}>
          Add a contact
        </Button>
      )}
    </>
  );
  const empty = (
    <Empty title="There are no contacts yet">
      <a href={href(['data', 'load'])}>Load a file</a>
    </Empty>
  );
  return (
    <Page title="Contacts" actions={actions}>
      {message && <Notice tone="good">{message}</Notice>}
      <Browser label="Contacts" search={search} onSearch={onSearch} empty={empty} />
      {opened === 'add' && <EditContact onClose={close} onSaved={(id) => navigate(href(['contacts', id]))} />}
      {opened === 'duplicates' && <Duplicates onClose={close} />}
      {opened === 'unsuppress' && <Unsuppress onClose={close} />}
    </Page>
  );
}
