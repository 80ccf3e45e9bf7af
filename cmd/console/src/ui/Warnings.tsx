import type { Warning } from '../api';
import { sentence } from './format';
import { Notice } from './states';

/** What the server remarks on answers, such as that small groups are left out. Each is said once. */
export function Warnings({ warnings }: { warnings: Warning[] }) {
  const texts = warnings.map(({ message, hint }) => (hint ? `${sentence(message)} ${sentence(hint)}` : sentence(message)));
  return [...new Set(texts)].map((text) => (
    <Notice key={text} tone="warning">
      {text}
    </Notice>
  ));
}
