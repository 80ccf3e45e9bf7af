import type { LucideIcon } from 'lucide-react';

export interface Offer {
  id: string;
  label: string;
  /** What the label stands for, if it is a code. The first name is shown, and a search finds each. */
  names?: string[];
  /** A search finds these too, but they are not shown. */
  keywords?: string[];
  /** Stands at the right: a type, or how often a value occurs. */
  note?: string;
  /** Stands under the label. */
  description?: string;
  /** The heading under which it is listed. */
  section?: string;
  Icon?: LucideIcon;
  /** It is listed only as the result of a search. */
  onlyFound?: boolean;
  /** It is only what stands in the field of the search. */
  typed?: boolean;
}

const folded = (text: string) => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();

/** Returns the offers that have each word of a search, the best first: Enter takes that one. */
export function found(offers: Offer[], search: string): Offer[] {
  const sought = folded(search).trim();
  if (sought === '') return offers.filter(({ onlyFound }) => !onlyFound);
  const words = sought.split(/\s+/);
  const ranked = offers.flatMap((offer) => {
    const shown = [offer.label, ...(offer.names ?? [])].map(folded);
    const all = [...shown, ...[offer.description ?? '', ...(offer.keywords ?? [])].map(folded)];
    if (!words.every((word) => all.some((text) => text.includes(word)))) return [];
    const merits = [!offer.typed, shown.includes(sought), !offer.onlyFound, shown.some((text) => text.includes(sought))];
    return { offer, rank: merits.reduce((rank, merit) => 2 * rank + Number(merit), 0) };
  });
  return ranked.sort((a, b) => b.rank - a.rank).map(({ offer }) => offer);
}

/** Returns the values of a list that was copied from a sheet or a file, each once. */
export function valuesIn(text: string, separator: RegExp): string[] {
  return [...new Set(text.split(separator).map((value) => value.trim()))].filter((value) => value !== '');
}
