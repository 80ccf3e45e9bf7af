// What a change of a trigger meets, shown before it is saved.
import { RequestError, useAction, useClient, useRefresh, useSchema, useZone, type Answer } from '../../api';
import { CodeOnly, Figures, FormDialog, Loaded, Notice, Plain, Statement, formatCount, formatNumber } from '../../ui';
import { navigate, sentence, useNames } from '../../ui';
import { Warnings } from '../../ui/Warnings';
import { whereOf } from './conditions';
import { alteration, recordDeclaration, type Draft } from './draft';
import { guardSentences } from './guards';
import { splitField } from './split';
import { storedTriggers, triggerLink, useTriggers, type Definition } from './stored';
import { Summary } from './Summary';
import { recording, useDryRun } from './trial';

interface ChangeProps {
  stored: Definition;
  before: Draft;
  after: Draft;
  onClose: () => void;
}

export function ReviewChange({ stored, before, after, onClose }: ChangeProps) {
  const [client, refresh] = [useClient(), useRefresh()];
  const write = alteration(before, after);
  const declaration = recordDeclaration(after.options.record === before.options.record ? {} : after.options, useSchema().data);
  const trial = useDryRun(alteration(before, declaration ? recording(after, before.options.record) : after, { dryRun: true }));
  const triggers = useTriggers();
  const now = triggers.data?.find(({ definition }) => definition.name === stored.name)?.definition;
  const isStale = now !== undefined && JSON.stringify(now) !== JSON.stringify(stored);
  const action = useAction(async () => {
    // The review may have been open for long.
    const fresh = storedTriggers(await client.query('SHOW TRIGGERS')).find(({ definition }) => definition.name === stored.name);
    if (JSON.stringify(fresh?.definition) !== JSON.stringify(stored)) {
      triggers.reload();
      throw new RequestError({ code: 'CONFLICT', message: 'nothing was saved, because the trigger was changed or deleted meanwhile' });
    }
    if (declaration) await client.query(declaration);
    if (write) await client.query(write.statement, { params: write.params });
    refresh();
    navigate(triggerLink(stored.name), { replace: true });
  });
  const released = releaseOf(trial.data?.message ?? '')?.released ?? 0;
  return (
    <FormDialog
      title={<Plain>{`Change ${stored.name}?`}</Plain>}
      submitLabel={released > 0 ? `Save and release ${formatNumber(released)}` : 'Save'}
      isDisabled={trial.pending || trial.error !== undefined || !now || isStale}
      action={action}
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
          <CodeOnly>{write && <Statement text={declaration ? `${declaration};\n${write.statement}` : write.statement} />}</CodeOnly>
        </>
      )}
    </FormDialog>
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

const releasePart = /^of [\d,]+ waiting transitions? that would release (\d+), hold back (\d+) and leave (\d+) waiting/;

/** The parts of a dry run's answer, but for the first, which has the trigger's name. */
const partsOf = (message: string) => message.slice(message.lastIndexOf(' would be changed')).split('; ').slice(1);

function releaseOf(message: string) {
  const found = partsOf(message).flatMap((part) => releasePart.exec(part)?.slice(1) ?? []);
  const [released = 0, heldBack = 0, waiting = 0] = found.map(Number);
  return released + heldBack + waiting > 0 ? { released, heldBack, waiting } : undefined;
}

function Release({ answer: { message = '', warnings } }: { answer: Answer }) {
  const release = releaseOf(message);
  const remarks = partsOf(message)
    .filter((part) => !releasePart.test(part) && !/no longer (have|send)/.test(part))
    .map((part) =>
      part
        .replace('once and every know no mail', 'its limit for each contact knows no message')
        .replace('as the earlier AFTER had it', 'as they were')
        .replace('are unread, and the new guards judge those too', 'wait, and the change applies to them too'),
    );
  return (
    <>
      {release ? (
        <Figures
          figures={[
            { label: 'Released now', value: formatNumber(release.released) },
            { label: 'Never sent', value: formatNumber(release.heldBack) },
            { label: 'Keep waiting', value: formatNumber(release.waiting) },
          ]}
        />
      ) : (
        <p className="muted">No message is waiting, so the change releases none.</p>
      )}
      {release && release.released > 0 && (
        <Notice tone="warning">
          {formatCount(release.released, 'waiting message')} will go out when you save
          {message.includes('since the condition') && ', as far as the conditions hold'}
          {message.includes('; it stays paused') && ' and resume'}.
        </Notice>
      )}
      {remarks.map((remark) => (
        <Notice key={remark}>{sentence(remark)}</Notice>
      ))}
      <Warnings warnings={warnings} />
    </>
  );
}
