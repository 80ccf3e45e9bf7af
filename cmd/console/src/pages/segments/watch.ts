import { RequestError, asRequestError, linesOf, quoteName, quoteText, unreachable, type Client, type Problem, type Row } from '../../api';

export interface Transition {
  /** Null if the contact was erased. */
  contact: string | null;
  transition: 'entered' | 'left';
  at: string;
  cause?: string;
  fields?: Row | null;
  position: string;
}

/** What a watch has seen so far. */
export interface Watched {
  /** The newest first. */
  latest: Transition[];
  entered: number;
  left: number;
  state: 'connecting' | 'watching' | 'ended';
  error?: RequestError;
}

type Line = Transition | { '@progress': { position: string } } | { '@error': Problem };

export const nothingWatched: Watched = { latest: [], entered: 0, left: 0, state: 'connecting' };

/** A live segment, and the attributes that each of its transitions shall have. */
export interface Subject {
  segment: string;
  fields: string[];
}

export function watchStatement({ segment, fields }: Subject, position?: string): string {
  const from = position === undefined ? '' : ` FROM ${quoteText(position)}`;
  const options = fields.length === 0 ? '' : ` WITH (fields = (${fields.map(quoteName).join(', ')}))`;
  return `WATCH SEGMENT ${quoteName(segment)}${from}${options}`;
}

const transitionsKept = 8;
const passing = ['UNREACHABLE', 'UNAVAILABLE', 'RATE_LIMITED'];

/** Reports each line of a WATCH until the signal ends it. After a break it goes on from its position, without a gap or a repetition. */
export async function watch(
  client: Client,
  subject: Subject,
  report: (seen: Watched) => void,
  signal: AbortSignal,
  retryMs = 2000,
): Promise<void> {
  let seen = nothingWatched;
  let position: string | undefined;
  while (!signal.aborted) {
    try {
      for await (const text of linesOf(await client.stream(watchStatement(subject, position), 'ndjson', { signal }), signal)) {
        const line = JSON.parse(text) as Line;
        if ('@error' in line) throw new RequestError(line['@error']);
        position = '@progress' in line ? line['@progress'].position : line.position;
        seen = { ...seen, state: 'watching', error: undefined };
        if ('transition' in line)
          seen = { ...seen, latest: [line, ...seen.latest].slice(0, transitionsKept), [line.transition]: seen[line.transition] + 1 };
        report(seen);
      }
      throw unreachable('the connection has ended');
    } catch (thrown) {
      if (signal.aborted) return;
      const error = asRequestError(thrown);
      seen = { ...seen, state: passing.includes(error.code) ? 'connecting' : 'ended', error };
      report(seen);
      if (seen.state === 'ended') return;
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }
}
