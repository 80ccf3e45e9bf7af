import { useState } from 'react';
import { quoteName, quoteText } from '../../../api';
import { AssignEvents } from '../../../mail/AssignEvents';
import { Channels } from '../../../mail/Channels';
import { Button, Card, ContactsLink, Notice, Plain, formatCount, formatNumber } from '../../../ui';
import { ConsentApart } from '../sources/joining';
import type { Copied } from './copy';
import { FurtherLoad } from './FurtherLoad';
import { NextSteps } from './NextSteps';
import type { Option } from './options';
import { taggingOf, type Plan } from './plan';
import { Notes, Obstacle } from './Questions';
import { Rejections } from './Rejections';
import { copyStatement, trial } from './statement';
import type { Load } from './useLoad';

interface Props {
  file: File;
  load: Load;
  onGoOn: () => void;
  onBack: () => void;
  /** Goes back to the preview with the answer to a question at which the load has stopped. */
  onAnswer: (...options: Option[]) => void;
  /** Leaves this file, for the one given or for none. */
  onChoose: (next?: { file: File; plan: Plan }) => void;
}

/** How a load has ended, and what can be done next. */
export function Ended({ file, load, onGoOn, onBack, onAnswer, onChoose }: Props) {
  const { job, state, result, error, orders, second } = load;
  const [step, setStep] = useState<'asking' | 'tagged'>();
  const tagging = second ? taggingOf(second.plan, second.schema) : taggingOf(job.plan, job.schema);
  const isTagWaiting = second !== undefined && !second.isDone && step !== 'tagged';
  const isDone = state === 'done';
  const waitingOrders = orders?.result ? undefined : orders;
  return (
    <>
      <Card title={file.name} statement={load.statement}>
        {isDone && result && <Summary result={result} orders={orders?.result} />}
        {isTagWaiting && (
          <Notice tone="warning">
            <div>The tag is not given yet, because that would set off a trigger.</div>
            <Button variant="primary" onPress={() => setStep('asking')}>
              Give the tag…
            </Button>
          </Notice>
        )}
        {second && step === 'asking' && (
          <FurtherLoad
            title="Give the tag?"
            submitLabel="Give the tag"
            file={file}
            statementOf={(manner) => copyStatement(file.name, second.plan, second.schema, manner)}
            onClose={() => setStep(undefined)}
            onDone={() => setStep('tagged')}
          >
            {() => (
              <p>
                The contacts of the file get the tag “<Plain>{tagging?.tag ?? ''}</Plain>” beside their others.
              </p>
            )}
          </FurtherLoad>
        )}
        {isDone && tagging && !isTagWaiting && (
          <p>
            <ContactsLink condition={`${quoteName(tagging.attribute)} HAS ${quoteText(tagging.tag)}`} title={`Tagged ${tagging.tag}`}>
              The contacts with the tag “<Plain>{tagging.tag}</Plain>”
            </ContactsLink>
          </p>
        )}
        {state === 'cancelled' && (
          <Notice tone="warning">The load was cancelled. The rows that are in stay. If you go on, no row counts twice.</Notice>
        )}
        {error && <Obstacle error={error} onAnswer={onAnswer} />}
        {waitingOrders && (
          <Notice tone="warning">
            <div>The orders are not stored yet: they would set off a trigger, or do not fit those that are stored.</div>
            <Button variant="primary" onPress={() => onChoose(waitingOrders)}>
              Look at the orders
            </Button>
          </Notice>
        )}
        {result && <Rejections result={result} file={file} statement={copyStatement(file.name, job.plan, job.schema, trial)} />}
        <Notes result={result} />
        <div className="row">
          {!isDone && (
            <Button variant="primary" onPress={onGoOn}>
              Go on loading
            </Button>
          )}
          {!isDone && <Button onPress={onBack}>Back to the preview</Button>}
          <Button onPress={() => onChoose(undefined)}>Load another file</Button>
          {isDone && job.plan.event !== null && <AssignEvents event={job.plan.event} />}
        </div>
      </Card>
      {isDone && job.plan.event === null && <Channels />}
      {isDone && <ConsentApart hasLink />}
      {isDone && !waitingOrders && <NextSteps event={job.plan.event} file={file} />}
    </>
  );
}

function Summary({ result: { stored, created, rejected, triggers }, orders }: { result: Copied; orders?: Copied }) {
  const corrected = orders?.compared?.replaced ?? 0;
  return (
    <Notice tone="good">
      <div>
        {formatCount(stored, 'row')} loaded{created > 0 && `, with ${formatCount(created, 'new contact')}`}.
        {orders &&
          ` The lines make ${formatCount(orders.stored - corrected, 'new order')}${corrected > 0 ? `, and correct ${formatNumber(corrected)}` : ''}.`}
        {rejected > 0 && ` ${formatCount(rejected, 'row')} left out.`}
        {triggers?.map(({ trigger, entered, left, silenced }) => (
          <div key={trigger}>
            The trigger <Plain>{trigger}</Plain>{' '}
            {silenced ? 'sends nothing for this load' : `was set off ${formatCount(entered + left, 'time')}`}.
          </div>
        ))}
      </div>
    </Notice>
  );
}
