import { expect, test } from 'vitest';
import type { Schema } from '../../api';
import { numberGrouping, roundWidth } from './fields/distribution';
import { expressionOf, kinds, measureOf, type Measure } from './fields/measure';
import { offersOf } from './load/answers';
import { optionText, optionsIn, withOption } from './load/options';
import { fieldsOf, type Answer, type Plan } from './load/plan';
import { copyStatement } from './load/statement';
import { definitionOf, originsOf, sourceStatement } from './sources/definition';

const empty = { attributes: [], event_types: [] } as unknown as Schema;
const contacts: Plan = { columns: ['nr', 'a', 'b'], event: null, contact: 'nr', edits: [], computed: [], options: [] };

test('a plan becomes a statement in which every name and value is quoted', () => {
  const options = [
    { name: 'null', value: "n'a" },
    { name: 'header', value: 'false' },
    { name: 'triggers', value: 'false) AGAIN' },
  ];
  expect(
    copyStatement("it's.csv", { ...contacts, event: 'a b', contact: 'E"mail', by: 'email', time: 'when', options }, empty, {
      dryRun: true,
      skip: true,
    }),
  ).toBe(
    `COPY "a b" FROM 'it''s.csv' (*, contact BY email = "E""mail", time = "when") ` +
      `WITH (null = 'n''a', header = false, triggers = 'false) AGAIN', dry_run) ON ERROR SKIP`,
  );
  const events = { ...contacts, event: 'buy', options: [{ name: 'rows', value: 'repeat' }] };
  expect(copyStatement('a.csv', events, empty, {})).toContain("WITH (rows = 'repeat')");
  expect(copyStatement('a.csv', events, empty, { again: true })).not.toContain('rows');
  expect(copyStatement('a.csv', { ...contacts, time: 'left over' }, empty, {})).toBe(`COPY contacts FROM 'a.csv' (*, id = nr)`);
});

test('a column that is left out is not mentioned, and one that a formula uses is still loaded', () => {
  const statementOf = (changes: Partial<Plan>) => copyStatement('a.csv', { ...contacts, ...changes }, empty, {});
  expect(statementOf({ edits: [{ column: 'a', isLeftOut: true }] })).toContain('(id = nr, b = b)');
  const formula = { kind: 'calculation', x: { column: 'a' }, sign: '*', y: { number: '1) AGAIN' } } as const;
  expect(statementOf({ computed: [{ name: 'c', formula }] })).toContain(`(*, id = nr, a = a, c = a * '1) AGAIN')`);
});

test('an answer about consent is written so that it lifts no opt-out, and takes the place of the file’s own column', () => {
  const statementOf = (answer: Answer) =>
    copyStatement('a.csv', { ...contacts, agreements: [{ attribute: 'a', yes: 'TRUE', no: 'FALSE', answer }] }, empty, {});
  expect(statementOf({ kind: 'all' })).toContain("(id = nr, b = b, a = TRUE) WITH (keep_opt_outs = 'a')");
  expect(statementOf({ kind: 'none' })).toMatch(/\(id = nr, b = b\)$/);
  expect(statementOf({ kind: 'stored' })).toMatch(/\(\*, id = nr\)$/);
  expect(
    statementOf({
      kind: 'column',
      column: 'a',
      meanings: [
        ["it's", 'yes'],
        ['n', 'no'],
        ['?', 'neither'],
      ],
    }),
  ).toContain("(*, id = nr, a = CASE WHEN lower(trim(a)) IN ('it''s') THEN TRUE WHEN lower(trim(a)) IN ('n') THEN FALSE END)");
});

test('each computed attribute of the form is read back as it was written', () => {
  for (const [kind, about] of Object.entries(kinds)) {
    const property = 'takes' in about ? 'net (€)' : undefined;
    const measure = { kind, event: 'a "b"', property, only: { property: 'shop', value: "it's $1" }, days: '90' } as Measure;
    expect(measureOf(expressionOf(measure) ?? '')).toEqual(measure);
  }
  expect(measureOf('count(purchase) + 1')).toBeUndefined();
});

