// The console is English. The embedded builder can be given another language, so it and the controls that it uses pass their texts through here.

import { Fragment, createContext, useContext, type ReactNode } from 'react';
import { formatNumber, formatShare } from './format';

export interface Language {
  /** Returns undefined for a text that stays English. */
  translate?: (english: string) => string | undefined;
  /** Decides how counts are written. */
  locale?: string;
}

export const LanguageContext = createContext<Language>({});

const placeholder = /\{(\w+)\}/g;

/** Returns the function that translates a text, and puts values where it has their names in braces. */
export function useText(): (english: string, values?: Record<string, string>) => string {
  const { translate } = useContext(LanguageContext);
  return (english, values) => {
    const text = (/\p{L}/u.test(english) ? translate?.(english) : undefined) ?? english;
    return values ? text.replace(placeholder, (whole, name: string) => values[name] ?? whole) : text;
  };
}

/** A translated text. Controls can stand in it, where it has the names of `values` in braces. */
export function Words({ children, values = {} }: { children: string; values?: Record<string, ReactNode> }) {
  const pieces = useText()(children).split(placeholder);
  return pieces.map((piece, i) => <Fragment key={i}>{i % 2 === 0 ? piece : values[piece]}</Fragment>);
}

export function useNumbers(): { count: (count: number) => string; share: (share: number) => string } {
  const { locale } = useContext(LanguageContext);
  if (!locale) return { count: formatNumber, share: formatShare };
  const local = (number: string | number) => Number(number).toLocaleString(locale);
  return { count: local, share: (share) => formatShare(share).replace(/[\d.]+/, local) };
}
