// The names of countries and languages, which bases store as codes. The browser knows them.

/** Returns the names of a code, in English and in the browser's language. A value that is no code has none. */
export type Namer = (value: string) => string[];

const kinds = [
  { type: 'region', field: /country|nationality/i, shape: /^[A-Z]{2}$/ },
  { type: 'language', field: /(^|[^a-z])lang|language|locale/i, shape: /^[a-z]{2}([-_][A-Z]{2})?$/ },
] as const;

/** Fewer values may all be codes by chance: CA and DE are also states of the USA. */
const valuesThatTell = 5;

function namerOfType(type: 'region' | 'language'): Namer {
  const lists = ['en', undefined].map((locale) => new Intl.DisplayNames(locale, { type, fallback: 'none' }));
  return (value) => {
    if (!(type === 'region' ? /^[a-z]{2}$/i : /^[a-z]{2,3}([-_][a-z]{2})?$/i).test(value)) return [];
    return lists.flatMap((list) => list.of(type === 'region' ? value.toUpperCase() : value.replace('_', '-')) ?? []);
  };
}

/** Tells by a field's name, or else by its values, whether it holds codes. */
export function namerOf(field: string, values: string[]): Namer | undefined {
  const byName = kinds.find((kind) => kind.field.test(field));
  if (byName) return namerOfType(byName.type);
  const byShape = values.length >= valuesThatTell && kinds.find(({ shape }) => values.every((value) => shape.test(value)));
  const namer = byShape ? namerOfType(byShape.type) : undefined;
  return namer && values.every((value) => namer(value).length > 0) ? namer : undefined;
}

const letters = [...'abcdefghijklmnopqrstuvwxyz'];

/** Returns the codes of two letters, in lower case, that have a text in one of their names. */
export function codesNamed(namer: Namer, search: string): string[] {
  const all = letters.flatMap((first) => letters.map((second) => first + second));
  return all.filter((code) => namer(code).some((name) => name.toLowerCase().includes(search.toLowerCase())));
}
