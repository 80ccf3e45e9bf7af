import { useState } from 'react';
import { quoteName, useAccess, useChange } from '../../api';
import { AssignEvents } from '../../mail/AssignEvents';
import { Button, Card, ErrorNote, Plain, formatNumber, useNames, visible } from '../../ui';

const rowsAtFirst = 6;

function Question({ event }: { event: string }) {
  const name = visible(useNames().event(event));
  const declaring = (options: string) => ({ statement: `ALTER EVENT ${quoteName(event)} WITH (${options})`, settle: 'repeat' as const });
  const [own, passive] = [useChange(declaring('role = none')), useChange(declaring('passive = TRUE'))];
  const error = own.error ?? passive.error;
  const isPending = own.pending || passive.pending;
  return (
    <div className="what-is-it" role="group" aria-label={name}>
      <strong className="wrap">{name}</strong>
      <div className="row">
        <Button isPending={isPending} onPress={() => own.run()}>
          The contact does it
        </Button>
        <Button isPending={isPending} onPress={() => passive.run()}>
          It happens to them
        </Button>
        <AssignEvents event={event} label="It is a purchase, or about mail…" />
      </div>
      {error && <ErrorNote error={error} />}
    </div>
  );
}

/** Asks about the event types that are not counted as activity until somebody says what they are. */
export function WhatIsIt({ events }: { events: string[] }) {
  const names = useNames();
  const mayAnswer = useAccess().can('define');
  const [showsAll, setShowsAll] = useState(false);
  const shown = showsAll ? events : events.slice(0, rowsAtFirst);
  return (
    <Card title="Which events show that a contact is active?">
      <p className="muted">
        A visit does, and being sent a mail does not. These are not counted until{' '}
        {mayAnswer ? 'you say' : 'somebody with the role define says'} what they are.
      </p>
      {mayAnswer ? (
        shown.map((event) => <Question key={event} event={event} />)
      ) : (
        <p>
          <Plain>{shown.map(names.event).join(', ')}</Plain>
        </p>
      )}
      {shown.length < events.length && (
        <div className="row">
          <Button variant="link" onPress={() => setShowsAll(true)}>
            Show all {formatNumber(events.length)}
          </Button>
        </div>
      )}
    </Card>
  );
}
