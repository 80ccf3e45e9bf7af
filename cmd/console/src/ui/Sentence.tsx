import { useMemo } from 'react';
import { useRemote, type Checked, type Remote } from '../api';
import { Plain } from './layout';
import { useNames, type Names } from './names';

/** A condition's sentence as the server gives it: in pieces, of which some are names. */
export type Phrases = NonNullable<Checked['sentence']>;

/** Returns whom a condition means, with display names: "Contacts who …". */
export function sentenceOf(phrases: Phrases, names: Names): string {
  const words = phrases.map(({ text, names: kind, of }) => {
    if (kind === 'property') return names.property(of ?? [], text);
    return kind === 'attribute' || kind === 'event' ? names[kind](text) : text;
  });
  return words.join('');
}

/** Returns what one part of a condition says of a contact: "They did …", "Their …". */
export function clauseOf(phrases: Phrases, names: Names): string {
  return sentenceOf(phrases, names)
    .replace(/^Contacts who /, 'They ')
    .replace(/^Contacts whose /, 'Their ')
    .replace(/^Contacts for whom (.)/, (_, first: string) => first.toUpperCase())
    .replace(/\.$/, '');
}

/** Asks for the sentence of a condition, given as in a statement. It is empty if the condition cannot be read. With null nothing is asked. */
export function useSentence(condition: string | null): Remote<string> {
  const names = useNames();
  const phrases = useRemote(condition, async (client, signal): Promise<Phrases> => {
    if (!condition?.trim() || condition === 'TRUE') return [{ text: 'All contacts.' }];
    return (await client.checkCondition(condition, signal)).sentence ?? [];
  });
  return useMemo(() => ({ ...phrases, data: phrases.data && sentenceOf(phrases.data, names) }), [phrases, names]);
}

/** A condition in English. It costs a request, so a long list shows it only for the rows in sight. */
export function Sentence({ condition }: { condition: string }) {
  const { data, pending } = useSentence(condition);
  return (
    <span className="loaded" aria-busy={pending}>
      <Plain>{data || (pending ? '…' : condition)}</Plain>
    </span>
  );
}
