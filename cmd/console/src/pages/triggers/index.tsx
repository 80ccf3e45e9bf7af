import { useAccess } from '../../api';
import '../../mail/mail.css';
import { useTriggers } from '../../mail/triggers';
import { Loaded, Notice, Page, href, useRoute } from '../../ui';
import { Duplicate, EditTrigger, NewTrigger } from './Editor';
import { List } from './List';
import { everyMs } from './Messages';
import { Trigger } from './Trigger';

export default function TriggersPage() {
  const [place, name = '', action] = useRoute().path;
  const mayChange = useAccess().can('define', 'export');
  if (place === 'new' && mayChange) return <NewTrigger />;
  if (place !== 'saved') return <List />;
  // Each action asks anew, so that a form never begins with an older definition.
  return <One key={`${action} ${name}`} name={name} action={mayChange ? action : undefined} />;
}

function One({ name, action }: { name: string; action: string | undefined }) {
  const triggers = useTriggers({ everyMs: action ? 0 : everyMs });
  const trigger = triggers.data?.find(({ definition }) => definition.name === name);
  if (trigger && action === 'duplicate') return <Duplicate original={trigger.definition} />;
  if (trigger && action === 'edit') return <EditTrigger definition={trigger.definition} />;
  if (trigger) return <Trigger trigger={trigger} all={triggers} />;
  return (
    <Page title={name} parent={{ label: 'Triggers', href: href(['triggers']) }}>
      <Loaded remote={triggers}>{() => <Notice>There is no trigger of this name that your roles let you see.</Notice>}</Loaded>
    </Page>
  );
}
