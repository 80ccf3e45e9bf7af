import { useAccess, useRemote, type Schemas } from '../../api';
import { Badge, Card, Figures, Loaded, Notice, Page, Plain, Table, formatNumber, sentence, type TableColumn } from '../../ui';
import { Memory } from './Memory';
import { Running } from './Running';

type Status = Schemas['NodeStatus'];
type Node = NonNullable<Status['nodes']>[number];
type Group = NonNullable<Status['groups']>[number];

function NodeState({ node }: { node: Node }) {
  return (
    <>
      <Badge tone={!node.up ? 'bad' : node.state === 'active' ? 'good' : 'warning'}>{node.up ? node.state : 'down'}</Badge>{' '}
      {node.short && <Badge tone="warning">short of {node.short}</Badge>} {node.error && <Plain>{node.error}</Plain>}
    </>
  );
}

const nodeColumns: TableColumn<Node>[] = [
  { title: 'Node', cell: ({ name, self }) => <Plain>{self ? `${name} (this one)` : name}</Plain> },
  { title: 'State', cell: (node) => <NodeState node={node} /> },
  { title: 'Address', cell: ({ address }) => <Plain>{address || '–'}</Plain> },
  { title: 'Zone', cell: ({ zone }) => <Plain>{zone || '–'}</Plain> },
  { title: 'Release', cell: ({ release }) => <Plain>{release || '–'}</Plain> },
  { title: 'Replicas', numeric: true, cell: ({ replicas }) => replicas },
  { title: 'Leads', numeric: true, cell: ({ leads }) => leads },
  { title: 'Clock off by', numeric: true, cell: ({ skew_ms }) => `${formatNumber(skew_ms)} ms` },
];

function replicasOf({ replicas }: Group): string {
  return (replicas ?? []).map(({ node, voter }) => (voter ? node : `${node} (learner)`)).join(', ');
}

function remarksOn({ pending, replicas }: Group): string {
  const problems = (replicas ?? []).flatMap(({ node, problem }) => (problem ? `${node}: ${problem}` : []));
  return [pending, ...problems].filter(Boolean).join('; ');
}

const groupColumns: TableColumn<Group>[] = [
  { title: 'Group', cell: ({ name }) => name },
  { title: 'Leader', cell: ({ leader }) => (leader ? <Plain>{leader}</Plain> : <Badge tone="bad">none</Badge>) },
  { title: 'Replicas', cell: (group) => <Plain>{replicasOf(group)}</Plain> },
  { title: 'Remarks', cell: (group) => <Plain>{remarksOn(group) || '–'}</Plain> },
  { title: 'Lag in entries', numeric: true, cell: ({ replicas }) => formatNumber(Math.max(0, ...(replicas ?? []).map(({ lag }) => lag))) },
];

function Health({ status }: { status: Status }) {
  const [nodes, groups, alarms] = [status.nodes ?? [], status.groups ?? [], status.alarms ?? []];
  const figures = [
    { label: 'Nodes up', value: `${nodes.filter(({ up }) => up).length} of ${nodes.length}` },
    { label: 'Groups with a leader', value: `${groups.filter(({ leader }) => leader).length} of ${groups.length}` },
    { label: 'Alarms', value: String(alarms.length) },
    { label: 'Version', value: String(status.version) },
  ];
  const isWell = status.settled && alarms.length === 0;
  const badge = (
    <Badge tone={isWell ? 'good' : 'warning'}>{isWell ? 'all is well' : alarms.length > 0 ? 'needs attention' : 'not settled'}</Badge>
  );
  return (
    <Card title="Health" aside={badge} statement="GET /v1/cluster">
      <Figures figures={figures} />
      {status.removed && <Notice tone="bad">This node has left the cluster. The page shows what it knew last.</Notice>}
      {[...alarms, ...(status.warnings ?? [])].map((text, i) => (
        <Notice key={i} tone={i < alarms.length ? 'bad' : 'warning'}>
          {sentence(text)}
        </Notice>
      ))}
    </Card>
  );
}

export default function ClusterPage() {
  const status = useRemote('cluster', (client, signal) => client.get<Status>('/v1/cluster', signal), { everyMs: 3000 });
  const isAdmin = useAccess().canEverywhere('admin');
  return (
    <Page title="Cluster" description="How the servers are doing, and what they are working on.">
      <Loaded remote={status}>
        {(data) => (
          <>
            <Health status={data} />
            <Card title="Nodes" statement="SHOW NODES">
              <Table label="Nodes" columns={nodeColumns} rows={data.nodes ?? []} />
            </Card>
          </>
        )}
      </Loaded>
      <Running />
      <div className={isAdmin ? 'with-side' : 'stack'}>
        {status.data && (
          <Card title="Groups" statement="SHOW GROUPS">
            <Table label="Groups" columns={groupColumns} rows={status.data.groups ?? []} />
          </Card>
        )}
        {isAdmin && <Memory />}
      </div>
    </Page>
  );
}
