// What a link or a saved insight asks for and cannot have. A field says so, and the insight then draws nothing.
import { createContext, useContext, useLayoutEffect } from 'react';
import { Notice, visible } from '../../ui';

/** Reports some words for as long as they hold: until the returned function is called. */
export const GoneContext = createContext<(words: string) => () => void>(() => () => undefined);

/** Stands beside a field. `what` is such as: the segment “vip”. */
export function Gone({ what }: { what: string }) {
  const report = useContext(GoneContext);
  useLayoutEffect(() => report(what), [report, what]);
  return <span className="badge warning">Gone: {visible(what)}</span>;
}

export function GoneNotice({ all, children }: { all: string[]; children?: string }) {
  const distinct = [...new Set(all)];
  return (
    <Notice tone="warning">
      This insight needs {visible(distinct.join(' and '))}, which {distinct.length > 1 ? 'are' : 'is'} gone or cannot be used here.{' '}
      {children}
    </Notice>
  );
}
