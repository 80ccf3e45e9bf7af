// What is not saved lives in the page's address.
import { useEffect } from 'react';
import { inLines } from '../../builder/model/tree';
import type { Condition } from '../../builder/useCondition';
import { href, useRoute } from '../../ui';

export interface Unsaved {
  text: string;
  /** The version of the saved segment that was edited. */
  startedFrom: string | undefined;
}

const ownParams = ['condition', 'from'];

export function unsavedIn(params: URLSearchParams): Unsaved | undefined {
  const text = params.get('condition');
  return text === null ? undefined : { text, startedFrom: params.get('from') ?? undefined };
}

/** Keeps a condition that is not saved in the address, so that reloading the page, or a look at a contact and back, loses nothing. */
export function useAddress({ reading, behind }: Condition, changed: boolean, startedFrom: string | undefined) {
  const { page, path, params } = useRoute();
  const others = Object.fromEntries([...params].filter(([key]) => !ownParams.includes(key)));
  const text = changed ? reading?.text : '';
  const known = text !== undefined && !behind && (text !== '' || !reading?.error);
  const address = known
    ? href([page, ...path], text ? { ...others, condition: inLines(text), ...(startedFrom && { from: startedFrom }) } : others)
    : undefined;
  useEffect(() => {
    if (address === undefined) return;
    const here = location.hash;
    const replace = () => location.hash === here && history.replaceState(null, '', address);
    const timer = setTimeout(replace, 200); // browsers allow only a few such calls a second
    return () => clearTimeout(timer);
  }, [address]);
}
