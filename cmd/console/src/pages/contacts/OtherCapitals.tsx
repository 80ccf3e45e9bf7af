import { quoteName, quoteText, textOf, useQuery } from '../../api';
import { Notice, Plain } from '../../ui';

/** Warns of values for a list such as the tags that contacts have in other capitals: a condition on one misses the other. */
export function OtherCapitals({ attribute, values }: { attribute: string; values: string[] }) {
  const stored = `unnest(${quoteName(attribute)})`;
  const wanted = values.map((value) => quoteText(value.toLowerCase())).join(', ');
  const { data } = useQuery(`SELECT ${stored}, count(*) FROM contacts GROUP BY 1 HAVING lower(${stored}) IN (${wanted})`);
  const known = data?.rows.map(([value]) => textOf(value)) ?? [];
  return values
    .filter((value) => !known.includes(value))
    .map((value) => {
      const twin = [...known, ...values].find((other) => other !== value && other.toLowerCase() === value.toLowerCase());
      return (
        twin && (
          <Notice key={value} tone="warning">
            <Plain>{`“${value}” is saved beside “${twin}”. Capitals count, so a segment that asks for one misses the other.`}</Plain>
          </Notice>
        )
      );
    });
}
