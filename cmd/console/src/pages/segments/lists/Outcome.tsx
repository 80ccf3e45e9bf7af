import { Button, Figures, Plain, download, formatCount, formatNumber, href } from '../../../ui';
import { csvOf } from '../../../ui/csv';
import type { Matched } from './match';

const missesShown = 100;

function remarksOn({ heading, repeats, shared, blanks }: Matched): string[] {
  return [
    heading !== undefined && `“${heading}” was taken as the heading.`,
    repeats > 0 && `${formatCount(repeats, 'value is a repeat', 'values are repeats')}.`,
    blanks > 0 && `${formatCount(blanks, 'row has', 'rows have')} no value.`,
    shared > 0 && `${formatCount(shared, 'value belongs', 'values belong')} to several contacts, who are all taken.`,
  ].filter((remark) => remark !== false);
}

function Values({ label, values }: { label: string; values: string[] }) {
  return (
    <ul className="misses" aria-label={label} tabIndex={0}>
      {values.slice(0, missesShown).map((value) => (
        <li key={value}>
          <Plain>{value}</Plain>
        </li>
      ))}
      {values.length > missesShown && <li className="muted">and {formatNumber(values.length - missesShown)} more</li>}
    </ul>
  );
}

const save = (title: string, values: string[]) =>
  download(new Blob([csvOf({ head: [title], texts: 1, rows: values.map((value) => [value]) })]), `${title.replaceAll(' ', '-')}.csv`);

/** Whom a list finds, which of its values find nobody, and which addresses are not looked for. */
export function Outcome({ matched, onEveryColumn }: { matched: Matched; onEveryColumn: () => void }) {
  const { ids, misses, passedOver } = matched;
  const remarks = remarksOn(matched).join(' ');
  return (
    <>
      <Figures
        figures={[
          { label: 'Contacts found', value: formatNumber(ids.length) },
          { label: 'Not found', value: formatNumber(misses.length) },
        ]}
      />
      {remarks && (
        <p className="muted">
          <Plain>{remarks}</Plain>
        </p>
      )}
      {misses.length > 0 && (
        <>
          <Values label="Not found" values={misses} />
          <div className="row">
            <Button onPress={() => save('not found', misses)}>Download the {formatNumber(misses.length)} not found</Button>
            <p className="muted small">
              They are left out. To make contacts of them, <a href={href(['data', 'load'])}>load them under Data</a> first.
            </p>
          </div>
        </>
      )}
      {passedOver.length > 0 && (
        <details open={passedOver.length < ids.length}>
          <summary>{formatCount(passedOver.length, 'address in another column is', 'addresses in other columns are')} not used</summary>
          <div className="stack">
            <Values label="In other columns" values={passedOver} />
            <div className="row">
              <Button onPress={onEveryColumn}>Use all columns</Button>
              <Button onPress={() => save('in other columns', passedOver)}>Download them</Button>
            </div>
          </div>
        </details>
      )}
    </>
  );
}
