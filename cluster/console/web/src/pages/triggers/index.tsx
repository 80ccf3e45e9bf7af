import { useAccess } from '../../api';
import { Loaded, Notice, Page, href, useRoute } from '../../ui';
import { useActivity } from './activity';
import { Duplicate, EditTrigger, NewTrigger, NextStep } from './Editor';
import { Flow } from './Flow';
import { List } from './List';
import { everyMs } from './Messages';
import { flowsOf, stepOf } from './series';
import { Trigger } from './Trigger';
import './triggers.css';

export default function TriggersPage() {
  const [place, name = '', action] = useRoute().path;
  const mayChange = useAccess().can('define', 'export');
  if (place === 'new' && mayChange) return <NewTrigger />;
  if (place !== 'saved' && place !== 'flow') return <List />;
  // Each place asks anew, so that a form never begins with an older definition.
  return <One key={`${place} ${action} ${name}`} name={name} isFlow={place === 'flow'} action={mayChange ? action : undefined} />;
}

function One({ name, isFlow, action }: { name: string; isFlow: boolean; action: string | undefined }) {
  const isEdited = action === 'edit' || action === 'copy' || action === 'duplicate';
  const triggers = useActivity(isEdited ? undefined : everyMs);
  const flow = flowsOf(triggers.data ?? []).find((one) => one.name === stepOf(name).series);
  if (flow && isFlow) return <Flow flow={flow} />;
  const trigger = flow?.steps.find(({ definition }) => definition.name === name);
  if (flow && trigger) {
    const steps = flow.steps.map(({ definition }) => definition);
    if (action === 'copy') return <NextStep last={steps.at(-1) ?? trigger.definition} />;
    if (action === 'duplicate') return <Duplicate original={trigger.definition} />;
    return isEdited ? <EditTrigger definition={trigger.definition} /> : <Trigger trigger={trigger} steps={steps} />;
  }
  return (
    <Page title={name} parent={{ label: 'Triggers', href: href(['triggers']) }}>
      <Loaded remote={triggers}>{() => <Notice>There is no trigger of this name that your roles let you see.</Notice>}</Loaded>
    </Page>
  );
}
