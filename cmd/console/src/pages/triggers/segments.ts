// The segments that a trigger can be on, and how one that is not live gets there.
import { quoteName, quoteText, records, textOf, useRemote, type Client, type Declaration, type Remote } from '../../api';
import { reachableBy } from '../../mail/channels';
import { allOf, namePattern, requoted, terms, unquote } from '../../mail/text';

export interface Candidate {
  name: string;
  /** The server's word, or `made` for one that is made with its trigger. */
  kind: string;
  version: string;
  condition: string;
  /** Of a made one: whom it holds. */
  words?: string;
  /** Of a made one: it is never the default, because it could be mistaken for a birthday. */
  isOtherDate?: boolean;
}

const label = 'for triggers';

async function loadCandidates(client: Client, signal?: AbortSignal): Promise<Candidate[]> {
  return records(await client.query('SHOW SEGMENTS', { signal }))
    .map((row) => ({
      name: textOf(row.segment),
      kind: textOf(row.kind),
      version: textOf(row.version_id),
      condition: textOf(row.condition),
    }))
    .filter(({ kind, condition }) => kind === 'static' || (condition !== '' && (kind === 'live' || kind === 'condition')));
}

export const useCandidates = (): Remote<Candidate[]> => useRemote('segments for triggers', loadCandidates);

export interface Preparation {
  /** The live segment that the trigger will be on. */
  segment: string;
  /** The condition for its members, which can be counted before it is made. */
  members: string;
  declarations: Declaration[];
  words: string;
}

/** A live segment with a condition: a stored one that has it, or else a new one under a free name. */
function liveSegment(wanted: string, condition: string, all: Candidate[]): Pick<Preparation, 'segment' | 'declarations'> {
  const existing = all.find((other) => other.kind === 'live' && other.condition === condition);
  if (existing) return { segment: existing.name, declarations: [] };
  let segment = wanted;
  for (let n = 2; all.some(({ name }) => name === segment); n++) segment = `${wanted} ${n}`;
  const creation = {
    statements: [`CREATE LIVE SEGMENT ${quoteName(segment)} AS ${condition} WITH (labels = (${quoteText(label)}))`],
    undo: `DROP SEGMENT ${quoteName(segment)}`,
    leftover: `the live segment “${segment}” was created all the same`,
  };
  return { segment, declarations: [creation] };
}

/** Says whether a canonical term is the membership in a segment. */
const isMembership = (term: string, segment: string): boolean =>
  [segment, quoteName(segment)].some((written) => term === `IN SEGMENT ${written}`);

/** The segments that hold only members of another, such as those of them who match more. */
export const partsOf = (segment: string, all: Candidate[]): Candidate[] =>
  all.filter(({ kind, condition }) => kind === 'live' && terms(condition).some((term) => isMembership(term, segment)));

/** The names in the condition of a segment, and in those of the segments that it names. */
export function namesReadBy(segment: string, all: Candidate[]): string[] {
  const names = new Set([segment]);
  for (const name of names) {
    const condition = all.find((one) => one.name === name)?.condition ?? '';
    for (const word of condition.match(new RegExp(namePattern, 'gu')) ?? []) names.add(unquote(word));
  }
  return [...names];
}

/** The conditions that the members of a segment must all meet, with those of the segments that they must be in. */
function requiredOf(condition: string, all: Candidate[]): string[] {
  return terms(condition).flatMap((term) => {
    const inner = all.find(({ name, kind }) => kind !== 'static' && isMembership(term, name));
    return inner ? requiredOf(inner.condition, all) : term;
  });
}

/**
 * Returns the segment for a trigger on `channel` that is the fall-back of another. A segment that asks for the other channel's reach has
 * nobody out of it, so a new one asks for the reach of `channel` instead.
 */
export function asFallback(segment: Candidate, all: Candidate[], outOfReachOf: string, channel: string): Candidate {
  const required = segment.kind === 'static' ? [] : requiredOf(segment.condition, all);
  const others = required.filter((term) => requoted(/^REACHABLE BY (.*)$/s.exec(term)?.[1]?.toLowerCase() ?? '') !== outOfReachOf);
  if (others.length === required.length) return segment;
  return { name: `${segment.name} by ${channel}`, kind: 'made', version: '', condition: allOf([...others, reachableBy(channel)]) };
}

/** Only a live segment knows who enters and leaves. `only` is a further condition, or empty. Undefined if the segment can stay as it is. */
export function preparationOf({ name, kind, version, condition }: Candidate, all: Candidate[], only: string): Preparation | undefined {
  const members = [kind === 'made' ? condition : `IN SEGMENT ${quoteName(name)}`, only].filter(Boolean).join(' AND ');
  if (only) {
    const live = liveSegment(`${name} (matching)`, members, all);
    const effect = 'Who comes to match later enters then, and who stops matching gets nothing more.';
    return { ...live, members, words: `The live segment “${live.segment}” will hold those of them who match. ${effect}` };
  }
  if (kind === 'live') return undefined;
  if (kind === 'condition') {
    return {
      segment: name,
      members,
      declarations: [
        {
          statements: [`CREATE OR REPLACE LIVE SEGMENT ${quoteName(name)} AS ${condition} WITH (if_version = ${quoteText(version)})`],
          leftover: `the segment “${name}” was made live all the same`,
        },
      ],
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
