import { useMemo } from 'react';
import { useAccess, useSchema, type Schema } from '../../api';
import { FormContext } from '../../builder/rows/context';
import { ownDoings, useRoles, type EventRole } from '../../mail/roles';
import { Empty, Loaded, MenuButton, Page, Tabs, href, navigate, useRoute } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { Cohorts } from './Cohorts';
import { Experiment } from './Experiment';
import { Frequency } from './Frequency';
import { Hours } from './Hours';
import { Impossible } from './InsightView';
import { Lifecycle } from './Lifecycle';
import { OverTime } from './OverTime';
import { Paths } from './Paths';
import { questionsOf } from './questions';
import { SavedList } from './SavedList';
import { Steps } from './Steps';
import { Together } from './Together';
import '../../builder/builder.css';
import './insights.css';

const insights = [
  { id: 'trend', label: 'Trend', Insight: OverTime },
  { id: 'funnel', label: 'Funnel', Insight: Steps },
  { id: 'paths', label: 'Paths', Insight: Paths },
  { id: 'cohorts', label: 'Retention cohorts', Insight: Cohorts },
  { id: 'lifecycle', label: 'Lifecycle', Insight: Lifecycle },
  { id: 'frequency', label: 'Frequency', Insight: Frequency },
  { id: 'heatmap', label: 'Heatmap', Insight: Hours },
  { id: 'experiment', label: 'Experiment', Insight: Experiment },
  { id: 'together', label: 'What goes together', Insight: Together },
] as const;

const kindOf = (wanted: string | undefined) => insights.find(({ id }) => id === wanted) ?? insights[0];

const savedTab = { id: 'saved', label: 'Dashboard' };

/** These choices go along to another tab. */
const sharedChoices = ['segment', 'who', 'period', 'from', 'to'];

export default function InsightsPage() {
  const { path, params } = useRoute();
  const schema = useSchema();
  const insight = kindOf(path[0]);
  const isList = path[0] === savedTab.id;
  const name = params.get('name');
  const kept = Object.fromEntries([...params].filter(([key]) => sharedChoices.includes(key)));
  const roles = useRoles().data;
  const questions = (schema.data && roles ? questionsOf(schema.data, roles) : []).map(({ kind, choices, ...words }) => ({
    ...words,
    onAction: () => navigate(href(['insights', kind], choices)),
  }));
  return (
    <Page
      title={name || 'Insights'}
      actions={questions.length > 0 && <MenuButton label="Common questions" items={questions} />}
      parent={name ? { label: savedTab.label, href: href(['insights', savedTab.id]) } : undefined}
    >
      <Tabs
        label="Insights"
        tabs={[...insights, savedTab]}
        value={isList ? savedTab.id : insight.id}
        onChange={(to) => navigate(href(['insights', to], kept))}
      >
        <Loaded remote={schema}>
          {(known) =>
            isList ? (
              <SavedList kinds={insights} insightOf={(kind) => <Asking schema={known} {...kindOf(kind)} />} />
            ) : (
              <Asking schema={known} {...insight} />
            )
          }
        </Loaded>
      </Tabs>
    </Page>
  );
}

function ownConditions(roles: EventRole[], type: string): string[] | undefined {
  const all = roles.filter(({ event }) => event === type);
  const own = ownDoings(all);
  if (own.length === all.length) return [];
  return own.length === 0 ? undefined : [`(${own.map(({ filter }) => `(${filter})`).join(' OR ')})`];
}

function Asking({ schema, Insight }: { schema: Schema; Insight: (typeof insights)[number]['Insight'] }) {
  const segments = useSegmentOptions();
  const mayUsePersonal = useAccess().can('personal');
  const form = useMemo(() => ({ schema }), [schema]);
  const roles = useRoles();
  const types = useMemo(
    () => schema.event_types.map((type) => ({ ...type, own: ownConditions(roles.data ?? [], type.name) })),
    [schema, roles.data],
  );
  const [first, ...others] = types;
  const attributes = schema.attributes.filter(({ personal }) => mayUsePersonal || !personal);
  if (!first) {
    return (
      <Impossible>
        <Empty title="There are no events yet">
          Insights are about what contacts do, such as visits and purchases.
          <a href={href(['data'])}>Load a file of events</a>
        </Empty>
      </Impossible>
    );
  }
  if (!roles.data) return <Loaded remote={roles}>{() => null}</Loaded>;
  return (
    <FormContext value={form}>
      <Loaded remote={segments}>{(all) => <Insight events={[first, ...others]} attributes={attributes} segments={all} />}</Loaded>
    </FormContext>
  );
}
