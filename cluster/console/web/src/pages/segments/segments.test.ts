import { expect, test } from 'vitest';
import { Client } from '../../api';
import { createStatement, type Saved } from './saved';
import { nothingWatched, watch } from './watch';

test('a watch goes on after its last whole line, and stops at an error that does not pass', async () => {
  const line = (contact: string, position: string) => JSON.stringify({ contact, transition: 'entered', at: '', position });
  const answers = [
    `${line('anna', 'p1')}\n${line('ben', 'p2').slice(0, 20)}`,
    `${line('ben', 'p2')}\n{"@error":{"code":"UNKNOWN_NAME","message":"gone"}}\n`,
  ];
  const asked: unknown[] = [];
  const client = new Client((_, { body }) => {
    asked.push(JSON.parse(body as string));
    return Promise.resolve(new Response(answers.shift()));
  }, 'shop');
  let seen = nothingWatched;
  await watch(client, { segment: 'vip', fields: ['e-mail'] }, (newest) => (seen = newest), new AbortController().signal, 0);
  expect(asked).toEqual([
    { statement: 'WATCH SEGMENT vip WITH (fields = ("e-mail"))' },
    { statement: `WATCH SEGMENT vip FROM 'p1' WITH (fields = ("e-mail"))` },
  ]);
  expect(seen).toMatchObject({ state: 'ended', entered: 2, latest: [{ contact: 'ben' }, { contact: 'anna' }] });
});

test('a live segment that is replaced names its version, and keeps how often it is refreshed', () => {
  const saved = { refresh: '6h', version: 'v1' } as Saved;
  expect(createStatement('a b', 'live', 'vip', saved, ['dry_run'])).toBe(
    `CREATE OR REPLACE LIVE SEGMENT "a b" AS vip REFRESH EVERY 6h WITH (if_version = 'v1', dry_run)`,
  );
  expect(createStatement('a', 'plain', 'vip', saved)).toBe(`CREATE OR REPLACE SEGMENT a AS vip WITH (if_version = 'v1')`);
});
