// An action of several statements cannot be taken back halfway, so its error says what is done.
import { RequestError, asRequestError } from './error';

export interface Step {
  run: () => Promise<unknown>;
  /** What holds once it has run, such as "the type is changed". */
  done: string;
}

/** Returns an error that begins with what was done before it. */
export function stoppedAfter(done: string, thrown: unknown): RequestError {
  const { problem } = asRequestError(thrown);
  const after = <T extends { message: string }>(said: T): T => ({ ...said, message: `${done}, and then it stopped: ${said.message}` });
  return new RequestError({ ...after(problem), plain: problem.plain && after(problem.plain) });
}

export async function inSteps(steps: Step[]): Promise<void> {
  const done = new Set<string>();
  for (const step of steps) {
    try {
      await step.run();
    } catch (thrown) {
      throw done.size === 0 ? thrown : stoppedAfter(new Intl.ListFormat('en-GB').format(done), thrown);
    }
    done.add(step.done);
  }
}
