import { useAccess } from '../../api';
import { StateBadge } from '../../mail/StateBadge';
import { triggerLink, useTriggers } from '../../mail/triggers';
import { Card, LinkButton, Loaded, Plain, href } from '../../ui';
import { partsOf, useCandidates } from '../triggers/segments';

const occasions = { entered: 'on entering', left: 'on leaving', both: 'on entering and leaving' };

/** The triggers that a saved segment fires, and the way to a new one. Only a caller with the role export sees it. */
export function SegmentTriggers({ segment }: { segment: string }) {
  const access = useAccess();
  const triggers = useTriggers({ isAsked: access.can('export') });
  const segments = useCandidates();
  if (!access.can('export')) return null;
  const add = access.can('define') && <LinkButton href={href(['triggers', 'new'], { segment })}>Add a trigger</LinkButton>;
  return (
    <Card title="Triggers" aside={add}>
      <Loaded remote={{ ...triggers, data: segments.data && triggers.data, error: triggers.error ?? segments.error }}>
        {(all) => {
          const firing = [segment, ...partsOf(segment, segments.data ?? []).map(({ name }) => name)];
          const own = all.flatMap(({ definition: { name, on }, state }) =>
            on.kind === 'segment' && firing.includes(on.segment) ? { name, state, on } : [],
          );
          if (own.length === 0) return <p className="muted">Nothing is sent when a contact enters or leaves.</p>;
          return own.map(({ name, state, on }) => (
            <div key={name} className="row">
              <a href={triggerLink(name)}>
                <Plain>{name}</Plain>
              </a>
              <span className="muted small">
                {occasions[on.direction]}
                {on.segment !== segment && <Plain>{` “${on.segment}”`}</Plain>}
              </span>
              <StateBadge state={state} />
            </div>
          ));
        }}
      </Loaded>
    </Card>
  );
}
