// A flow as a picture: its entry, each wait and message, and its exit.
import { Clock, Flag, Mail, Zap, type LucideIcon } from 'lucide-react';
import { Fragment, type ReactNode } from 'react';
import { durationWords } from '../../mail/guards';
import type { Definition } from '../../mail/triggers';
import { Card, Plain, Sentence } from '../../ui';
import { byChannel, contactConditionOfStep } from './steps';
import { Occasion } from './Summary';

function Box({ Icon, title, children }: { Icon: LucideIcon; title: ReactNode; children?: ReactNode }) {
  return (
    <li className="flow-box">
      <span className="icon-tile">
        <Icon />
      </span>
      <div>
        <strong>{title}</strong>
        <p className="muted small">{children}</p>
      </div>
    </li>
  );
}

export function Flow({ definition }: { definition: Definition }) {
  const { on, options, steps } = definition;
  const waits = [on.kind === 'event' && on.due, options.after].flatMap((wait) => (wait ? durationWords(wait) : []));
  const all = [{ wait: waits.join(' and '), after: '', where: '' }, ...steps.map((step) => ({ ...step, wait: durationWords(step.after) }))];
  const exit =
    on.kind === 'segment' ? 'Earlier for a contact who leaves or enters again' : on.where && 'Earlier for a contact who no longer matches';
  return (
    <Card title="Flow">
      <ol className="flow" aria-label="Steps">
        <Box Icon={Zap} title={<Occasion on={on} />}>
          {options.holdout && `${options.holdout} % are held out of all steps`}
        </Box>
        {all.map((step, i) => (
          <Fragment key={i}>
            {step.wait && (
              <li className="flow-wait">
                <Clock /> <Plain>{step.wait}</Plain>
              </li>
            )}
            <Box Icon={Mail} title={<Plain>{`Step ${i + 1}${byChannel(definition, i + 1)}`}</Plain>}>
              {step.where && <Sentence condition={contactConditionOfStep(step, on) ?? step.where} />}
            </Box>
          </Fragment>
        ))}
        <Box Icon={Flag} title="End">
          {exit}
        </Box>
      </ol>
    </Card>
  );
}
