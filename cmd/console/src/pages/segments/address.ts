// What is not saved lives in the page's address: as the text of the condition, or as its rows if no text says all of them.
import { useEffect, useRef } from 'react';
import type { Group } from '../../builder/model/draft';
import { deserialize, serialize } from '../../builder/model/serial';
import { inLines } from '../../builder/model/tree';
import type { Condition } from '../../builder/useCondition';
import { href, useRoute } from '../../ui';

export interface Unsaved {
  condition: string | Group;
  /** The version of the saved segment that was edited. */
  startedFrom: string | undefined;
}

const ownParams = ['condition', 'rows', 'from'];

/** Browsers allow only a few changes of the address a second. */
const minMsBetweenChanges = 300;

export function unsavedIn(params: URLSearchParams): Unsaved | 'damaged' | undefined {
  const rows = params.get('rows');
  const condition = rows === null ? params.get('condition') : deserialize(rows);
  if (condition === null) return undefined;
  return condition === undefined ? 'damaged' : { condition, startedFrom: params.get('from') ?? undefined };
}

/** The parameter that holds a condition. Undefined while the server is still writing its text. */
function paramOf({ behind, text, unfinished, draft, reading }: Condition): Record<string, string> | undefined {
  if (behind) return { condition: text };
  if (unfinished.size > 0 || (reading?.error && reading.text === '')) return { rows: serialize(draft) };
  return reading && { condition: inLines(reading.text) };
}

/**
 * Keeps a condition that is not saved in the address, so that reloading the page, or a look at a contact and back, loses nothing. So it
 * does with `view`, the page's other choices; an empty one is left out.
 */
export function useAddress(condition: Condition, changed: boolean, startedFrom: string | undefined, view: Record<string, string>) {
  const { page, path, params } = useRoute();
  const others = Object.fromEntries(
    Object.entries({ ...Object.fromEntries(params), ...view }).filter(([key, value]) => value && !ownParams.includes(key)),
  );
  const own = changed ? paramOf(condition) : {};
  const origin = changed && startedFrom ? { from: startedFrom } : undefined;
  const address = own && condition.opened ? href([page, ...path], { ...others, ...origin, ...own }) : undefined;
  const lastChange = useRef(-Infinity);
  useEffect(() => {
    const here = location.hash;
    if (address === undefined || address === here) return;
    const replace = () => {
      if (location.hash !== here) return;
      lastChange.current = performance.now();
      history.replaceState(null, '', address);
    };
    const timer = setTimeout(replace, Math.max(0, lastChange.current + minMsBetweenChanges - performance.now()));
    return () => clearTimeout(timer);
  }, [address]);
}
