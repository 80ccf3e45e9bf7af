import { useAccess, useSchema } from '../../api';
import { Card, Empty, Loaded, Page, Tabs, href, navigate, useRoute } from '../../ui';
import { useSegmentOptions } from '../../ui/segments';
import { Cohorts } from './Cohorts';
import { Experiment } from './Experiment';
import { Hours } from './Hours';
import { OverTime } from './OverTime';
import { Steps } from './Steps';
import { Together } from './Together';
import './insights.css';

const insights = [
  { id: 'trend', label: 'Trend', Insight: OverTime },
  { id: 'funnel', label: 'Funnel', Insight: Steps },
  { id: 'cohorts', label: 'Cohorts', Insight: Cohorts },
  { id: 'heatmap', label: 'Heatmap', Insight: Hours },
  { id: 'experiment', label: 'Experiment', Insight: Experiment },
  { id: 'together', label: 'What goes together', Insight: Together },
] as const;

export default function InsightsPage() {
  const { path, params } = useRoute();
  const schema = useSchema();
  const segments = useSegmentOptions();
  const mayUsePersonal = useAccess().can('personal');
  const { id, Insight } = insights.find((insight) => insight.id === path[0]) ?? insights[0];
  const kept = Object.fromEntries([...params].filter(([name]) => name === 'segment' || name === 'period'));
  return (
    <Page title="Insights">
      <Tabs label="Insights" tabs={insights} value={id} onChange={(to) => navigate(href(['insights', to], kept))}>
        <Loaded remote={schema}>
          {({ event_types, attributes }) => {
            const [first, ...others] = event_types;
            const usable = attributes.filter(({ personal }) => mayUsePersonal || !personal);
            if (!first) return <NothingToAsk />;
            return <Loaded remote={segments}>{(all) => <Insight events={[first, ...others]} attributes={usable} segments={all} />}</Loaded>;
          }}
        </Loaded>
      </Tabs>
    </Page>
  );
}

function NothingToAsk() {
  return (
    <Card>
      <Empty title="There are no events yet">
        Insights are about what contacts do, such as visits and purchases.
        <a href={href(['data'])}>Load a file of events</a>
      </Empty>
    </Card>
  );
}
