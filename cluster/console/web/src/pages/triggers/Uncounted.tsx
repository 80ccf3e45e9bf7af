// The triggers whose messages a cap does not see, and the way to change that.
import { useState } from 'react';
import { quoteName, useAccess } from '../../api';
import { Button, Checkbox, CodeOnly, FormDialog, Loaded, Notice, Plain, Statement } from '../../ui';
import { channelOf, readQuota } from './guards';
import { useTriggers, type Definition, type Options } from './stored';
import { unquote } from './text';
import { useStatements } from './useStatements';

const namesOf = (triggers: Definition[]) => triggers.map(({ name }) => `“${name}”`).join(', ');

/** A trigger for entering and leaving cannot count mails, so it is taken for no mail. */
const isMail = ({ on }: Definition) => on.kind === 'event' || on.direction !== 'both';

/** `options` have the cap, and `name` is that of the stored trigger which is edited. */
export function Uncounted({ name, options }: { name: string | undefined; options: Options }) {
  const [triggers, mayChange] = [useTriggers(), useAccess().can('define', 'export')];
  const [isAsking, setAsking] = useState(false);
  const { of } = readQuota(options.cap ?? '');
  const channel = channelOf(options) ?? '';
  const content = (all: Definition[]) => {
    const others = all.filter((other) => other.name !== name && isMail(other));
    if (of) {
      const unrecorded = others.filter((other) => unquote(other.options.record ?? '') !== unquote(of));
      const words = `These triggers do not record that event, so they count only if your mail tool reports it: ${namesOf(unrecorded)}.`;
      return <p className="muted small">{unrecorded.length > 0 && <Plain>{words}</Plain>}</p>;
    }
    const uncounted = others.filter((other) => channelOf(other.options) === undefined);
    const elsewhere = others.filter((other) => ![undefined, channel].includes(channelOf(other.options)));
    return (
      <>
        {uncounted.length > 0 && (
          <Notice tone="warning">
            <Plain>{`The cap does not count the messages of ${namesOf(uncounted)}.`}</Plain>
            {mayChange && <Button onPress={() => setAsking(true)}>Count them too…</Button>}
          </Notice>
        )}
        <p className="muted small">
          {uncounted.length + elsewhere.length === 0 && others.length > 0 && 'All other triggers count towards it. '}
          {elsewhere.length > 0 && <Plain>{`On another channel, and so not counted: ${namesOf(elsewhere)}. `}</Plain>}
          Messages from before the channel's first cap are not known to it.
        </p>
        {isAsking && <Count {...{ uncounted, channel }} onChanged={triggers.reload} onClose={() => setAsking(false)} />}
      </>
    );
  };
  return <Loaded remote={triggers}>{(all) => content(all.map(({ definition }) => definition))}</Loaded>;
}

interface CountProps {
  uncounted: Definition[];
  channel: string;
  onChanged: () => void;
  onClose: () => void;
}

function Count({ uncounted, channel, onChanged, onClose }: CountProps) {
  const [declined, setDeclined] = useState<string[]>([]);
  const chosen = uncounted.filter(({ name }) => !declined.includes(name));
  const statements = chosen.map(({ name }) => `ALTER TRIGGER ${quoteName(name)} SET (channel = ${quoteName(channel)})`);
  const action = useStatements(statements, { onDone: onClose, onChanged });
  return (
    <FormDialog
      title="Count these towards caps?"
      submitLabel="Count them"
      isDisabled={chosen.length === 0}
      action={action}
      onClose={onClose}
    >
      <p>They go on sending as before. From now on their messages count, so triggers and campaigns with a cap may send less.</p>
      <div className="field" role="group" aria-label="Triggers to count">
        {uncounted.map(({ name }) => (
          <Checkbox
            key={name}
            isSelected={!declined.includes(name)}
            onChange={(isOn) => setDeclined(isOn ? declined.filter((other) => other !== name) : [...declined, name])}
          >
            <Plain>{name}</Plain>
          </Checkbox>
        ))}
      </div>
      <p className="muted small">Untick a trigger that sends no marketing, such as a receipt.</p>
      <CodeOnly>
        <Statement text={statements.join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}
