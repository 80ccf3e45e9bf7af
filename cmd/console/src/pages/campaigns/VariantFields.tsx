import { NumberInput, Several, including, type Editing } from '../../mail/inputs';
import { withOptions, type Options } from '../../mail/options';
import { requoted, unquote } from '../../mail/text';
import { Plain, Select } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { restOf, segmentsOf, sharesOf, variantWords, waterfallOf } from './variants';

const ways = [
  { id: 'one', label: 'The same for everybody' },
  { id: 'segments', label: 'One for each segment' },
  { id: 'split', label: 'An A/B test' },
];

export function VariantFields({ value: options, onChange }: Editing<Options>) {
  const offered = useSegmentOptions().data ?? [];
  const [segments, shares] = [segmentsOf(options.variant), sharesOf(options)];
  const set = (changes: Partial<Options>) => onChange(withOptions(options, changes));
  const way = options.split ? 'split' : segments ? 'segments' : options.variant ? 'stored' : 'one';
  const choose = (id: string) =>
    set({ split: id === 'split' ? '(A = 50, B = 50)' : undefined, variant: id === 'segments' ? '' : undefined });
  const setShare = (i: number, typed: string) =>
    set({ split: `(${shares.map(({ name, percent }, k) => `${name} = ${k === i ? typed : percent}`).join(', ')})` });
  return (
    <>
      <div className="row fields">
        <Select
          label="Variants"
          options={including(ways, way, variantWords(options))}
          value={way}
          onChange={(id) => id !== way && choose(id)}
        />
      </div>
      {segments && (
        <>
          <Several
            label="Add a segment"
            options={offered}
            value={segments.map(requoted)}
            onChange={(chosen) => set({ variant: waterfallOf(chosen) })}
          />
          <p className="muted small">A contact’s variant is the name of the first of these segments that has them, or else “others”.</p>
        </>
      )}
      {shares.map(({ name, percent }, i) => (
        <div key={name} className="row">
          <Plain>{`${unquote(name)} goes to`}</Plain>
          <NumberInput label={`${unquote(name)} in percent`} value={percent} onChange={(typed) => setShare(i, typed)} /> % of the contacts
        </div>
      ))}
      {options.split && (
        <p className="muted small">
          Nobody gets both.{' '}
          {restOf(options) > 0
            ? `The other ${restOf(options)} % get nothing, until you send them the better one.`
            : 'With smaller shares, you can send the better one to the rest afterwards.'}
        </p>
      )}
    </>
  );
}
