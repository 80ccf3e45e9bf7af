import { useState } from 'react';
import { useRemote } from '../../api';
import { countEach, countEachStatement, type Count } from '../../builder/counting';
import {
  Bar,
  Button,
  Card,
  Checkbox,
  Dialog,
  Empty,
  Loaded,
  Plain,
  Table,
  formatNumber,
  formatShare,
  type Option,
  type TableColumn,
} from '../../ui';
import { useSegmentOptions } from '../../ui/segments';

interface Overlap {
  label: string;
  here: Count;
  there: Count;
  both: Count;
}

const shown = (count: Count) => (count === null ? 'few' : formatNumber(count));
const without = (all: Count, part: Count) => (all === null || part === null ? '–' : formatNumber(all - part));

const columns: TableColumn<Overlap>[] = [
  { title: 'Segment', cell: ({ label }) => <Plain>{label}</Plain> },
  { title: 'Members', numeric: true, cell: ({ there }) => shown(there) },
  { title: 'In both', numeric: true, cell: ({ both }) => <strong>{shown(both)}</strong> },
  { title: 'Only here', numeric: true, cell: ({ here, both }) => without(here, both) },
  { title: 'Only there', numeric: true, cell: ({ there, both }) => without(there, both) },
  { title: 'Of this segment', numeric: true, cell: ({ here, both }) => (here && both !== null ? formatShare(both / here) : '–') },
  { title: 'Picture', hideTitle: true, cell: ({ here, both }) => <Bar share={here && both ? both / here : 0} /> },
];

/** Shows how many members the condition shares with saved segments. `own` is the segment that it is itself. */
export function Compare({ where, own, onClose }: { where: string; own: string | undefined; onClose: () => void }) {
  const segments = useSegmentOptions();
  const [chosen, setChosen] = useState<Option[]>([]);
  const conditions = [where, ...chosen.flatMap(({ id }) => [`IN SEGMENT ${id}`, `IN SEGMENT ${id} AND (${where})`])];
  const statement = chosen.length > 0 ? countEachStatement(conditions) : null;
  const overlaps = useRemote(statement, async (client, signal) => {
    const [here = null, ...others] = await countEach(client, conditions, signal);
    return chosen.map(({ label }, i) => ({ label, here, there: others[2 * i] ?? null, both: others[2 * i + 1] ?? null }));
  });
  const choice = (segment: Option) => (
    <Checkbox
      key={segment.id}
      isSelected={chosen.some(({ id }) => id === segment.id)}
      onChange={(on) => setChosen(on ? [...chosen, segment] : chosen.filter(({ id }) => id !== segment.id))}
    >
      <Plain>{segment.label}</Plain>
    </Checkbox>
  );
  return (
    <Dialog wide title="Compare with other segments" onClose={onClose}>
      <Loaded remote={segments}>
        {(all) => (
          <div className="many-choices" role="group" aria-label="Segments">
            {all.filter(({ label }) => label !== own).map(choice)}
          </div>
        )}
      </Loaded>
      <Card title="Overlap" statement={statement}>
        {statement === null && <Empty title="Choose saved segments to compare with" />}
        <Loaded remote={overlaps}>{(rows) => <Table label="Overlap" columns={columns} rows={rows} />}</Loaded>
      </Card>
      <div className="row end">
        <Button onPress={onClose}>Close</Button>
      </div>
    </Dialog>
  );
}
