import { Plain, useShowCode } from '../ui';

/** A part of a definition that no control holds. While code is hidden, `instead` describes it. */
export function Code({ text, instead }: { text: string; instead: string }) {
  if (!useShowCode()) return <span className="muted">{instead}</span>;
  return (
    <code className="wrap">
      <Plain>{text}</Plain>
    </code>
  );
}
