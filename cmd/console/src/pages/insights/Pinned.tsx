import { useState, type ReactNode } from 'react';
import { useInSight } from '../../ui/useInSight';
import { PinnedContext } from './form';
import type { Saved } from './saved';
import { savedLink } from './SaveInsight';

/** Gives the insight inside it the saved choices in place of the link's. It asks nothing until it has been in sight. */
export function Pinned({ saved, children }: { saved: Saved; children: ReactNode }) {
  const [params, setParams] = useState(() => new URLSearchParams(saved.choices));
  const [ref, isInSight] = useInSight();
  const [wasInSight, setWasInSight] = useState(false);
  if (isInSight && !wasInSight) setWasInSight(true);
  return (
    <div ref={ref} className="pinned">
      {wasInSight && <PinnedContext value={{ name: saved.name, link: savedLink(saved), params, setParams }}>{children}</PinnedContext>}
    </div>
  );
}
