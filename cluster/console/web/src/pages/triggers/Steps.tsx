import { Plus } from 'lucide-react';
import { Card, LinkButton, Plain } from '../../ui';
import { Aftermath } from './Aftermath';
import { durationWords } from './guards';
import { flowLink, stepOf } from './series';
import { triggerLink, type Definition } from './stored';

export const waitWords = ({ options: { after } }: Definition): string => (after ? `after ${durationWords(after)}` : 'at once');

/** The flow of the trigger `name`, and the way to its next step. */
export function Steps({ name, steps, mayChange }: { name: string; steps: Definition[]; mayChange: boolean }) {
  if (steps.length < 2 && !mayChange) return null;
  return (
    <Card title="Flow" aside={steps.length > 1 && <LinkButton href={flowLink(stepOf(name).series)}>See the whole flow</LinkButton>}>
      {steps.length > 1 ? (
        <ol className="trigger-changes" aria-label="Steps">
          {steps.map((step) => (
            <li key={step.name}>
              {step.name === name ? (
                <strong>
                  <Plain>{step.name}</Plain>
                </strong>
              ) : (
                <a href={triggerLink(step.name)}>
                  <Plain>{step.name}</Plain>
                </a>
              )}
              <p className="muted small">{waitWords(step)}</p>
            </li>
          ))}
        </ol>
      ) : (
        <p className="muted">A next step makes this a flow. It goes to the same receiver later, and can have conditions of its own.</p>
      )}
      {mayChange && (
        <div className="row">
          <LinkButton href={triggerLink(name, 'copy')}>
            <Plus /> Write again later…
          </LinkButton>
          <Aftermath name={stepOf(name).series} steps={steps} />
        </div>
      )}
    </Card>
  );
}
