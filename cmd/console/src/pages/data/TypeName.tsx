import { useShowCode } from '../../ui';
import { typeInWords } from './types';

export function TypeName({ type }: { type: string }) {
  return <span className="muted">{useShowCode() ? type : typeInWords(type)}</span>;
}
