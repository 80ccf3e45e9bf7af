import { useState } from 'react';
import { useRemote } from '../../api';
import {
  Bar,
  Card,
  Empty,
  Figures,
  Loaded,
  Notice,
  Plain,
  Select,
  Table,
  formatCount,
  formatNumber,
  useNames,
  type TableColumn,
} from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { compare, type Arm, type Comparison, type Draw } from './comparison';
import { percent } from './numbers';
import type { Mailing } from './report';
import { roleNames, roleOf, usualRecord } from './roles';
import { verdict } from './verdict';

interface Props {
  mailing: Mailing;
  draw?: Draw;
  everyMs?: number;
}

/** A menu's id for the purchases, of however many event types. That of another goal is its event type behind a colon. */
const purchases = 'bought';

/** A campaign or a trigger against its hold-out, by purchases or by another goal. */
export function Lift({ mailing, draw, everyMs }: Props) {
  const names = useNames();
  const { schema, roles } = mailing.assignment;
  const [chosen = roles.bought.length > 0 ? purchases : null, setChosen] = useState<string>();
  const event = chosen === purchases ? undefined : chosen?.slice(1);
  const goal = event === undefined ? roles.bought : [roleOf(schema, 'bought', event)];
  const reachedTitle = event === undefined ? 'Bought' : names.event(event);
  const compared = useRemote(
    chosen && JSON.stringify([roles, mailing.name, mailing.steps, mailing.days, goal, draw]),
    (client, signal) => compare(client, { ...mailing, goal, draw }, signal),
    { everyMs },
  );
  // Only who gets a mail can open it, so against a hold-out that would always win.
  const noGoals = [...roleNames.flatMap((name) => roles[name].map((role) => role.event)), 'planned', usualRecord];
  const goals = [
    ...(roles.bought.length > 0 ? [{ id: purchases, label: roles.bought.map((role) => names.event(role.event)).join(' or ') }] : []),
    ...(schema.event_types ?? [])
      .filter(({ name }) => !noGoals.includes(name))
      .map(({ name }) => ({ id: `:${name}`, label: names.event(name) })),
  ];
  const goalField = compared.data !== null && (
    <>
      Goal <Select hideLabel label="Goal" options={goals} value={chosen} onChange={setChosen} />
    </>
  );
  const subject = subjectOf(mailing);
  return (
    <Card title="Did it work?" aside={goalField} statement={compared.data?.statement}>
      {!chosen && <Empty title="Choose a goal">That is the event which the {subject} should bring about, such as a purchase.</Empty>}
      <Loaded remote={compared}>
        {(comparison) =>
          comparison ? (
            <Outcome {...{ comparison, mailing, reachedTitle, draw }} />
          ) : (
            <Empty title={mailing.isTrigger ? `This ${subject} has no hold-out` : 'This campaign had no hold-out'}>
              So nobody can tell how many would have bought anyway.{' '}
              {mailing.isTrigger
                ? 'On an event, choose “Edit” and “Hold some contacts out”, or for a whole flow “Hold-out”. Any other trigger gets one when it is made: “More” and “Duplicate” begin a new one like it.'
                : '“New campaign” keeps a random part of a segment from getting the mail.'}
            </Empty>
          )
        }
      </Loaded>
    </Card>
  );
}

const subjectOf = ({ isTrigger, steps = [] }: Mailing) => (steps.length > 1 ? 'flow' : isTrigger ? 'trigger' : 'campaign');
const rateOf = ({ reached, contacts }: Arm) => reached / contacts;
const perContact = ({ revenue, contacts }: Arm) => (revenue ?? 0) / contacts;
const signed = (value: number, decimals: number) => `${value < 0 ? '−' : '+'}${formatNumber(Math.abs(value).toFixed(decimals))}`;

