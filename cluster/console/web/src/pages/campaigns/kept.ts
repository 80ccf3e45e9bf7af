// What a campaign was made of, which a copy, the mail to the rest of a test, and a move begin with. A plan stores only its contacts.
import { useRemote, type Client, type Remote, type Schema } from '../../api';
import { checkText, checkTree } from '../../builder/check';
import { read } from '../../builder/model/read';
import { write } from '../../builder/model/write';
import { allOf } from '../triggers/conditions';
import { terms } from '../triggers/text';
import { missedBy, type Consent } from './consent';
import type { Plan } from './plan';
import { hasSettings, readSetting, storeSetting } from './settings';
import { atOnce, readTiming, type Timing } from './timing';

export type Kept = Omit<Plan, 'name'>;

const audienceSetting = (name: string, isTest: boolean) => `audience of the ${isTest ? 'test' : 'campaign'} ${name}`;
const timingSetting = (name: string) => `timing of ${name}`;

export const keepTiming = (client: Client, schema: Schema, name: string, timing: Timing): Promise<void> =>
  storeSetting(client, schema, timingSetting(name), timing);

export async function keepPlan(client: Client, schema: Schema, { name, onlyIf, timing, via, ...rest }: Plan): Promise<void> {
  const { text } = await checkTree(client, write(onlyIf).tree);
  const audience = { ...rest, condition: text, via: typeof via === 'object' ? via.name.trim() : via };
  await storeSetting(client, schema, audienceSetting(name.trim(), rest.testPercent !== undefined), audience);
  await keepTiming(client, schema, name.trim(), timing);
}

export function useKeptTiming(schema: Schema, name: string): Remote<Timing | null> {
  return useRemote(
    hasSettings(schema) ? timingSetting(name) : '',
    async (client, signal) => readTiming(await readSetting(client, schema, timingSetting(name), signal)) ?? null,
  );
}

/** It also leaves out the refusals that have come since. Undefined if nothing is stored, or it no longer fits the base. */
export async function loadKept(
  client: Client,
  schema: Schema,
  { name, isTest }: { name: string; isTest: boolean },
  consent: Consent,
  signal: AbortSignal,
): Promise<Kept | undefined> {
  const stored = (await readSetting(client, schema, audienceSetting(name, isTest), signal)) ?? {};
  const text = (key: string) => (typeof stored[key] === 'string' ? stored[key] : undefined);
  const list = (key: string) => (Array.isArray(stored[key]) ? stored[key].map(String) : []);
  const [segment, condition] = [text('segment'), text('condition')];
  if (segment === undefined || condition === undefined) return undefined;
  const asked = terms(condition);
  const { tree, error } = await checkText(client, allOf([...asked, ...missedBy(asked, consent).map(({ term }) => term)]), signal);
  if (error) return undefined;
  const timing = readTiming(await readSetting(client, schema, timingSetting(name), signal)) ?? atOnce;
  return {
    segment,
    alsoTo: list('alsoTo'),
    notTo: list('notTo'),
    onlyIf: read(tree),
    without: list('without'),
    testPercent: text('testPercent'),
    heldPercent: text('heldPercent') ?? '10',
    timing: { ...timing, time: '' },
    via: text('via'),
  };
}
