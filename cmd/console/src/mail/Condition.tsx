import { Sentence } from '../ui';

/** A stored consent or audience in words. It is empty if it depends on personal data that the caller may not see. */
export function Condition({ text }: { text: string }) {
  return text ? <Sentence condition={text} /> : 'Hidden from your roles.';
}
