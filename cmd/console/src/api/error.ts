import type { Problem } from './types';

/** A request that failed. The code is the server's, or UNREACHABLE if no whole answer of Muster came. */
export class RequestError extends Error {
  constructor(readonly problem: Problem) {
    super(problem.message);
  }

  get code(): string {
    return this.problem.code;
  }
}

export function unreachable(message = 'the server cannot be reached'): RequestError {
  return new RequestError({ code: 'UNREACHABLE', message, hint: 'check that it runs and that you are connected' });
}

/** Reads the error of an answer whose status is not 2xx. A proxy's has another form than Muster's. */
export async function errorOf(response: Response): Promise<RequestError> {
  const body = (await response.json().catch(() => null)) as { error?: Problem } | null;
  return body?.error?.code ? new RequestError(body.error) : unreachable(`the answer has the status ${response.status} and is not Muster's`);
}

export function asRequestError(thrown: unknown): RequestError {
  if (thrown instanceof RequestError) return thrown;
  return new RequestError({ code: 'INTERNAL', message: thrown instanceof Error ? thrown.message : String(thrown) });
}
