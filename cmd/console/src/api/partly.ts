import { RequestError, asRequestError } from './error';

/** Waits for the last request of an action. If it fails, its error begins with `done`, which says what the earlier ones have changed. */
export async function inPart<T>(done: string, last: Promise<T>): Promise<T> {
  try {
    return await last;
  } catch (thrown) {
    const { problem } = asRequestError(thrown);
    const plain = problem.plain && { ...problem.plain, message: `${done}: ${problem.plain.message}` };
    throw new RequestError({ ...problem, message: `${done}: ${problem.message}`, plain });
  }
}
