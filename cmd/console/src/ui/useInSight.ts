import { useCallback, useState, type RefCallback } from 'react';

/** Says whether the element that gets the ref is on the screen. */
export function useInSight(): [RefCallback<Element>, boolean] {
  const [isInSight, setInSight] = useState(false);
  const ref = useCallback((element: Element | null) => {
    if (!element) return;
    const observer = new IntersectionObserver((entries) => setInSight(entries.at(-1)?.isIntersecting ?? false));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [ref, isInSight];
}
