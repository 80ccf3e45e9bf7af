// The REPORT of one campaign or flow.
import { useState, type ReactNode } from 'react';
import { quoteName, quoteText, records, textOf, useQuery, useSchema, type Row } from '../api';
import { Card, ContactsLink, Loaded, Notice, Plain, Select, Table, formatCount, useNames, type Option } from '../ui';
import { AssignEvents } from './AssignEvents';
import { DaysField, useDays } from './days';
import { Several } from './inputs';
import { Lift, verdictOf } from './Lift';
import './mail.css';
import { ResultFigures, byLastMail, useResultColumns } from './numbers';
import { typeOf, useRoles, withRole } from './roles';
import { Winner } from './Winner';

/** Results take more to count than a state, so they are renewed less often. */
export const resultsEveryMs = 30_000;
const whileBehindMs = 1000;

interface Props {
  /** What follows REPORT. */
  subject: string;
  /** Its own ways to be split, as they stand behind BY. The first is shown at once. */
  splits: Option[];
  /** Names a group of a split, if its value does not say enough. */
  partName?: (split: string, part: string) => string;
  /** It has handed mails over in the last moments, and they are recorded a little later. */
  isSending: boolean;
  /** Further cards about its row. */
  children?: (row: Row) => ReactNode;
}

export function Report({ subject, splits, partName = (_, part) => part, isSending, children }: Props) {
  const days = useDays();
  const everyMs = isSending ? whileBehindMs : resultsEveryMs;
  const statementBy = (split: string) => `REPORT ${subject}${split && ` BY ${split}`} WITH (within = ${days}d, ${byLastMail}, conditions)`;
  const report = useQuery(statementBy(''), { everyMs });
  const row = report.data && records(report.data).find(({ sent }) => Number(sent) > 0);
  return (
    <>
      <Card title="Results" aside={row && <DaysField />} statement={statementBy('')}>
        <Loaded remote={report}>
          {() => (row ? <Results row={row} days={days} /> : <p className="muted">No mail is recorded yet.</p>)}
        </Loaded>
      </Card>
      {row && (
        <>
          <Parts {...{ splits, partName, statementBy, everyMs }} />
          <Lift row={row} />
          {children?.(row)}
        </>
      )}
    </>
  );
}

function Results({ row, days }: { row: Row; days: number }) {
  const names = useNames();
  const withoutRevenue = withRole(useRoles().data, 'bought').find(({ amountBy }) => !amountBy);
  return (
    <>
      <ResultFigures row={row} />
      <FollowUp row={row} />
      {row.bought === null && (
        <Notice>
          <div>To see revenue, say which event is a purchase.</div>
          <AssignEvents />
        </Notice>
      )}
      {row.bought !== null && withoutRevenue && (
        <Notice>
          <div>
            <Plain>{`To see the revenue of “${names.event(withoutRevenue.event)}”, say which of its columns has the amount.`}</Plain>
          </div>
          <AssignEvents event={withoutRevenue.event} />
        </Notice>
      )}
      <p className="muted small">
        Each contact counts once. A purchase counts for the last mail of the {formatCount(days, 'day')} before it unless that has bounced,
        without refunds taken off. Opens and clicks count if your mail tool reports them for the campaign “<Plain>{textOf(row.name)}</Plain>
        ”.
      </p>
    </>
  );
}

/** With images turned off, a click comes without an open. */
const followUps = [
  { label: 'Did not open', did: 'sent_if', didNot: 'opened_if', nor: 'clicked_if' },
  { label: 'Opened, but did not click', did: 'opened_if', didNot: 'clicked_if' },
  { label: 'Clicked, but did not buy', did: 'clicked_if', didNot: 'bought_if' },
];

const firstButNotOthers = (conditions: Row[string][]): string =>
  conditions
    .filter(Boolean)
    .map((condition) => `(${textOf(condition)})`)
    .join(' AND NOT ');

/** The kinds of trouble that the presets of mail providers write. */
const troubles = { bounced: 'Bounced, hard or soft', complained: 'Marked it as spam' };

function FollowUp({ row }: { row: Row }) {
  const [schema, name] = [useSchema().data, textOf(row.name)];
  const reports = withRole(useRoles().data, 'sent').filter(({ event }) =>
    ['kind', 'campaign'].every((property) => typeOf(schema, event, property) === 'TEXT'),
  );
  const reported = (kind: string) =>
    reports.map(({ event }) => `DID ${quoteName(event)}[kind = '${kind}' AND campaign = ${quoteText(name)}]`).join(' OR ');
  const links = [
    ...followUps.map(({ label, did, didNot, nor }) => ({
      label,
      condition: row[did] && row[didNot] ? firstButNotOthers([row[did], row[didNot], nor && row[nor]]) : '',
    })),
    ...Object.entries(troubles).map(([kind, label]) => ({ label, condition: reported(kind) })),
  ].filter(({ condition }) => condition !== '');
  return (
    links.length > 0 && (
      <div className="row campaign-follow-up">
        <span className="label">Follow up</span>
        {links.map(({ label, condition }) => (
          <ContactsLink key={label} condition={condition} title={`${label}: ${name}`}>
            {label}
          </ContactsLink>
        ))}
      </div>
    )
  );
}

interface PartsProps extends Required<Pick<Props, 'splits' | 'partName'>> {
  statementBy: (split: string) => string;
  everyMs: number;
}

function Parts({ splits, partName, statementBy, everyMs }: PartsProps) {
  const resultColumns = useResultColumns();
  const [schema, listed] = [useSchema().data, useQuery('SHOW WATERFALLS').data];
  const [split, setSplit] = useState(splits[0]?.id ?? 'SEGMENT');
  const [chosen, setChosen] = useState<string[]>([]);
  const waterfalls = [...new Set((listed ? records(listed) : []).map(({ waterfall }) => textOf(waterfall)))];
  const segments = (schema?.segment_conditions ?? []).flatMap(({ name }) =>
    waterfalls.includes(name) ? [] : { id: quoteName(name), label: name },
  );
  const options = [
    ...splits,
    { id: 'SEGMENT', label: 'Segments' },
    ...waterfalls.map((name) => ({ id: `WATERFALL ${quoteName(name)}`, label: name })),
  ];
  const by = split === 'SEGMENT' ? chosen.length > 0 && `SEGMENT ${chosen.join(', ')}` : split;
  const report = useQuery(by ? statementBy(by) : null, { everyMs });
  const table = (rows: Row[]) => (
    <>
      {rows.some((row) => row.p_opened || row.p_clicked || row.p_bought) && (
        <Winner rows={rows} nameOf={(row) => `Variant ${textOf(row.part)}`} />
      )}
      <Table
        label="Results by group"
        rows={rows}
        columns={[
          {
            title: 'Group',
            cell: (row) => (
              <>
                <strong>
                  <Plain>{partName(split, textOf(row.part)) || '(none)'}</Plain>
                </strong>
                {row.verdict && <p className="muted small nowrap">Against the hold-out: {verdictOf(row)?.title.toLowerCase()}</p>}
              </>
            ),
          },
          ...resultColumns(rows),
        ]}
      />
    </>
  );
  return (
    <Card
      title="By group"
      aside={<Select hideLabel label="Split by" options={options} value={split} onChange={setSplit} />}
      statement={report.data?.statement}
    >
      {split === 'SEGMENT' && <Several label="Add a segment" options={segments} value={chosen} onChange={setChosen} />}
      <Loaded remote={report}>{(answer) => table(records(answer))}</Loaded>
      {!splits.some(({ id }) => id === split) && <p className="muted small">Contacts count where they were when it was sent.</p>}
    </Card>
  );
}
