// The rows about what contacts have, what they belong to, and how they stand among the others.

import { useContext } from 'react';
import { records, textOf, useQuery } from '../../api';
import { Words } from '../../ui';
import { FittingContext, useAllowed } from '../fitting';
import * as blank from '../model/blank';
import type * as draft from '../model/draft';
import { isAmount, isPercentage } from '../model/write';
import { Add, Choice, DurationInput, Input, type Choices } from './chips';
import { member, useForm, type Editing } from './context';
import { EventsPicker, Filter } from './Events';
import { NestedGroup } from './Group';
import { Operand } from './Operand';
import { NamePicker } from './Picker';
import { Timeframe } from './Timeframe';

/** A choice between the words for false and those for true. */
function Either({ label, no, yes, value, onChange }: Editing<boolean> & { label: string; no: string; yes: string }) {
  return (
    <Choice
      label={label}
      choices={[
        ['no', no],
        ['yes', yes],
      ]}
      value={value ? 'yes' : 'no'}
      onChange={(id) => onChange(id === 'yes')}
    />
  );
}

export function Possession(editing: Editing<draft.Possession>) {
  return (
    <>
      <Either label="Has or has not" no="has a" yes="has no" {...member(editing, 'no')} />
      <EventsPicker label="What they have" among="objects" opens {...member(editing, 'objects')} />
      <Filter {...member(editing, 'objects')} />
    </>
  );
}

const relations: Choices<draft.Membership['relation']> = [
  ['in', 'is in'],
  ['not in', 'is not in'],
  ['for', 'has been in'],
  ['was', 'was in'],
  ['entered', 'entered'],
  ['left', 'left'],
];

/** The segments, and the parts of waterfalls in place of these. */
export function useSegmentPaths(): { path: string[]; live?: boolean; note?: string }[] {
  const { schema } = useForm();
  const allowed = useAllowed();
  const waterfalls = useQuery('SHOW WATERFALLS');
  const parts = (waterfalls.data ? records(waterfalls.data) : []).map((row) => [textOf(row.waterfall), textOf(row.part)]);
  return schema.segment_conditions
    .filter(({ name }) => allowed.segment(name))
    .flatMap(({ name, live, static: isFixed }) => {
      const own = parts.filter(([whole]) => whole === name).map((path) => ({ path }));
      return own.length > 0 ? own : [{ path: [name], live, note: live ? 'live' : isFixed ? 'fixed list' : undefined }];
    });
}

export function Membership(editing: Editing<draft.Membership>) {
  const { relation } = editing.value;
  const moved = relation === 'entered' || relation === 'left';
  const paths = useSegmentPaths().filter(({ live }) => live || !moved);
  return (
    <>
      <Choice label="Relation" choices={relations} {...member(editing, 'relation')} />
      <NamePicker label="Segment" placeholder="choose a segment" tone="segment" opens paths={paths} {...member(editing, 'path')} />
      {relation === 'for' && <Words>for at least</Words>}
      {(relation === 'for' || relation === 'was') && <DurationInput label="Length" {...member(editing, 'length')} />}
      {relation === 'was' && <Words>ago</Words>}
      {moved && <Timeframe without={['ever', 'each_of', 'within_after', 'within_before']} {...member(editing, 'timeframe')} />}
    </>
  );
}

/** The channels that the user's roles show. A product that embeds the builder has not chosen to offer any. */
export function useChannelNames(): string[] {
  const { data } = useQuery(useContext(FittingContext) ? null : 'SHOW CHANNELS');
  return (data ? records(data) : []).filter(({ consent }) => consent !== null).map(({ channel }) => textOf(channel));
}

export function Reach(editing: Editing<draft.Reach>) {
  const { value: channel, onChange } = member(editing, 'channel');
  const paths = [...new Set([...useChannelNames(), channel])].map((name) => ({ path: [name] }));
  return (
    <>
      <Either label="Reachable or not" no="is reachable by" yes="is not reachable by" {...member(editing, 'not')} />
      <NamePicker
        label="Channel"
        placeholder=""
        tone="segment"
        paths={paths}
        value={[channel]}
        onChange={([name = channel]) => onChange(name)}
      />
    </>
  );
}

export function Rank(editing: Editing<draft.Rank>) {
  const [by, among] = [member(editing, 'by'), member(editing, 'among')];
  return (
    <>
      <Words>is in the</Words> <Either label="Top or bottom" no="top" yes="bottom" {...member(editing, 'bottom')} />
      <Input label="Size" valid={isAmount} {...member(editing, 'n')} />
      <Either label="Percent or contacts" no="contacts" yes="%" {...member(editing, 'percent')} />
      <Either
        label="Ranked by"
        no="by the attribute"
        yes="by what they did"
        value={by.value.kind !== 'field'}
        onChange={(aggregate) => by.onChange(aggregate ? blank.aggregate() : blank.field())}
      />
      <Operand scope={{}} {...by} />
      {among.value.rows.length > 0 ? (
        <NestedGroup label="Among" lead="among" scope={{}} {...among} />
      ) : (
        <Add onPress={() => among.onChange(blank.group('and', [blank.behaviour()]))}>among</Add>
      )}
    </>
  );
}

export function Split(editing: Editing<draft.Split>) {
  return (
    <>
      <Either label="In or outside" no="is in" yes="is not in" {...member(editing, 'outside')} /> <Words>a random</Words>
      <Input label="Percent" valid={isPercentage} {...member(editing, 'percent')} /> % <Words>called</Words>
      <Input label="Name" {...member(editing, 'name')} />
      <span className="muted small">
        <Words>The same name always draws the same contacts.</Words>
      </span>
    </>
  );
}
