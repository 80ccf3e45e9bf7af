// A trigger while it is edited, and the statement that saves it.
import { quoteName, quoteText, type Params, type Schema } from '../../api';
import { isPercentage, write } from '../../builder/model/write';
import { propertiesOf } from '../campaigns/roles';
import { isFinished, noConditions, whereOf, type Conditions } from './conditions';
import { problemsOfGuards } from './guards';
import { splitField, type SplitDraft } from './split';
import type { Definition, OnEvent, OnSegment, Options } from './stored';
import { unquote } from './text';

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
  /** Empty for a stored trigger whose address stays. */
  url: string;
  /** The stored trigger whose address, headers and secret a new one gets, in the place of its own. */
  sameReceiverAs?: string;
  /** Without the one that a split makes. */
  fields: string[];
  split?: SplitDraft;
  headers: Header[];
  options: Options;
}

/** Secrets are parameters, so the text can be shown. */
export interface Write {
  statement: string;
  params: Params;
}

export const onEvent = (event: string): OnEvent => ({ kind: 'event', event, alias: '', due: '', where: '' });

export function newDraft(on: Draft['on'], fields: string[]): Draft {
  return { name: '', on, conditions: noConditions(), url: '', fields, headers: [], options: {} };
}

export function draftOf({ name, on, fields, headers, options }: Definition, conditions: Conditions): Draft {
  return { name, on, conditions, url: '', fields, options, headers: headers.map((name) => ({ name, value: '', isStored: true })) };
}

/** The statement that gives the base the event type as which messages are recorded, with a place for the trigger's name, if it lacks that. */
export function recordDeclaration({ record }: Options, schema: Schema | undefined): string | undefined {
  if (!record || !schema) return undefined;
  if (!schema.event_types?.some(({ name }) => name === unquote(record))) return `CREATE EVENT IF NOT EXISTS ${record} (trigger TEXT)`;
  return propertiesOf(schema, unquote(record)).some(({ name }) => name === 'trigger')
    ? undefined
    : `ALTER EVENT ${record} ADD (trigger TEXT)`;
}

const mostHeldPercent = 90;

export const problemOfHoldOut = (percent: string): string | false =>
  !(isPercentage(percent) && Number(percent) <= mostHeldPercent) && `The hold-out is a percentage from 0 to ${mostHeldPercent}.`;

/** The address and the headers as the statement has them. */
function receiverOf({ url, headers, sameReceiverAs }: Draft): Pick<Draft, 'url' | 'headers'> {
  return sameReceiverAs === undefined ? { url: url.trim(), headers } : { url: `trigger:${sameReceiverAs}`, headers: [] };
}

/** Says what keeps a draft from being saved. */
export function problemsOf(draft: Draft, isNew: boolean): string[] {
  const { on, conditions, split, options } = draft;
  const { url, headers } = receiverOf(draft);
  const headerNames = new Set(headers.map(({ name }) => name.trim().toLowerCase()));
  const problems = [
    draft.name.trim() === '' && 'Give the trigger a name.',
    on.kind === 'segment' && on.segment === '' && 'Choose the segment.',
    on.kind === 'event' && on.event === '' && 'Choose the event.',
    on.kind === 'event' && /^(ms|[smhd])$/.test(on.due) && 'Say how long after the event it is due.',
    !isFinished(conditions) && 'Finish or remove the unfinished condition.',
    split !== undefined &&
      'rows' in split &&
      (!splitField(split, on) || write(split.rows).unfinished.size > 0) &&
      'Finish the condition for version A, or send one version.',
    versionsOf(draft) !== undefined &&
      options.body?.includes('{version') === false &&
      'Put {version} into your own body, or the receiver cannot tell the versions apart.',
    conditions.holdOut !== undefined && problemOfHoldOut(conditions.holdOut.percent),
    (isNew || url !== '') &&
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

const versionsOf = ({ conditions: { orSms }, split }: Draft) => (orSms ? { rows: orSms.mail } : split);

export function fieldsOf(draft: Draft): string[] {
  const [{ fields, on }, split] = [draft, versionsOf(draft)];
  const version = split && splitField(split, on);
  return version ? [...fields, version] : fields;
}

const clause = (word: string, items: string[]) => (items.length > 0 ? [`${word} (${items.join(', ')})`] : []);
const assignments = (options: [string, string][]) => options.map(([name, value]) => `${name} = ${value}`);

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

export function creation(draft: Draft, { dryRun = false, replace = false } = {}): Write {
  const { receiver, headers, params } = secretsOf(draft);
  const options = [...clause('fields =', fieldsOf(draft)), ...headers, ...assignments(Object.entries(draft.options))];
  const all = clause('WITH', dryRun ? [...options, 'dry_run'] : options);
  const head = `CREATE ${replace ? 'OR REPLACE ' : ''}TRIGGER ${quoteName(draft.name.trim())} ${sourceOf(draft)}`;
  return { statement: [head, ...receiver, ...all].join('\n'), params };
}

/** Names only what differs. So whatever the editor has no control for stays, and so do the secrets. Undefined if nothing differs. */
export function alteration(before: Draft, after: Draft, { dryRun = false } = {}): Write | undefined {
  const { receiver, headers, params } = secretsOf(after);
  const optionsOf = (draft: Draft): Options => ({
    ...draft.options,
    ...(fieldsOf(draft).length > 0 && { fields: `(${fieldsOf(draft).join(', ')})` }),
  });
  const [old, next] = [optionsOf(before), optionsOf(after)];
  const removedHeaders = before.headers
    .filter((header) => !after.headers.some(({ name, isStored }) => isStored && name === header.name))
    .map(({ name }) => quoteText(name));
  const changes = [
    ...(sourceOf(before) === sourceOf(after) ? [] : [sourceOf(after)]),
    ...receiver,
    ...clause('UNSET', [...Object.keys(old).filter((name) => !(name in next)), ...clause('headers =', removedHeaders)]),
    ...clause('SET', assignments(Object.entries(next).filter(([name, value]) => value !== old[name]))),
    ...clause('ADD', headers),
  ];
  if (changes.length === 0) return undefined;
  return { statement: [`ALTER TRIGGER ${quoteName(before.name)}`, ...changes, ...(dryRun ? ['WITH (dry_run)'] : [])].join('\n'), params };
}
