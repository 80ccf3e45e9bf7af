// A saved insight has the IDs of what it names, and so follows a rename. Properties go by their names.
import { storedOf, type Numbered, type Schema } from '../../api';
import { renamed, type Kind, type Rename } from './references';

const param = 'ids';

interface Noted {
  base: number;
  version: number;
  /** By kind and name, with a blank between them. */
  ids: Record<string, number | undefined>;
}

/** A computed attribute is numbered among the segments, so its ID is negated to keep it apart from those of stored attributes. */
function allOf(schema: Schema, kind: Kind): Numbered[] {
  const { Attrs, Values = [], Events, Segments = [] } = storedOf(schema);
  const attributes = [...(Attrs ?? []), ...Values.map(({ ID, Name }) => ({ ID: -ID, Name }))];
  return { attribute: attributes, event: Events ?? [], segment: Segments, property: [] }[kind];
}

const withNames = (params: URLSearchParams, rename: Rename) =>
  new URLSearchParams([...params.keys()].filter((key) => key !== param).map((key) => [key, renamed(params, key, rename)]));

/** Returns the choices as they are stored. */
export function withIds(choices: string, schema: Schema): string {
  const { Base: base, Version: version } = storedOf(schema);
  const noted: Noted = { base, version, ids: {} };
  const params = withNames(new URLSearchParams(choices), (kind, name) => {
    noted.ids[`${kind} ${name}`] = allOf(schema, kind).find(({ Name }) => Name === name)?.ID;
    return name;
  });
  params.set(param, JSON.stringify(noted));
  return params.toString();
}

function notedIn(params: URLSearchParams): Partial<Noted> {
  try {
    return (JSON.parse(params.get(param) ?? '{}') as Partial<Noted> | null) ?? {};
  } catch {
    return {};
  }
}

/**
 * Returns stored choices with today's names. An attribute or an event type whose ID is gone goes by its name, since a change of type or a
 * new load makes the same thing again. So does everything in a base that was made from a dump, which gives new IDs.
 */
export function followed(stored: string, schema: Schema): string {
  const params = new URLSearchParams(stored);
  const { base, version = Infinity, ids } = notedIn(params);
  const isSameBase = base === storedOf(schema).Base && version <= storedOf(schema).Version;
  const follow: Rename = (kind, name) => {
    const id = isSameBase ? ids?.[`${kind} ${name}`] : undefined;
    const all = allOf(schema, kind);
    const [same, namesake] = [all.find(({ ID }) => ID === id), all.find(({ Name }) => Name === name)];
    const lost = `${name} (as it was saved)`;
    if (!same) return kind === 'segment' && id !== undefined && namesake ? lost : name;
    // Either an older thing has taken the name, or a dump has lowered its ID. Neither is guessed: the user chooses again.
    return namesake && Math.abs(namesake.ID) < Math.abs(same.ID) ? lost : same.Name;
  };
  return withNames(params, follow).toString();
}
