import { quoteName, quoteText, textOf, useQuery, useSchema, useZone } from '../../api';
import { isZone } from '../../mail/hours';
import { DurationInput, NumberInput, including, type Editing } from '../../mail/inputs';
import { withOptions, type Options } from '../../mail/options';
import { requoted, unquote } from '../../mail/text';
import { Checkbox, ContactsLink, Notice, Select, TextField, formatCount, formatTime, useNames } from '../../ui';
import { isCountry, zoneOfCountry } from './countries';
import { kindOf, noTime, withoutTiming } from './timing';

const kinds = [
  { id: 'now', label: 'Now' },
  { id: 'at', label: 'At a later time' },
  { id: 'local', label: 'In each recipient’s time zone', description: 'Such as 9:00 on everybody’s own clock' },
  { id: 'best', label: 'In each recipient’s best hour', description: 'The hour in which they usually open mail' },
  { id: 'batches', label: 'Gradually, in batches', description: 'A random part at a time' },
] as const;

export function TimingFields({ value: options, onChange }: Editing<Options>) {
  const [zone, names, attributes] = [useZone(), useNames(), useSchema().data?.attributes ?? []];
  const kind = kindOf(options);
  const set = (changes: Partial<Options>) => onChange(withOptions(options, changes));
  const clocks = [
    ...attributes.filter(isZone).map(({ name }) => ({ id: quoteName(name), label: names.attribute(name) })),
    ...attributes
      .filter(({ name, type }) => type === 'TEXT' && isCountry(name))
      .map(({ name }) => ({ id: zoneOfCountry(quoteName(name)), label: names.attribute(name) })),
  ];
  const { at = noTime } = options;
  const beginnings = {
    now: {},
    at: { at },
    local: { at, zone: clocks[0]?.id ?? '', next_day: 'TRUE' },
    best: { at, best_hour: 'TRUE' },
    batches: { at, batches: '4', batch_gap: '1h' },
  };
  const now = formatTime(new Date().toISOString(), zone).slice(0, 16);
  return (
    <>
      <div className="row fields">
        <Select label="Send" options={kinds} value={kind} onChange={(id) => onChange({ ...withoutTiming(options), ...beginnings[id] })} />
        {options.at && (
          <TextField
            label={`Day and time (${kind === 'local' ? 'on their clock' : zone})`}
            type="datetime-local"
            value={unquote(at).replace(' ', 'T')}
            onChange={(time) => set({ at: quoteText(time.replace('T', ' ')) })}
          />
        )}
        {kind === 'local' && (
          <Select
            label="Take their time zone from"
            options={including(clocks, requoted(options.zone ?? ''), 'as it is stored')}
            value={requoted(options.zone ?? '') || null}
            onChange={(id) => set({ zone: id })}
          />
        )}
      </div>
      {kind !== 'local' && /^'\d/.test(at) && unquote(at) < now && (
        <Notice tone="warning">
          That time has passed: it is {now} ({zone}). Mails that are overdue go out at once.
        </Notice>
      )}
      {kind === 'local' && (
        <>
          <Checkbox isSelected={options.next_day === 'TRUE'} onChange={(isOn) => set({ next_day: isOn ? 'TRUE' : undefined })}>
            Where that time has passed, wait for the next day
          </Checkbox>
          <p className="muted small">
            It reads zones such as Europe/Paris, or the codes and English names of the larger countries. Without either, {zone} is used.
          </p>
          {options.zone && <WithoutZone zone={options.zone} />}
        </>
      )}
      {(kind === 'best' || kind === 'batches') && (
        <Checkbox isSelected={!options.at} onChange={(isOn) => set({ at: isOn ? undefined : noTime })}>
          Begin at once
        </Checkbox>
      )}
      {kind === 'best' && (
        <p className="muted small">
          Within 24 hours, each gets it in the hour of their most opens. Those without opens get it at the beginning.
        </p>
      )}
      {kind === 'batches' && (
        <div className="row">
          <NumberInput label="Number of batches" value={options.batches ?? ''} onChange={(batches) => set({ batches })} /> batches, one
          every
          <DurationInput label="Time between batches" value={options.batch_gap ?? ''} onChange={(gap) => set({ batch_gap: gap })} />
        </div>
      )}
    </>
  );
}

/** Counts the contacts for whom an expression gives no zone. */
function WithoutZone({ zone }: { zone: string }) {
  const [condition, ofBase] = [`(${zone}) IS NULL`, useZone()];
  const count = textOf(useQuery(`COUNT ${condition}`).data?.rows[0]?.[0]);
  return (
    Number(count) > 0 && (
      <Notice tone="warning">
        <div>
          No time zone is known for{' '}
          <ContactsLink condition={condition} title="Without a time zone">
            {formatCount(count, 'contact')}
          </ContactsLink>
          . Those of them in the audience get it by the clock of {ofBase}.
        </div>
      </Notice>
    )
  );
}
