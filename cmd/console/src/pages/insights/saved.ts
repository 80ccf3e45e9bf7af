// Saved insights. A shared one is a row of a look-up of the base, and any other is in the browser's storage.
import { inSteps, quoteText, storedOf, textOf, useAccess, useClient, useRemote, useSchema, type Remote } from '../../api';
import { followed, withIds } from './following';

export type Place = 'shared' | 'browser';

export interface Saved {
  name: string;
  place: Place;
  /** The part of the link that names the kind of insight. */
  kind: string;
  /** The parameters of the link, with today's names. */
  choices: string;
}

const lookup = 'console_insights';
/** A look-up joins the events that have a property of its key's name, and none has this one. */
const lookupKey = 'console_insight_name';

export const placeLabels: Record<Place, string> = { shared: 'Shared with colleagues', browser: 'Only in this browser' };

function inBrowser(key: string): Saved[] {
  try {
    const rows = JSON.parse(localStorage.getItem(key) ?? '[]') as Saved[];
    return rows.map(({ name, kind, choices }) => ({ name: String(name), kind: String(kind), choices: String(choices), place: 'browser' }));
  } catch {
    return [];
  }
}

export interface Shelf {
  all: Remote<Saved[]>;
  maySeeShared: boolean;
  mayShare: boolean;
  /** Replaces the one of the same name and place. */
  put: (saved: Saved) => Promise<void>;
  remove: (saved: Saved) => Promise<void>;
}

export function useShelf(): Shelf {
  const client = useClient();
  const access = useAccess();
  const schema = useSchema().data;
  const storageKey = `muster.insights.${JSON.stringify([client.base, access.name])}`;
  const exists = schema?.lookups?.some(({ name }) => name === lookup) ?? false;
  // The server asks for these roles, since a look-up may have personal values. So may the filters of an insight.
  const maySeeShared = access.can('read') && (access.can('personal') || !schema?.attributes.some(({ personal }) => personal));
  const mayShare = maySeeShared && access.can('ingest') && (exists || access.can('define'));

  const all = useRemote(schema ? JSON.stringify([storageKey, exists, maySeeShared, storedOf(schema).Version]) : null, async (_, signal) => {
    const answer = exists && maySeeShared ? await client.query(`SELECT ${lookupKey}, kind, choices FROM ${lookup}`, { signal }) : undefined;
    const rows = answer?.rows.map((row) => row.map(textOf)) ?? [];
    const shared = rows.map(([name = '', kind = '', choices = '']): Saved => ({ name, kind, choices, place: 'shared' }));
    const current = [...shared, ...inBrowser(storageKey)].map((saved) =>
      schema ? { ...saved, choices: followed(saved.choices, schema) } : saved,
    );
    return current.sort((a, b) => a.name.localeCompare(b.name));
  });
  const replaceInBrowser = (name: string, ...by: Saved[]) =>
    localStorage.setItem(storageKey, JSON.stringify([...inBrowser(storageKey).filter((saved) => saved.name !== name), ...by]));
  return {
    all,
    maySeeShared,
    mayShare,
    put: async (given) => {
      const saved = schema ? { ...given, choices: withIds(given.choices, schema) } : given;
      if (saved.place === 'browser') return replaceInBrowser(saved.name, saved);
      const create = `CREATE LOOKUP IF NOT EXISTS ${lookup} (kind TEXT, choices TEXT) KEY ${lookupKey}`;
      const store = `UPSERT LOOKUP ${lookup} ${quoteText(saved.name)} (kind = ${quoteText(saved.kind)}, choices = ${quoteText(saved.choices)})`;
      await inSteps([
        ...(exists ? [] : [{ run: () => client.query(create), done: 'an empty place for shared insights is made' }]),
        { run: () => client.query(store), done: 'the insight is saved' },
      ]);
    },
    remove: async ({ name, place }) => {
      if (place === 'browser') return replaceInBrowser(name);
      await client.query(`DELETE LOOKUP ${lookup} ${quoteText(name)}`);
    },
  };
}
