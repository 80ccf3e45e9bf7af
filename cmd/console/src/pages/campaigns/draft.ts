// A campaign while it is edited, and the statement that saves it.
import { RequestError, quoteName, quoteText, type Change, type Client } from '../../api';
import * as blank from '../../builder/model/blank';
import type { Group } from '../../builder/model/draft';
import { campaignIs, isUnderWay, loadCampaigns, type Campaign } from '../../mail/campaigns';
import { assignments, clause, withOptions, type Options } from '../../mail/options';
import { areFinished, conditionOf, rowsOf } from '../../mail/rows';
import { allOf, outline, requoted, terms } from '../../mail/text';
import { noTime, problemsOfTiming, withoutTiming } from './timing';
import { restOf, sharesOf } from './variants';

export const everybody = '*';

export interface Draft {
  name: string;
  /** What stands behind IN SEGMENT, `everybody`, or empty while it is not chosen. */
  segment: string;
  /** Further segments whose members get it, and segments whose members do not. */
  alsoTo: string[];
  notTo: string[];
  onlyIf: Group;
  /** The campaigns whose recipients are left out. */
  without: string[];
  /** The A/B test whose rest it goes to. */
  test?: string;
  options: Options;
}

const blankDraft = (): Draft => ({
  name: '',
  segment: '',
  alsoTo: [],
  notTo: [],
  onlyIf: blank.group(),
  without: [],
  options: { holdout: '10' },
});

async function draftOf(client: Client, { name, audience, options }: Campaign, signal: AbortSignal): Promise<Draft> {
  if (audience === '') throw new RequestError({ code: 'FORBIDDEN', message: 'this campaign depends on personal data' });
  const all = terms(audience).filter((term) => term !== 'TRUE');
  const membership = all.find((term) => /^IN SEGMENT \S+$/.test(outline(term)));
  const onlyIf = await rowsOf(client, allOf(all.filter((term) => term !== membership)), signal);
  return { ...blankDraft(), name, segment: membership ? requoted(membership.slice('IN SEGMENT '.length)) : everybody, onlyIf, options };
}

/** Opens the draft `name`. For a new one, the address may name a segment, a campaign to `copy`, and the `winner` that goes to its rest. */
export async function openDraft(
  client: Client,
  name: string | undefined,
  params: URLSearchParams,
  signal: AbortSignal,
): Promise<{ draft: Draft; stored?: Campaign }> {
  const [segment, winner] = [params.get('segment'), params.get('winner')];
  const original = (await loadCampaigns(client, signal)).find((one) => one.name === (name ?? params.get('copy')));
  if (!original) return { draft: { ...blankDraft(), name: name ?? '', segment: segment === null ? '' : quoteName(segment) } };
  const draft = await draftOf(client, original, signal);
  if (name !== undefined) return { draft, stored: original };
  if (winner === null)
    return { draft: { ...draft, name: `${draft.name} (copy)`, options: withOptions(draft.options, { at: draft.options.at && noTime }) } };
  const options = withOptions(withoutTiming(draft.options), { split: undefined, variant: quoteText(winner) });
  return { draft: { ...draft, name: `${draft.name} (rest)`, test: draft.name, options } };
}

const notPlanned = ({ name }: Campaign, ...tests: string[]) =>
  `DID NOT campaign_plan[${[`campaign = ${quoteText(name)}`, ...tests].join(' AND ')}]`;

/** Leaves out those who got a campaign, or are still to get it. One that was only listed for an export has no mails to go by. */
function withoutRecipients(campaign: Campaign): string {
  const { name, state, options, row } = campaign;
  const wasOnlyListed = state === 'done' && [row.sent, row.held_back, row.failed].every((count) => count === '0');
  if (isUnderWay(campaign) || wasOnlyListed) return notPlanned(campaign, 'NOT held');
  return `DID NOT ${options.record ?? 'sent'}[campaign = ${quoteText(name)}]`;
}

/** The hold-out of a test is not among its rest. Those whom a cancellation has kept from their mail are. */
const withoutTested = (test: Campaign): string[] =>
  test.state === 'cancelled' ? [withoutRecipients(test), notPlanned(test, 'held')] : [notPlanned(test)];

export function audienceOf({ segment, alsoTo, notTo, onlyIf, without, test }: Draft, campaigns: Campaign[]): string {
  const required = [
    segment === everybody ? '' : [segment, ...alsoTo].map((one) => `IN SEGMENT ${one}`).join(' OR '),
    ...notTo.map((one) => `NOT IN SEGMENT ${one}`),
    conditionOf(onlyIf),
    ...campaigns.filter(({ name }) => without.includes(name)).map(withoutRecipients),
    ...campaigns.filter(({ name }) => name === test).flatMap(withoutTested),
  ];
  return allOf(required.filter((term) => term !== '')) || 'TRUE';
}

export function problemsOf({ name, segment, onlyIf, options }: Draft): string[] {
  const problems = [
    name.trim() === '' && 'Give the campaign a name.',
    segment === '' && 'Choose the segment.',
    !areFinished(onlyIf) && 'Finish or remove the unfinished condition.',
    options.variant === '' && 'Add the segments that get a variant of their own.',
    options.holdout !== undefined &&
      !(Number(options.holdout) > 0 && Number(options.holdout) < 100) &&
      'Hold out more than 0 % and less than 100 %, or nobody.',
    !sharesOf(options).every(({ percent }) => Number(percent) > 0) && 'Give each variant a share.',
    restOf(options) < 0 && 'The shares of the variants are more than 100 % together.',
  ];
  return [...problems.filter((problem) => problem !== false), ...problemsOfTiming(options)];
}

export function saving(draft: Draft, stored: Campaign | undefined, campaigns: Campaign[]): Change {
  const name = draft.name.trim();
  const options = assignments(withOptions(draft.options, { if_version: stored?.version }));
  return {
    statement: [
      `CREATE ${stored ? 'OR REPLACE ' : ''}CAMPAIGN ${quoteName(name)} FOR ${audienceOf(draft, campaigns)}`,
      ...clause('WITH', options),
    ].join('\n'),
    settle: stored ? campaignIs(name, ({ version }) => version !== stored.version) : 'repeat',
  };
}
