// The segments that a trigger can be on, and how one that is not live gets there.
import { quoteName, quoteText, records, textOf, useRemote, type Client, type Remote } from '../../api';
import { terms } from './text';

export interface Candidate {
  name: string;
  /** The server's word, or `made` for one that is made with its trigger. */
  kind: string;
  version: string;
  condition: string;
  /** Of a made one: whom it holds. */
  words?: string;
  /** It was made for triggers, so nothing else is likely to rest on its members. */
  isForTriggers?: boolean;
}

const label = 'for triggers';

export async function loadCandidates(client: Client, signal?: AbortSignal): Promise<Candidate[]> {
  return records(await client.query('SHOW SEGMENTS', { signal }))
    .map((row) => ({
      name: textOf(row.segment),
      kind: textOf(row.kind),
      version: textOf(row.version_id),
      condition: textOf(row.condition),
      isForTriggers: Array.isArray(row.labels) && row.labels.includes(label),
    }))
    .filter(({ kind, condition }) => kind === 'static' || (condition !== '' && (kind === 'live' || kind === 'condition')));
}

export const useCandidates = (): Remote<Candidate[]> => useRemote('segments for triggers', loadCandidates);

export interface Preparation {
  /** The live segment that the trigger will be on. */
  segment: string;
  /** The condition for its members, which can be counted before it is made. */
  members: string;
  statements: string[];
  words: string;
}

/** A live segment with a condition: a stored one that has it, or else a new one under a free name. */
function liveSegment(wanted: string, condition: string, all: Candidate[]): Pick<Preparation, 'segment' | 'statements'> {
  const existing = all.find((other) => other.kind === 'live' && other.condition === condition);
  let segment = existing?.name ?? wanted;
  for (let n = 2; !existing && all.some(({ name }) => name === segment); n++) segment = `${wanted} ${n}`;
  const head = `CREATE LIVE SEGMENT ${existing ? 'IF NOT EXISTS ' : ''}${quoteName(segment)}`;
  return { segment, statements: [`${head} AS ${condition} WITH (labels = (${quoteText(label)}))`] };
}

/** Says whether a canonical term is the membership in a segment. */
export const isMembership = (term: string, segment: string): boolean =>
  [segment, quoteName(segment)].some((written) => term === `IN SEGMENT ${written}`);

/** The segments that hold only members of another, such as those of them who have agreed. */
export const partsOf = (segment: string, all: Candidate[]): Candidate[] =>
  all.filter(({ kind, condition }) => kind === 'live' && terms(condition).some((term) => isMembership(term, segment)));

/** What a trigger on a segment cannot ask itself, as conditions or empty. */
export interface Narrowing {
  consent: string;
  /** The user's own conditions. */
  only: string;
  notHeldOut: string;
}

/** Only a live segment knows who enters and leaves. Undefined if the segment can stay as it is. */
export function preparationOf(segment: Candidate, all: Candidate[], narrowing: Narrowing): Preparation | undefined {
  const { notHeldOut } = narrowing;
  if (segment.kind === 'made' || !notHeldOut) return narrowed(segment, all, narrowing);
  // Who is held out is known only as entering a segment that has both groups.
  const both = narrowed(segment, all, { ...narrowing, notHeldOut: '' });
  const name = both?.segment ?? segment.name;
  const live = liveSegment(`${name} (not held out)`, `IN SEGMENT ${quoteName(name)} AND ${notHeldOut}`, all);
  return {
    segment: live.segment,
    members: `${both?.members ?? `IN SEGMENT ${quoteName(name)}`} AND ${notHeldOut}`,
    statements: [...(both?.statements ?? []), ...live.statements],
    words: [...(both ? [both.words] : []), `The live segment “${live.segment}” will have only those who are not held out.`].join(' '),
  };
}

function narrowed(segment: Candidate, all: Candidate[], { consent, only, notHeldOut }: Narrowing): Preparation | undefined {
  const { name, kind, version, condition } = segment;
  const members = [kind === 'made' ? condition : `IN SEGMENT ${quoteName(name)}`, consent, only, notHeldOut].filter(Boolean).join(' AND ');
  if (consent || only) {
    const live = liveSegment(`${name} (${only ? 'matching' : 'agreed'})`, members, all);
    const who = only
      ? `${consent ? 'have agreed and ' : ''}match. Who comes to match later enters then, and who stops matching during the wait gets nothing`
      : 'have agreed. Who agrees later enters then';
    return { ...live, members, words: `The live segment “${live.segment}” will hold those of them who ${who}.` };
  }
  if (kind === 'live') return undefined;
  if (kind === 'condition') {
    return {
      segment: name,
      members,
      statements: [`CREATE OR REPLACE LIVE SEGMENT ${quoteName(name)} AS ${condition} WITH (if_version = ${quoteText(version)})`],
      words: `“${name}” will be made live, so that it notices who enters and leaves. Its conditions and members stay the same.`,
    };
  }
  const live = liveSegment(kind === 'made' ? name : `${name} (live)`, members, all);
  const words =
    kind === 'made'
      ? `The live segment “${live.segment}” will hold them.`
      : `“${name}” is a fixed list. The live segment “${live.segment}” will follow it, and notice who is added and removed.`;
  return { ...live, members, words };
}
