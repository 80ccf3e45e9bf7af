import { Plus } from 'lucide-react';
import type { ReactNode } from 'react';
import { useAccess } from '../../api';
import { Card, Empty, LinkButton, Loaded, Page, Plain, formatCount, href } from '../../ui';
import { useDays } from '../campaigns/days';
import { useAssignment } from '../campaigns/roles';
import { useActivity } from './activity';
import { LackingConsent } from './LackingConsent';
import { everyMs } from './Messages';
import { Overview, type Line } from './Overview';
import { flowLink, flowsOf, type Flow } from './series';
import { waitWords } from './Steps';
import { triggerLink } from './stored';
import { Occasion } from './Summary';

function Title({ name, link, className, children }: { name: string; link: string; className?: string; children: ReactNode }) {
  return (
    <div className={className}>
      <a href={link}>
        <strong>
          <Plain>{name}</Plain>
        </strong>
      </a>
      <p className="muted small">{children}</p>
    </div>
  );
}

/** A flow has a line for its total, and its steps stand under that. */
function linesOf({ name, steps }: Flow): Line[] {
  const isFlow = steps.length > 1;
  const lines = steps.map((step) => {
    const { definition } = step;
    const title = (
      <Title name={definition.name} link={triggerLink(definition.name)} className={isFlow ? 'trigger-step' : undefined}>
        {!isFlow && <Occasion on={definition.on} />}
        {isFlow ? waitWords(definition) : definition.options.after && `, ${waitWords(definition)}`}
      </Title>
    );
    return { name: definition.name, triggers: [step], title };
  });
  if (!isFlow || !steps[0]) return lines;
  const title = (
    <Title name={name} link={flowLink(name)}>
      Flow of {steps.length} steps. <Occasion on={steps[0].definition.on} />
    </Title>
  );
  return [{ name, triggers: steps, title }, ...lines];
}

export function List() {
  const [triggers, assignment, days] = [useActivity(everyMs), useAssignment(), useDays()];
  const add = useAccess().can('define', 'export') && (
    <LinkButton variant="primary" href={href(['triggers', 'new'])}>
      <Plus /> New trigger
    </LinkButton>
  );
  return (
    <Page
      title="Triggers"
      description="Messages that go out by themselves, when a contact does something or enters a segment. Several in a row are a flow."
      actions={add}
    >
      <Card statement="SHOW TRIGGERS">
        <LackingConsent />
        <Loaded remote={triggers}>
          {(all) =>
            all.length > 0 ? (
              <>
                <Overview label="Triggers" lines={flowsOf(all).flatMap(linesOf)} assignment={assignment} />
                <p className="muted small">
                  “Delivered” counts messages, and the results count contacts. A purchase counts for {formatCount(days, 'day')} after a
                  mail, and once in a flow's total.
                </p>
              </>
            ) : (
              <Empty title="There are no triggers yet">
                A trigger tells your mail tool or another system when a contact enters a segment or does something: for a welcome mail, a
                cart reminder or a win-back offer.
              </Empty>
            )
          }
        </Loaded>
      </Card>
    </Page>
  );
}
