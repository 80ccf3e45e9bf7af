// Moves, pauses, resumes and cancels a planned campaign. An event cannot be changed, so each makes the plan anew.
//
// A pause gives each waiting contact a copy that no trigger sends, and deletes the plan. Resuming does the reverse, and a move is both.
// Three rules keep anybody from having two plans that send, whoever acts at the same time and wherever a change is cut off:
// - Only resuming makes a plan that sends, and only for a contact who has none.
// - Its ID names the pause that it ends, and a contact has only one event with an ID.
// - The server gives an ID to the first statement that asks for it, so of two changes one is refused as a whole.
import { RequestError, numberOf, quoteText, textOf, type Client } from '../../api';

/** A paused plan has this before its `via`. So it names no trigger, and still remembers its own. */
const pausedMark = 'paused: ';

export const isPausedTerm = `coalesce(via, '') LIKE ${quoteText(`${pausedMark}%`)}`;

export const triggerOf = (via: string): string => (via.startsWith(pausedMark) ? via.slice(pausedMark.length) : via);

/** `due` is an expression for each contact's instant. */
export type Change = { kind: 'pause' } | { kind: 'move' | 'resume'; due: string };

/** The campaigns that change together: one, or the versions of a test. */
export interface Target {
  names: string[];
  /** The trigger that hands the mails over, or empty. */
  trigger: string;
}

/** A plan that is deleted while its mail is being handed over would be sent again. So only those are copied that are due later. */
const marginMs = 60_000;
/** The deletion follows the copy, and has used up some of that time. */
const marginOfDeletion = '20s';

/** What a campaign's plans are selected by. A copy beside a plan that sends is a leftover, and counts for nothing. */
export function partsOf(names: string[]) {
  const own = `campaign IN (${names.map(quoteText).join(', ')})`;
  const [live, paused] = [`${own} AND NOT (${isPausedTerm})`, `${own} AND ${isPausedTerm}`];
  return {
    own,
    live,
    paused,
    isPaused: `DID planned[${paused}] AND DID NOT planned[${live}]`,
    isWaiting: `DID planned[${live} AND due > now()]`,
  };
}

export interface Standing {
  /** When the newest plan that sends was made, or empty. */
  plannedAt: string;
  /** When the newest copy was made, or empty. */
  copiedAt: string;
  /** When those who are paused were paused. */
  pauses: string[];
  /** How many are due late enough to be paused. */
  pausable: number;
  /** The server's clock. */
  readAt: number;
}

export async function readStanding(client: Client, names: string[], signal?: AbortSignal): Promise<Standing> {
  const { own, live, paused, isPaused } = partsOf(names);
  const columns = [
    `CASE WHEN ${isPaused} THEN last(planned[${paused}]).time END`,
    `max(last(planned[${live}]).time)`,
    `max(last(planned[${paused}]).time)`,
    `count(*) FILTER (WHERE DID planned[${live} AND due > now() + ${marginMs}ms])`,
  ];
  const { rows, clock } = await client.query(`SELECT ${columns.join(', ')} FROM contacts WHERE DID planned[${own}] GROUP BY 1`, { signal });
  const times = (column: number) =>
    rows.flatMap((row) => (row[column] ? textOf(row[column]) : [])).sort((a, b) => Date.parse(a) - Date.parse(b));
  return {
    pauses: times(0),
    plannedAt: times(1).at(-1) ?? '',
    copiedAt: times(2).at(-1) ?? '',
    pausable: rows.reduce((sum, row) => sum + (numberOf(row[3]) ?? 0), 0),
    readAt: clock,
  };
}

const instant = (ms: number) => quoteText(new Date(ms).toISOString());
const pauseId = (names: string[], plannedAt: string) => quoteText(`${names[0]} paused from ${plannedAt}`);
const resumeId = (names: string[], pausedAt: string) => quoteText(`${names[0]} resumed from ${pausedAt}`);

function copying(from: string, where: string, id: string, due: string, via: string, again: boolean): string {
  const values = [
    ...['campaign', 'held'].map((name) => `${name} = last(planned[${from}]).${name}`),
    `due = ${due}`,
    ...(via ? [`via = ${quoteText(via)}`] : []),
  ];
  return `TRACK planned FOR contacts WHERE ${where}\nID ${id} (${values.join(', ')})${again ? ' AGAIN' : ''}`;
}

