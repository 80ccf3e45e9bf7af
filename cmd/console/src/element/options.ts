// What a page can say about the builder that it embeds. It comes from plain JavaScript, so it is checked.

import { parts, type Fitting } from '../builder/fitting';
import type { Labels, Language } from '../ui';

export interface Options extends Fitting {
  labels?: Labels;
  /** Translations, by the English text. */
  texts?: Record<string, string> | ((english: string) => string | undefined);
  locale?: string;
}

const isText = (x: unknown) => typeof x === 'string';
const isObject = (x: unknown): x is object => typeof x === 'object' && x !== null && !Array.isArray(x);
const isDictionary = (x: unknown) => isObject(x) && Object.values(x).every(isText);
const isLabels = (x: unknown) =>
  isObject(x) && Object.entries(x).every(([kind, labels]) => ['attributes', 'events', 'properties'].includes(kind) && isDictionary(labels));

function isLocale(x: unknown): boolean {
  try {
    return isText(x) && Intl.getCanonicalLocales(x).length > 0;
  } catch {
    return false;
  }
}

type Rule = [fits: (x: unknown) => boolean, expected: string];

const names: Rule = [(x) => Array.isArray(x) && x.every(isText), 'an array of names'];
const rules: Record<keyof Options, Rule> = {
  attributes: names,
  events: names,
  properties: names,
  segments: names,
  hide: [(x) => Array.isArray(x) && x.every((given) => parts.some((part) => part === given)), `an array of some of ${parts.join(', ')}`],
  labels: [isLabels, 'an object with attributes, events or properties, each of which maps names to labels'],
  texts: [(x) => typeof x === 'function' || isDictionary(x), 'a function, or an object that maps English texts to yours'],
  locale: [isLocale, 'a language tag such as de-AT'],
};

/** Throws a TypeError at the first fault. A misspelt option would else offer what the page meant to leave out. */
export function checkedOptions(given: unknown): Options {
  if (!isObject(given)) throw new TypeError('muster-builder: options must be an object');
  for (const [name, value] of Object.entries(given)) {
    if (!Object.hasOwn(rules, name)) {
      throw new TypeError(`muster-builder: there is no option ${name}; there are ${Object.keys(rules).join(', ')}`);
    }
    const [fits, expected] = rules[name as keyof Options];
    if (value !== undefined && !fits(value)) throw new TypeError(`muster-builder: options.${name} must be ${expected}`);
  }
  return given;
}

export function languageOf({ texts, locale }: Options): Language {
  if (typeof texts !== 'object') return { translate: texts, locale };
  return { translate: (english) => (Object.hasOwn(texts, english) ? texts[english] : undefined), locale };
}

/** The server makes the sentence, and only in English. */
export function fittingOf(options: Options): Fitting {
  return options.texts ? { ...options, hide: [...(options.hide ?? []), 'sentence'] } : options;
}