/** Says whom and what a comparison counts. */
function methodOf({ hasAllMembers }: Comparison, days: number, draw: Draw | undefined): string {
  const only = `Only the ${formatCount(days, 'day')} after each contact`;
  if (!draw) return `${only}'s own mail count, and for the held out those after they would have got it.`;
  const counted = draw.startOfMembers
    ? [
        hasAllMembers
          ? 'It has mailed earlier members too, so the groups are all who have been members since the hold-out began.'
          : 'The groups are those who have entered since the hold-out began.',
        'All that they did since then counts, also before their mail. That adds the same to both, so the lift looks smaller than it is.',
        'If contacts enter by buying, compare the revenue.',
      ]
    : [`${only} was first due to get it count.`];
  return [
    ...counted,
    'Those for whom it was called off or held back stay in their group, so that both groups remain alike.',
    'The steps of a flow share their hold-out, so this judges them together.',
  ].join(' ');
}

interface OutcomeProps {
  comparison: Comparison;
  mailing: Mailing;
  reachedTitle: string;
  draw: Draw | undefined;
}

function Outcome({ comparison, mailing, reachedTitle, draw }: OutcomeProps) {
  const { name, days } = mailing;
  const { mailed, held, leaked } = comparison;
  const { tone, title, reason, isEffect } = verdict({ ...comparison, draw }, subjectOf(mailing));
  const unsent = mailed.contacts - mailed.sent;
  const groups = [
    { ...mailed, label: draw || unsent > 0 ? 'Targeted' : 'Mailed' },
    { ...held, label: 'Held out' },
  ];
  const link = (count: number, condition: string, who: string) => (
    <ContactsLink condition={condition} title={`${who}: ${name}`}>
      {formatNumber(count)}
    </ContactsLink>
  );
  const columns: TableColumn<(typeof groups)[number]>[] = [
    { title: 'Group', cell: ({ label }) => <strong>{label}</strong> },
    { title: 'Contacts', numeric: true, cell: ({ contacts, who, label }) => link(contacts, who, label) },
    {
      title: reachedTitle,
      numeric: true,
      cell: ({ reached, whoReached, label }) => link(reached, whoReached, `${label}, ${reachedTitle}`),
    },
    { title: 'Rate', numeric: true, cell: (arm) => <strong>{percent(rateOf(arm), 2)}</strong> },
    { title: 'Picture', hideTitle: true, cell: (arm) => <Bar share={rateOf(arm) / Math.max(rateOf(mailed), rateOf(held))} /> },
  ];
  if (mailed.revenue !== null) {
    columns.push({
      title: 'Revenue per contact',
      numeric: true,
      cell: (arm) => (arm.contacts ? formatNumber(perContact(arm).toFixed(2)) : '–'),
    });
  }
  const gain = rateOf(mailed) - rateOf(held);
  const lift = {
    label: 'Lift',
    value: held.reached > 0 ? `${signed((gain / rateOf(held)) * 100, 0)} %` : `${signed(gain * 100, 2)} points`,
    remark: 'against the hold-out',
  };
  const extras = [
    { label: 'Contacts won', value: signed(gain * mailed.contacts, 0), remark: 'estimated, by the mail' },
    ...(mailed.revenue === null
      ? []
      : [
          {
            label: 'Revenue added',
            value: signed((perContact(mailed) - perContact(held)) * mailed.contacts, 0),
            remark: 'a rough estimate',
          },
        ]),
  ];
  return (
    <>
      <Notice tone={tone}>
        <div className="campaign-verdict">
          <h3>{title}</h3>
          <Plain>{reason}</Plain>
        </div>
      </Notice>
      {isEffect && <Figures figures={[lift, ...extras]} />}
      {!isEffect && Number.isFinite(gain) && mailed.reached + held.reached > 0 && (
        <p className="muted">The lift is {lift.value}, which is not shown to be an effect.</p>
      )}
      <div className="campaign-groups">
        <Table label="Groups" columns={columns} rows={groups} />
      </div>
      {!draw && unsent > 0 && mailed.sent > 0 && (
        <Notice>
          Only {formatNumber(mailed.sent)} of the {formatNumber(mailed.contacts)} targeted contacts were sent the mail. The others stay in
          their group, since the hold-out has such contacts too. So the mail’s effect looks smaller than it is.
        </Notice>
      )}
      {leaked > 0 && <Notice tone="warning">{formatCount(leaked, 'held-out contact')} got the mail all the same.</Notice>}
      <p className="muted small">{methodOf(comparison, days, draw)}</p>
    </>
  );
}