// Both copies have the time of their own reading in their condition. So no two are the same statement, which the server would let run together.

/** With `insists` it takes an ID that an earlier attempt has used. */
export function pausing({ names, trigger }: Target, { plannedAt, copiedAt, readAt }: Standing, insists: boolean): string[] {
  const { live, paused } = partsOf(names);
  const old = `${live} AND time <= ${quoteText(plannedAt)}`;
  const copy = `planned[${paused} AND time >= ${quoteText(plannedAt)}]`;
  const where = `DID planned[${old} AND due > ${instant(readAt + marginMs)}] AND DID NOT ${copy}`;
  const wasBegun = Date.parse(copiedAt) >= Date.parse(plannedAt);
  return [
    copying(old, where, pauseId(names, plannedAt), `last(planned[${old}]).due`, pausedMark + trigger, insists || wasBegun),
    `DELETE FROM planned WHERE ${old} AND due > now() + ${marginOfDeletion} AND contact IN (DID ${copy})`,
  ];
}

export function resuming({ names, trigger }: Target, { plannedAt, pauses, readAt }: Standing, due: string, insists: boolean): string[] {
  const { live, paused, isPaused } = partsOf(names);
  const resumed = pauses.map((at) => {
    const where = `${isPaused} AND last(planned[${paused}]).time = ${quoteText(at)} AND DID planned[${paused} AND time <= ${instant(readAt)}]`;
    const wasBegun = Date.parse(plannedAt) > Date.parse(at);
    return copying(paused, where, resumeId(names, at), due, trigger, insists || wasBegun);
  });
  // A newer copy belongs to somebody's next pause, and so does one beside an older plan that can still be deleted.
  const newest = quoteText(pauses.at(-1) ?? '');
  const isReplaced = `DID planned[${live} AND (time > ${newest} OR due <= now() + ${marginOfDeletion})]`;
  return [...resumed, `DELETE FROM planned WHERE ${paused} AND time <= ${newest} AND contact IN (${isReplaced})`];
}

const conflict = (message: string, hint: string) => new RequestError({ code: 'CONFLICT', message, hint });

const overtaken = () =>
  conflict('the campaign was changed by somebody else, or an earlier change was cut off', 'close this dialog to see how it stands now');

async function run(client: Client, statements: string[]): Promise<void> {
  for (const statement of statements) {
    try {
      const { message = '' } = await client.query(statement);
      if (/^nothing changed: the send|went on with the send/.test(message)) throw overtaken();
    } catch (error) {
      throw error instanceof RequestError && error.message.includes('was made with another condition') ? overtaken() : error;
    }
  }
}

const versionOf = ({ plannedAt, pauses }: Standing) => [plannedAt, ...pauses].join();

/** Changes the plan only if it still stands as it was `seen`. */
export async function replan(client: Client, target: Target, seen: Standing, change: Change, insists: boolean): Promise<void> {
  let standing = await readStanding(client, target.names);
  if (versionOf(standing) !== versionOf(seen)) throw overtaken();
  if (change.kind !== 'resume') {
    if (standing.pausable === 0) {
      throw conflict(
        'nothing was changed: the campaign is due within a minute, or has gone out',
        'to stop mails at the last moment, pause their trigger',
      );
    }
    await run(client, pausing(target, standing, insists));
    if (change.kind === 'pause') return;
    standing = await readStanding(client, target.names);
  }
  if (standing.pauses.length === 0) throw overtaken();
  await run(client, resuming(target, standing, change.due, insists));
}

/** Takes the IDs that a change would need, so that none which is under way brings the plan back after its deletion. */
export async function barChanges(client: Client, names: string[]): Promise<void> {
  const { plannedAt, copiedAt, pauses, pausable, readAt } = await readStanding(client, names);
  const isUntouched = pausable > 0 && !(Date.parse(copiedAt) >= Date.parse(plannedAt));
  const open = [...new Set([...pauses, copiedAt])].filter((at) => at !== '' && !(Date.parse(plannedAt) > Date.parse(at)));
  const ids = [...(isUntouched ? [pauseId(names, plannedAt)] : []), ...open.map((at) => resumeId(names, at))];
  await run(
    client,
    ids.map((id) => `TRACK planned FOR contacts WHERE FALSE AND now() >= ${instant(readAt)} ID ${id}`),
  );
}
