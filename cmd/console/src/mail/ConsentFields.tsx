// Asks who has agreed. No answer is guessed from what the columns are called.
import { quoteName, quoteText, textOf, useQuery, useSchema, type Cell } from '../api';
import * as blank from '../builder/model/blank';
import type { Group } from '../builder/model/draft';
import { Checkbox, Loaded, Notice, Plain, Select, formatCount, useNames } from '../ui';
import { ConditionRows } from './ConditionRows';
import type { Editing } from './inputs';
import { areFinished, conditionOf } from './rows';

/** `tests` are the conditions for the values that mean yes. `everybody` is about today's contacts, while `service` is a rule for all. */
export type Consent =
  { kind: 'open' | 'everybody' | 'service' } | { kind: 'column'; attribute: string; tests: string[] } | { kind: 'rows'; rows: Group };

const mostValues = 12;

/** It is empty while the question is not answered. `attribute` is where the answer `everybody` is stored. */
export function consentText(consent: Consent, attribute: string): string {
  if (consent.kind === 'column') return consent.tests.join(' OR ');
  if (consent.kind === 'rows') return areFinished(consent.rows) ? conditionOf(consent.rows) : '';
  return { open: '', everybody: quoteName(attribute), service: 'TRUE' }[consent.kind];
}

export function ConsentFields({ value: consent, onChange }: Editing<Consent>) {
  const [names, attributes] = [useNames(), useSchema().data?.attributes ?? []];
  const columns = attributes.filter(({ type }) => ['BOOL', 'TEXT', 'INT'].includes(type));
  const options = [
    ...columns.map(({ name }) => ({ id: `:${name}`, label: names.attribute(name) })),
    { id: 'rows', label: 'Several columns, or events…' },
    { id: 'everybody', label: 'None: everybody here has agreed', description: 'Those who come later are asked about when you load them.' },
    { id: 'service', label: 'None: it is service mail', description: 'Such as receipts. It also reaches all who come later.' },
  ];
  const choose = (id: string) => {
    if (id === 'rows') onChange({ kind: id, rows: blank.group() });
    else if (id === 'everybody' || id === 'service') onChange({ kind: id });
    else onChange({ kind: 'column', attribute: id.slice(1), tests: [] });
  };
  const chosen = consent.kind === 'column' ? `:${consent.attribute}` : consent.kind;
  return (
    <>
      <Select label="Column with the consent" options={options} value={chosen === 'open' ? null : chosen} onChange={choose} />
      {consent.kind === 'service' && (
        <Notice tone="warning">This reaches everybody who has not unsubscribed, including guests and those who never agreed.</Notice>
      )}
      {consent.kind === 'rows' && (
        <ConditionRows label="These contacts have agreed" value={consent.rows} onChange={(rows) => onChange({ ...consent, rows })} />
      )}
      {consent.kind === 'column' && (
        <Values key={chosen} attribute={consent.attribute} value={consent.tests} onChange={(tests) => onChange({ ...consent, tests })} />
      )}
    </>
  );
}

function choiceOf(column: string, type: string | undefined, cell: Cell): { test: string; label: string } {
  if (cell === null) return { test: `${column} IS NULL`, label: 'no value' };
  if (typeof cell === 'boolean') return cell ? { test: column, label: 'yes' } : { test: `NOT ${column}`, label: 'no' };
  return { test: `${column} = ${type === 'INT' ? textOf(cell) : quoteText(textOf(cell))}`, label: `“${textOf(cell)}”` };
}

function Values({ attribute, value: tests, onChange }: Editing<string[]> & { attribute: string }) {
  const column = quoteName(attribute);
  const values = useQuery(`SELECT ${column}, count(*) FROM contacts GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${mostValues}`);
  return (
    <Loaded remote={values}>
      {({ columns, rows }) => (
        <div className="field" role="group" aria-label="Values that mean consent">
          <span className="label">Which values mean that a contact has agreed?</span>
          {rows.map(([cell = null, count]) => {
            const { test, label } = choiceOf(column, columns[0]?.type, cell);
            const toggle = (isOn: boolean) => onChange(isOn ? [...tests, test] : tests.filter((other) => other !== test));
            return (
              <Checkbox key={test} isSelected={tests.includes(test)} onChange={toggle}>
                <Plain>{label}</Plain> <span className="muted">({formatCount(textOf(count), 'contact')})</span>
              </Checkbox>
            );
          })}
        </div>
      )}
    </Loaded>
  );
}
