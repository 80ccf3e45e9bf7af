// The contacts that an insight is about.
import type { ReactNode } from 'react';
import * as blank from '../../builder/model/blank';
import type { Group } from '../../builder/model/draft';
import { AddCondition } from '../../builder/rows/AddCondition';
import { UnfinishedContext } from '../../builder/rows/context';
import { NestedGroup } from '../../builder/rows/Group';
import type { Option } from '../../ui';
import { filterIn, paramOf } from './filter';
import { Kept, Line, useChoice, useParams } from './form';

export interface Among {
  /** Conditions of a contact. */
  ofContact: string[];
  /** The same, for a statement over events. */
  ofEvent: string[];
  unfinished: number[];
}

const ofContacts = {};

export function useAmong(segments: Option[]): [Among, ReactNode] {
  const { params, set } = useParams();
  const [{ id }, segmentField] = useChoice('segment', 'Among', [{ id: '*', label: 'All contacts' }, ...segments], undefined, {
    isVital: true,
  });
  const segment = id === '*' ? [] : [`IN SEGMENT ${id}`];
  const { rows, conditions, unfinished } = filterIn(params.get('who'));
  const change = (to: Group) => set({ who: paramOf(to) }, { isTyped: true });
  const field = (
    <Line label="Contacts">
      {segmentField}
      {rows.rows.length === 0 ? (
        <AddCondition scope={ofContacts} join="and" onAdd={(row) => change(blank.group('and', [row]))} />
      ) : (
        <UnfinishedContext value={new Set(unfinished)}>
          <NestedGroup label="Only contacts where" lead="where" scope={ofContacts} value={rows} onChange={change} />
        </UnfinishedContext>
      )}
      <Kept choices={{ who: paramOf(rows) }} />
    </Line>
  );
  const ofEvent = [...segment, ...conditions.map((condition) => `contact IN (${condition})`)];
  return [{ ofContact: [...segment, ...conditions], ofEvent, unfinished }, field];
}
