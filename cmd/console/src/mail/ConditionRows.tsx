import { useMemo } from 'react';
import { useSchema } from '../api';
import '../builder/builder.css';
import * as blank from '../builder/model/blank';
import type { Group } from '../builder/model/draft';
import { write } from '../builder/model/write';
import { FormContext, UnfinishedContext } from '../builder/rows/context';
import { Match, Rows } from '../builder/rows/Group';
import type { Editing } from './inputs';

/** The builder's rows as a field of a form. They are about the contact, or with `event` about the properties of one event. */
export function ConditionRows({ label, event, ...editing }: Editing<Group> & { label: string; event?: string }) {
  const schema = useSchema().data;
  const { value: group } = editing;
  const form = useMemo(() => (schema ? { schema } : null), [schema]);
  const scope = useMemo(() => (event === undefined ? {} : { events: blank.events(event) }), [event]);
  const unfinished = useMemo(() => write(group).unfinished, [group]);
  if (!form) return null;
  return (
    <div className="field" role="group" aria-label={label}>
      <span className="label">{label}</span>
      <FormContext value={form}>
        <UnfinishedContext value={unfinished}>
          <div>
            {(group.not || group.rows.length > 1) && (
              <div className="sentence">
                <Match {...editing} /> of these
              </div>
            )}
            <Rows scope={scope} {...editing} />
          </div>
        </UnfinishedContext>
      </FormContext>
    </div>
  );
}
