import { visible } from './format';

/** Names the unit that the durations among some columns have in a file. */
export function DurationNote({ columns }: { columns: readonly { name: string; type: string }[] }) {
  const names = columns.filter(({ type }) => type === 'DURATION').map(({ name }) => visible(name));
  if (names.length === 0) return null;
  return (
    <p className="muted small">
      {names.join(', ')}: a duration is downloaded as milliseconds in Parquet, and elsewhere as a text such as 30d. Divide it by 1d for a
      number of days.
    </p>
  );
}
