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

/** Whom a list finds, and which of its values find nobody. */
export function Outcome({ matched }: { matched: Matched }) {
  const { ids, misses } = matched;
  const remarks = remarksOn(matched).join(' ');
  const save = () => download(new Blob([csvOf({ head: ['not found'], texts: 1, rows: misses.map((value) => [value]) })]), 'not-found.csv');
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
          <ul className="misses" aria-label="Not found" tabIndex={0}>
            {misses.slice(0, missesShown).map((value) => (
              <li key={value}>
                <Plain>{value}</Plain>
              </li>
            ))}
          </ul>
          <div className="row">
            <Button onPress={save}>Download the {formatNumber(misses.length)} not found</Button>
            <p className="muted small">
              They are left out. To make contacts of them, <a href={href(['data', 'load'])}>load them under Data</a> first.
            </p>
          </div>
        </>
      )}
    </>
  );
}
