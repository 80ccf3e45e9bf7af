const longestTimerMs = 2 ** 31 - 1; // a longer one fires at once

/** Calls back after a time, unless the function that it returns is called before. */
export function after(ms: number, callback: () => void): () => void {
  const timer = setTimeout(callback, Math.min(ms, longestTimerMs));
  return () => {
    clearTimeout(timer);
  };
}

/** Is like after, but counts in steps. A program that blocks its event loop thus gets to read an answer that has come meanwhile. */
export function afterListening(ms: number, callback: () => void): () => void {
  const stepMs = 500;
  let stop = after(stepMs, step);
  function step() {
    ms -= stepMs;
    if (ms > 0) stop = after(stepMs, step);
    else callback();
  }
  return () => {
    stop();
  };
}

/** Ends early when the signal is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const stop = after(signal?.aborted ? 0 : ms, wake);
    function wake() {
      stop();
      signal?.removeEventListener("abort", wake);
      resolve();
    }
    signal?.addEventListener("abort", wake);
  });
}

/** Returns what a promise does, or undefined as soon as the signal is aborted. */
export function unlessAborted<T>(promise: Promise<T>, signal?: AbortSignal): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const abort = () => {
      resolve(undefined);
    };
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    promise.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
  });
}
