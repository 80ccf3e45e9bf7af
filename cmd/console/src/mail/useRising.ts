import { useEffect, useState } from 'react';

const lingerMs = 10_000;

/** Says whether a counter has changed in the last seconds. With `isFresh` its first value counts as a change. */
export function useRising(count: number | null, isFresh: boolean): boolean {
  const [settled, setSettled] = useState(isFresh ? undefined : count);
  useEffect(() => {
    const timer = setTimeout(setSettled, lingerMs, count);
    return () => clearTimeout(timer);
  }, [count]);
  return settled !== count;
}
