// What a change of a trigger meets, shown before it is saved.
import { useSchema, useZone, type Answer } from '../../api';
import { ChangeDialog } from '../../mail/ChangeDialog';
import { guardSentences } from '../../mail/guards';
import { triggerIs, useTriggers, type Definition } from '../../mail/triggers';
import { Figures, Loaded, Notice, Plain, formatCount, formatNumber, sentence, useNames } from '../../ui';
import { whereOf } from './conditions';
import { alteration, type Draft } from './draft';
import { recordDeclarations } from './record';
import { splitField } from './split';
import { stepText } from './steps';
import { Summary } from './Summary';
import { recording, useDryRun } from './trial';

interface ChangeProps {
  stored: Definition;
  before: Draft;
  after: Draft;
  onSaved: () => void;
  onClose: () => void;
}

export function ReviewChange({ stored, before, after, onSaved, onClose }: ChangeProps) {
  const recorded = ({ options, steps }: Draft) => [options.record, options.record_holdout, steps.length].join();
  const declarations = recordDeclarations(recorded(after) === recorded(before) ? {} : after.options, useSchema().data);
  const trial = useDryRun(alteration(before, declarations.length > 0 ? recording(after, before.options) : after, { dryRun: true }));
  const triggers = useTriggers();
  const now = triggers.data?.find(({ definition }) => definition.name === stored.name)?.definition;
  const isStale = now !== undefined && now.version !== stored.version;
  const write = alteration(before, after, { version: stored.version });
  if (!write) return null;
  const change = { ...write, declarations, settle: triggerIs(stored.name, ({ definition }) => definition.version !== stored.version) };
  const released = trial.data?.effects?.release?.released ?? 0;
  return (
    <ChangeDialog
      title={<Plain>{`Change ${stored.name}?`}</Plain>}
      submitLabel={released > 0 ? `Save and release ${formatNumber(released)}` : 'Save'}
      isDisabled={trial.pending || trial.error !== undefined || !now || isStale}
      change={change}
      onDone={onSaved}
      onClose={onClose}
    >
      {isStale ? (
        <>
          <Notice tone="warning">
            Somebody has changed this trigger since you opened it, so yours cannot be saved. Reload the page and make your change again. It
            is now:
          </Notice>
          <Summary {...now} />
        </>
      ) : (
        <>
          <Differences before={before} after={after} />
          <Loaded remote={trial}>{(answer) => <Release answer={answer} />}</Loaded>
        </>
      )}
    </ChangeDialog>
  );
}

function Differences({ before, after }: { before: Draft; after: Draft }) {
  const [names, zone] = [useNames(), useZone()];
  const [old, next] = [guardSentences(before.options, names, zone), guardSentences(after.options, names, zone)];
  const differs = (part: (draft: Draft) => unknown) => JSON.stringify(part(before)) !== JSON.stringify(part(after));
  const lines = [
    differs(({ on }) => on) && 'It fires at another moment',
    differs(({ on, conditions }) => whereOf(on, conditions)) && 'Its conditions change, also for what waits',
    ...old.filter((words) => !next.includes(words)).map((words) => `No longer: ${words}`),
    ...next.filter((words) => !old.includes(words)).map((words) => `New: ${words}`),
    differs((draft) => draft.steps.map((step) => stepText(step, draft))) && 'Its later steps change',
    differs(({ url }) => url.trim()) && 'It sends to another address',
    differs(({ fields }) => fields) && 'It sends other data',
    differs(({ split, on }) => split && splitField(split, on)) && (after.split ? 'It splits into versions anew' : 'It sends one version'),
    differs(({ headers }) => headers) && 'Its headers change',
    differs(({ options: { retry, batch, method, path, body } }) => [retry, batch, method, path, body]) && 'Its requests change',
  ].filter((line) => line !== false);
  return (
    <ul className="trigger-changes" aria-label="Changes">
      {lines.map((line) => (
        <li key={line}>
          <Plain>{line}</Plain>
        </li>
      ))}
    </ul>
  );
}

function Release({ answer: { effects } }: { answer: Answer }) {
  const release = effects?.release;
  return (
    <>
      {release && release.released + release.held_back + release.waiting > 0 ? (
        <Figures
          figures={[
            { label: 'Released now', value: formatNumber(release.released) },
            { label: 'Never sent', value: formatNumber(release.held_back) },
            { label: 'Keep waiting', value: formatNumber(release.waiting) },
          ]}
        />
      ) : (
        <p className="muted">No message is waiting, so the change releases none.</p>
      )}
      {release && release.released > 0 && (
        <Notice tone="warning">
          {formatCount(release.released, 'waiting message')} will go out when you save, unless the trigger is paused or its conditions do
          not hold.
        </Notice>
      )}
      {release && release.unread > 0 && (
        <Notice>Up to {formatNumber(release.unread)} more wait, and the change applies to them too.</Notice>
      )}
      {release?.notes?.map((remark) => (
        <Notice key={remark}>{sentence(remark)}</Notice>
      ))}
    </>
  );
}
