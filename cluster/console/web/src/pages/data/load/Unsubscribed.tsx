import { useRemote } from '../../../api';
import { Button, Loaded, Notice, Plain, useNames } from '../../../ui';
import { unsubscribing, useConsent } from '../../campaigns/consent';
import { useAssignment } from '../../campaigns/roles';
import { useSparing, useSparingOfSource } from '../../triggers/sparing';
import { asUnsubscribed, seemsOfUnsubscribed } from './guess';
import type { Planned } from './PlanForm';
import { Preview, type PreviewProps } from './Preview';
import { hasSharers, unsubscribeSharers, withShared } from './sharers';
import { trial } from './statement';

/** Says what a suppression list does, or asks whether the file is one. */
export function Unsubscribed({ plan, onChange, sample, schema }: Planned) {
  const names = useNames();
  if (plan.unsubscribes) {
    const values = unsubscribing(schema).map(({ name, value }) => `${value ? 'yes' : 'no'} under “${names.attribute(name)}”`);
    return (
      <p className="muted">
        Each gets <Plain>{values.join(' and ')}</Plain>. Unknown addresses are kept too, so that they get no mail if they come again. Other
        columns are not loaded.
      </p>
    );
  }
  if (!seemsOfUnsubscribed(sample)) return null;
  return (
    <Notice tone="warning">
      <div>By its name, this is a list of people who want no mail. Loaded as it is, it may not stop mail to all of them.</div>
      <Button onPress={() => onChange(asUnsubscribed(plan))}>Unsubscribe them all</Button>
    </Notice>
  );
}

/** The preview of a suppression list. Stored triggers learn to ask for its mark in the same step. */
export function UnsubscribedPreview(props: PreviewProps) {
  const mark = unsubscribing(props.schema)[0]?.name ?? '';
  const isNew = !props.schema.attributes.some(({ name }) => name === mark);
  const words = `are marked “${useNames().attribute(mark)}”`;
  const consent = useConsent(useAssignment().data);
  const [ofNew, ofStored] = [useSparingOfSource(isNew ? words : undefined), useSparing(isNew ? undefined : consent.data)];
  const Outlook = !props.previewed.error && hasSharers(props.previewed.result) ? WithSharers : Preview;
  return <Outlook {...props} sparing={isNew ? ofNew : { ...ofStored, pending: ofStored.pending || consent.pending }} />;
}

function WithSharers(props: PreviewProps) {
  const { previewed, file, schema, statementOf } = props;
  const tried = useRemote(statementOf(trial), async (client, signal) => ({
    shared: await unsubscribeSharers({ client, file, plan: previewed.plan, schema, signal }, trial),
  }));
  return (
    <Loaded remote={tried}>
      {({ shared }) => <Preview {...props} shared={shared} previewed={{ ...previewed, result: withShared(previewed.result, shared) }} />}
    </Loaded>
  );
}
