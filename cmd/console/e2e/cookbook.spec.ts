// Every condition of the cookbook opens in the builder and is saved unchanged.
import { readFileSync } from 'node:fs';
import { quoteTree, records, textOf, type Client } from '../src/api';
import { checkText } from '../src/builder/check';
import type { Row } from '../src/builder/model/draft';
import { read } from '../src/builder/model/read';
import { write } from '../src/builder/model/write';
import { builderLink, conditions } from './clicks';
import { clientOf, createBase, expect, test } from './harness';

const reference = (name: string) => readFileSync(new URL(`../../../docs/reference/${name}`, import.meta.url), 'utf8');
const statementsOf = (script: string) =>
  script.split('\n').flatMap((line) => /^(?!USE |CREATE BASE )([A-Z].*);( --.*)?$/.exec(line)?.[1] ?? []);

const recipes = [...reference('cookbook.md').matchAll(/### (.*)\n\n```sql answers\nUSE (\w+);\n([^`]*)```/g)].map(
  ([, title = '', base = '', script = '']) => {
    const statements = statementsOf(script);
    const condition = (statements.pop() ?? '').replace(/^COUNT | AS OF '[^']*'$/g, '');
    const setUp =
      reference('cookbook.muster')
        .split('\n\n')
        .find((part) => part.includes(`USE ${base};`)) ?? '';
    return { title, base, condition, definitions: [...statementsOf(setUp).filter((s) => s.startsWith('CREATE')), ...statements] };
  },
);

const treeOf = async (client: Client, condition: string) => (await checkText(client, condition)).tree;
const verbatim = (row: Row): boolean => row.kind === 'verbatim' || (row.kind === 'group' && row.rows.some(verbatim));

test('the rows of every recipe make its tree again, and few are text', async () => {
  expect(recipes.length).toBe(reference('cookbook.md').split('\n### ').length - 1);
  const client = clientOf('demo'); // the server reads a condition also where its names are unknown
  const asText: string[] = [];
  for (const { base, condition } of recipes) {
    const tree = await treeOf(client, condition);
    const draft = read(tree);
    const written = write(draft);
    expect([...written.unfinished], condition).toEqual([]);
    expect(tree, condition).toBeDefined();
    expect(await treeOf(client, quoteTree(written.tree)), condition).toEqual(tree);
    if (verbatim(draft)) asText.push(base);
  }
  expect(asText).toEqual(['s14', 's16', 's71', 's76', 's77', 's83']);
});

for (const { title, base, condition, definitions } of recipes) {
  test(`a recipe is saved unchanged after an edit beside it: ${title}`, { tag: '@slow' }, async ({ page }) => {
    const client = await createBase(base, ...definitions);
    await page.goto(builderLink(base, 'new', condition));
    const root = conditions(page);
    await root.add('group');
    await root.press('Remove this condition');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('textbox', { name: 'Name', exact: true }).last().fill('recipe');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await expect(page.getByRole('heading', { name: 'recipe' })).toBeVisible();
    const saved = records(await client.query('SHOW SEGMENTS')).find(({ segment }) => segment === 'recipe');
    expect(await treeOf(client, textOf(saved?.condition))).toEqual(await treeOf(client, condition));
  });
}