test('a source keeps what the form has no field for, but never its hidden secret', () => {
  const mapping = `(a = concat(b, ', '), "c,d" = 1)`;
  const definition = definitionOf({
    name: 's',
    kind: 'webhook',
    into: 'mail',
    mapping,
    where: 'x > 1',
    options: "preset = mailgun, secret = '***'",
  });
  expect(definition && sourceStatement(definition, false)).toBe(
    `CREATE OR REPLACE SOURCE s WEBHOOK INTO mail ${mapping} WHERE x > 1 WITH (preset = mailgun)`,
  );
  expect(originsOf('shop.example, http://a.example:81/cart')).toEqual(['https://shop.example', 'http://a.example:81']);
});

test('an answer replaces an earlier one, unless the option may be repeated', () => {
  const twice = (name: string) => withOption([{ name, value: 'a' }], { name, value: 'b' }).map(({ value }) => value);
  expect([twice('dates'), twice('null')]).toEqual([['b'], ['a', 'b']]);
});

test('numbers fall into round ranges whose edges are exact', () => {
  expect([1206.49, 14, 0.9].map((span) => roundWidth(span, 14))).toEqual([100, 1, 0.1]);
  expect(numberGrouping('x', 'FLOAT', 0, 0.9)?.label('2')).toBe('0.2 to under 0.3');
  expect(numberGrouping('x', 'INT', 0, 9)?.term).toBe('x');
  expect([numberGrouping('x', 'INT', 5, 5), numberGrouping('x', 'INT', 0, 2 ** 60), numberGrouping('x', 'INT', NaN, NaN)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});

test('a column with a usual name in another language fills the attribute, unless that is ambiguous', () => {
  const attributes = ['first_name', 'LastName', 'country', 'phone', 'telephone'].map((name) => ({ name, type: 'TEXT' }));
  const schema = { ...empty, attributes };
  const targets = (columns: string[], more: Partial<Plan> = {}) =>
    fieldsOf({ ...contacts, columns, ...more }, schema).map(({ name }) => name);
  expect(targets(['Prénom', 'Nachname', 'Land', 'Stadt', 'Telefon'])).toEqual(['first_name', 'LastName', 'country', 'Stadt', 'Telefon']);
  expect(targets(['Vorname', 'Nombre', 'Land', 'Country'])).toEqual(['Vorname', 'Nombre', 'Land', 'country']);
  expect(targets(['Land', 'a'], { edits: [{ column: 'a', name: 'country' }] })).toEqual(['Land', 'country']);
  expect(copyStatement('a.csv', { ...contacts, columns: ['nr', 'Vorname'] }, schema, {})).toContain('(*, id = nr, first_name = "Vorname")');
});

test('the options of an answer are written back as they came', () => {
  const written = [`decimal = 'a''s=,'`, `decimal = 'net=,'`, 'key = ("no)", line)', 'key = ()', `accept = 'ids'`];
  expect(optionsIn(written.join(', ')).map(optionText)).toEqual(written);
  expect(optionsIn('allow_removal').map(optionText)).toEqual(['allow_removal = true']);
  expect(optionsIn(written.join(', ')).reduce(withOption, []).map(optionText)).toEqual(written.toSpliced(2, 1));
  expect(optionText({ name: 'key', value: '(a), strict, key = (b)' })).toBe(`key = '(a), strict, key = (b)'`);
});

test('a user who may not store what the rows are says it for one file', () => {
  const statement = "ALTER EVENT buy WITH (rows = 'corrected')";
  const question = { code: 'changed_rows', answers: [{ name: 'corrected', meaning: 'they are corrections', statement }] };
  const label = 'They are corrections';
  expect(offersOf(question, true)).toEqual([{ label, statements: [statement], options: [] }]);
  expect(offersOf(question, false)).toEqual([{ label, statements: [], options: [{ name: 'rows', value: 'corrected', label }] }]);
});
