// A trigger while it is edited, and the statement that saves it.
import { quoteName, quoteText, type Params } from '../../api';
import { write } from '../../builder/model/write';
import { millisecondsOf, problemsOfGuards, titles } from '../../mail/guards';
import { assignments, changed, clause, removed, type Options } from '../../mail/options';
import { areFinished } from '../../mail/rows';
import type { OnEvent, OnSegment } from '../../mail/triggers';
import { isFinished, noConditions, whereOf, type Conditions } from './conditions';
import { splitField, type SplitDraft } from './split';
import { stepText, type StepDraft } from './steps';

export interface Header {
  name: string;
  /** Empty for a stored header whose value stays. */
  value: string;
  isStored: boolean;
}

export interface Draft {
  name: string;
  on: OnSegment | OnEvent;
  /** They take the place of an event's `where`. */
  conditions: Conditions;
  /** Empty if it keeps its stored address, or uses that of its channel. */
  url: string;
  /** The stored trigger whose address, headers and secret a new one gets, in the place of its own. */
  sameReceiverAs?: string;
  /** Without the one that a split makes. */
  fields: string[];
  split?: SplitDraft;
  headers: Header[];
  options: Options;
  steps: StepDraft[];
  /** The user has said that it needs no consent, or it is stored so. */
  isUnchecked: boolean;
}

/** Secrets are parameters, so the text can be shown. */
export interface Write {
  statement: string;
  params: Params;
}

export const onEvent = (event: string): OnEvent => ({ kind: 'event', event, alias: '', due: '', where: '' });

export function newDraft(on: Draft['on'], fields: string[]): Draft {
  return { name: '', on, conditions: noConditions(), url: '', fields, headers: [], options: {}, steps: [], isUnchecked: false };
}

/** The address and the headers as the statement has them. */
function receiverOf({ url, headers, sameReceiverAs }: Draft): Pick<Draft, 'url' | 'headers'> {
  return sameReceiverAs === undefined ? { url: url.trim(), headers } : { url: `trigger:${sameReceiverAs}`, headers: [] };
}

/** Says what keeps a draft from being saved. */
export function problemsOf(draft: Draft, needsUrl: boolean): string[] {
  const { on, conditions, split, options } = draft;
  const { url, headers } = receiverOf(draft);
  const headerNames = new Set(headers.map(({ name }) => name.trim().toLowerCase()));
  const problems = [
    draft.name.trim() === '' && 'Give the trigger a name.',
    on.kind === 'segment' && on.segment === '' && 'Choose the segment.',
    on.kind === 'event' && on.event === '' && 'Choose the event.',
    on.kind === 'event' && /^(ms|[smhd])$/.test(on.due) && 'Say how long after the event it is due.',
    !(isFinished(conditions) && draft.steps.every(({ rows }) => areFinished(rows))) && 'Finish or remove the unfinished condition.',
    split !== undefined &&
      'rows' in split &&
      (!splitField(split, on) || write(split.rows).unfinished.size > 0) &&
      'Finish the condition for version A, or send one version.',
    split !== undefined &&
      options.body?.includes('{version') === false &&
      'Put {version} into your own body, or the receiver cannot tell the versions apart.',
    !draft.options.record &&
      draft.steps.some(({ skippedBy }) => skippedBy?.length) &&
      `A step asks for a reaction to the message before, so switch on “${titles.record}”.`,
    !draft.steps.every(({ after }) => millisecondsOf(after) > 0) && 'Say how long each step waits.',
    (needsUrl || url !== '') &&
      draft.sameReceiverAs === undefined &&
      !/^(https?|kafka):\/\/\S/.test(url) &&
      'Give the address of the receiver, beginning with https://.',
    headers.some(({ name, value, isStored }) => !isStored && (!name.trim() || !value.trim())) && 'Give each header a name and a value.',
    headerNames.size < headers.length && 'Two headers have the same name. Remove one.',
  ];
  return [...problems.filter((problem) => problem !== false), ...problemsOfGuards(draft.options, on)];
}

function sourceOf({ on, conditions }: Draft): string {
  if (on.kind === 'segment') return `ON SEGMENT ${quoteName(on.segment)}${on.direction === 'both' ? '' : ` ${on.direction.toUpperCase()}`}`;
  const where = whereOf(on, conditions);
  return `ON EVENT ${quoteName(on.event)}${on.alias && ` AS ${on.alias}`}${on.due && ` AFTER ${on.due}`}${where && ` WHERE ${where}`}`;
}

const stepsOf = (draft: Draft) => draft.steps.map((step) => stepText(step, draft));

export function fieldsOf({ fields, on, split }: Draft): string[] {
  const version = split && splitField(split, on);
  return version ? [...fields, version] : fields;
}

/** The parts of a statement that have secrets, and their values. */
function secretsOf(draft: Draft) {
  const { url, headers: all } = receiverOf(draft);
  const given = all.filter(({ value }) => value.trim() !== '');
  const headers = given.map(({ name }, i) => `${quoteText(name.trim())} = $header${i + 1}`);
  return {
    receiver: url ? [`${url.startsWith('kafka:') ? 'PRODUCE' : 'POST'} $url`] : [],
    headers: clause('headers =', headers),
    params: { ...(url && { url }), ...Object.fromEntries(given.map(({ value }, i) => [`header${i + 1}`, value.trim()])) },
  };
}

export function creation(draft: Draft, { dryRun = false, paused = false, secret = '' } = {}): Write {
  const { receiver, headers, params } = secretsOf(draft);
  const manner = [secret && 'secret = $secret', paused && 'paused = TRUE', dryRun && 'dry_run'].flatMap((option) => option || []);
  const options = [...clause('fields =', fieldsOf(draft)), ...headers, ...assignments(draft.options), ...manner];
  const lines = [
    `CREATE TRIGGER ${quoteName(draft.name.trim())} ${sourceOf(draft)}`,
    ...receiver,
    ...clause('WITH', options),
    ...stepsOf(draft),
  ];
  return { statement: lines.join('\n'), params: { ...params, ...(secret && { secret }) } };
}

/** Names only what differs. So whatever the editor has no control for stays, and so do the secrets. Undefined if nothing differs. */
export function alteration(before: Draft, after: Draft, { dryRun = false, version = '' } = {}): Write | undefined {
  const { receiver, headers, params } = secretsOf(after);
  const optionsOf = (draft: Draft): Options => ({
    ...draft.options,
    ...(fieldsOf(draft).length > 0 && { fields: `(${fieldsOf(draft).join(', ')})` }),
  });
  const [old, next] = [optionsOf(before), optionsOf(after)];
  const removedHeaders = before.headers
    .filter((header) => !after.headers.some(({ name, isStored }) => isStored && name === header.name))
    .map(({ name }) => quoteText(name));
  const hasOtherSteps = stepsOf(before).join() !== stepsOf(after).join();
  const removedSteps = hasOtherSteps && after.steps.length === 0 ? ['steps'] : [];
  const changes = [
    ...(sourceOf(before) === sourceOf(after) ? [] : [sourceOf(after)]),
    ...receiver,
    ...clause('UNSET', [...removed(old, next), ...removedSteps, ...clause('headers =', removedHeaders)]),
    ...clause('SET', [...changed(old, next), ...(version ? [`if_version = ${quoteText(version)}`] : [])]),
    ...clause('ADD', headers),
    ...(hasOtherSteps ? stepsOf(after) : []),
  ];
  if (changes.length === 0) return undefined;
  return { statement: [`ALTER TRIGGER ${quoteName(before.name)}`, ...changes, ...(dryRun ? ['WITH (dry_run)'] : [])].join('\n'), params };
}
