import { Words } from '../../ui';
import { useAllowed, useFieldName } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import { attributesOf } from '../model/vocabulary';
import { isWhole } from '../model/write';
import { Choice, DayInput, DurationInput, Input, Remove, type Choices } from './chips';
import { member, useForm, type Editing } from './context';
import { Operand } from './Operand';

export const timeframeLabels: Record<draft.TimeframeKind, string> = {
  ever: 'at any time',
  within: 'in the last',
  within_next: 'in the next',
  before_ago: 'longer ago than',
  between_ago: 'between',
  today: 'today',
  yesterday: 'yesterday',
  this: 'in this calendar',
  last: 'in the previous',
  each_of: 'in each of the previous',
  since: 'since the day',
  before: 'before the day',
  range: 'from the day',
  within_after: 'within',
  within_before: 'within',
};

/** The words of the list, where those of the sentence do not tell the kinds apart. */
const explained: Partial<typeof timeframeLabels> = {
  between_ago: 'between … and … ago',
  within_after: 'within … after …',
  within_before: 'within … before …',
};

export function timeframeChoices(without: draft.TimeframeKind[]): Choices<draft.TimeframeKind> {
  const kinds = (Object.keys(timeframeLabels) as draft.TimeframeKind[]).filter((kind) => !without.includes(kind));
  return kinds.map((kind) => [kind, explained[kind] ?? timeframeLabels[kind]]);
}

export function withKind(timeframe: draft.Timeframe, kind: draft.TimeframeKind): draft.Timeframe {
  return { ...timeframe, kind, periods: kind === 'each_of' && timeframe.periods === '1' ? '3' : timeframe.periods };
}

/** When events took place. `without` names the kinds that the row cannot have. */
export function Timeframe({ without = [], ...editing }: Editing<draft.Timeframe> & { without?: draft.TimeframeKind[] }) {
  const { value, onChange } = editing;
  const choices = timeframeChoices(['within_next', ...without]);
  return (
    <span className="phrase">
      <Choice
        label="When"
        words={timeframeLabels[value.kind]}
        choices={choices}
        value={value.kind}
        onChange={(kind) => onChange(withKind(value, kind))}
      />
      <TimeframeDetails {...editing} />
    </span>
  );
}

/** What follows the kind of a timeframe. */
export function TimeframeDetails(editing: Editing<draft.Timeframe>) {
  const zone = member(editing, 'zone');
  return (
    <>
      <Range {...editing} />
      {zone.value !== undefined && editing.value.kind !== 'ever' && (
        <>
          <Words>in the time zone</Words> <Input label="Time zone" value={zone.value} onChange={zone.onChange} />
          <Remove label="Remove the time zone" onPress={() => zone.onChange(undefined)} />
        </>
      )}
    </>
  );
}

const calendarUnits: draft.CalendarUnit[] = ['day', 'week', 'month', 'quarter', 'year'];

function Range(editing: Editing<draft.Timeframe>) {
  const { kind, periods } = editing.value;
  const length = <DurationInput label="Length" {...member(editing, 'length')} />;
  const unit = (words: (unit: string) => string) => (
    <Choice label="Calendar unit" choices={calendarUnits.map((id) => [id, words(id)])} {...member(editing, 'unit')} />
  );
  switch (kind) {
    case 'ever':
    case 'today':
    case 'yesterday':
      return null;
    case 'within':
    case 'within_next':
    case 'before_ago':
      return length;
    case 'between_ago':
      return (
        <Words values={{ first: length, second: <DurationInput label="End" {...member(editing, 'until')} /> }}>
          {'{first} and {second} ago'}
        </Words>
      );
    case 'this':
      return unit((id) => id);
    case 'last':
    case 'each_of':
      return (
        <>
          <Input label="Periods" valid={isWhole} {...member(editing, 'periods')} />
          {unit((id) => `calendar ${id}${periods === '1' ? '' : 's'}`)}
        </>
      );
    case 'since':
    case 'before':
      return <DayInput label="Day" {...member(editing, 'from')} />;
    case 'range':
      return (
        <>
          <DayInput label="First day" {...member(editing, 'from')} /> <Words>to</Words>{' '}
          <DayInput label="Last day" {...member(editing, 'to')} />
        </>
      );
    case 'within_after':
    case 'within_before':
      return (
        <>
          {length} <Words>{kind === 'within_after' ? 'after' : 'before'}</Words> <Anchor {...member(editing, 'anchor')} />
        </>
      );
  }
}

/** A moment of the contact: an attribute, or the time of the first or latest of some events. */
function Anchor({ value, onChange }: Editing<draft.Operand | undefined>) {
  const { schema } = useForm();
  const times = attributesOf(schema).filter(({ kind }) => kind === 'time');
  const nameOf = useFieldName(times);
  const moments = times.filter(useAllowed().field);
  if (value && value.kind !== 'field') return <Operand scope={{}} value={value} onChange={onChange} />;
  const choices: Choices<string> = [
    ...moments.map(({ path }) => [JSON.stringify(path), nameOf(path)] as const),
    ['first', 'the first event of a type'],
    ['last', 'the latest event of a type'],
  ];
  const choose = (id: string) =>
    onChange(id.startsWith('[') ? blank.field(JSON.parse(id) as string[]) : { ...blank.aggregate(id), property: ['time'] });
  return (
    <Choice
      label="Moment"
      words={value ? nameOf(value.path) : 'choose a moment'}
      choices={choices}
      value={value ? JSON.stringify(value.path) : ''}
      onChange={choose}
    />
  );
}
