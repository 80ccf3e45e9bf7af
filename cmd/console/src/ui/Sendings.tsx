import { records, textOf, useAccess, useQuery, type Row, type Schemas } from '../api';
import { Answers } from './Answers';
import { formatCount, formatNumber } from './format';
import { Plain } from './layout';
import { Notice } from './states';
import { whenSent } from './whenSent';

/** What a write would give to a trigger. */
export type Sending = Schemas['ProtocolTriggered'];

/** Whether the triggers get what a write causes. */
export type SendChoice = 'send' | 'silent';

/** `stored` is the trigger's row of SHOW TRIGGERS. Without it no time is promised. */
function Line({
  sending: { trigger, entered, left, uncounted },
  stored,
  uncountedAs,
}: {
  sending: Sending;
  stored: Row | undefined;
  uncountedAs: string;
}) {
  const options =
    textOf(stored?.options)
      .replace(/'[^']*'|"[^"]*"/g, '')
      .match(/\w+(?= = )/g) ?? [];
  const leavers = left > 0 && (entered > 0 ? `: ${formatNumber(entered)} as entering, ${formatNumber(left)} as leaving` : ', as leaving');
  return (
    <p>
      <strong>
        {uncounted ? uncountedAs : `${formatCount(entered + left, 'contact')} will`} be sent to <Plain>{trigger}</Plain>
        {stored && ` ${whenSent(stored.state === 'paused', options)}`}
      </strong>
      {leavers}.
    </p>
  );
}

const choices = [
  { id: 'send', label: 'Send', description: 'The triggers act on this change as on any other.' },
  { id: 'silent', label: 'Do not send', description: 'No trigger acts on this change. Later changes are sent as usual.' },
] as const;

interface Props {
  /** Undefined if it is not known what the triggers would get. */
  sendings: Sending[] | undefined;
  /** The words before "be sent" for a trigger whose transitions cannot be counted. */
  uncountedAs?: string;
  value: SendChoice | undefined;
  /** Without it the write cannot be kept from the triggers. */
  onChange: ((choice: SendChoice) => void) | undefined;
}

/** Says whether a write must wait for the user's word on sending. */
export const maySend = (sendings: Sending[] | undefined): boolean => sendings?.length !== 0;

/** Warns that a write reaches customers, and asks whether it shall. No answer is chosen beforehand. */
export function Sendings({ sendings, uncountedAs = 'An unknown number of contacts will', value, onChange }: Props) {
  const { data } = useQuery(useAccess().can('export') && sendings?.length ? 'SHOW TRIGGERS' : null);
  const storedOf = (name: string) => data && records(data).find(({ trigger }) => trigger === name);
  if (!maySend(sendings)) return null;
  return (
    <>
      <Notice tone="warning">
        <div>
          {sendings?.map((sending) => (
            <Line key={sending.trigger} sending={sending} uncountedAs={uncountedAs} stored={storedOf(sending.trigger)} />
          )) ?? 'This change may send contacts to triggers.'}
          <p className="small">
            {sendings
              ? 'A trigger that has a limit may send later or fewer.'
              : 'Your roles do not show which, or it could not be found out.'}
          </p>
        </div>
      </Notice>
      {onChange && <Answers question="Shall they be sent?" options={choices} value={value} onChange={onChange} />}
    </>
  );
}
