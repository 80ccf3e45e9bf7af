import { useEffect, useRef, useState } from 'react';
import { quoteName, useAccess, useAction, useClient, useRemote, useSchema, useZone, type Warning } from '../../api';
import { countOf } from '../../builder/counting';
import { useReadableAttributes } from '../../builder/panels/MemberTable';
import { useChannelNames } from '../../builder/rows/relations';
import { reachableBy } from '../../mail/channels';
import {
  Button,
  Checkbox,
  CodeOnly,
  DurationNote,
  FormDialog,
  Loaded,
  Notice,
  Plain,
  Select,
  Statement,
  Warnings,
  download,
  formatCount,
  formatNumber,
  useNames,
} from '../../ui';

/** The most rows of an answer without the role export. */
const rowsWithoutExport = 10_000;

const formats = {
  sheet: { label: 'CSV for spreadsheets', ending: 'csv', options: { excel: true } },
  comma: { label: 'CSV for spreadsheets, with a decimal comma', ending: 'csv', options: { excel: true, decimalComma: true } },
  csv: { label: 'CSV for programs', ending: 'csv', options: {} },
  parquet: { label: 'Parquet', ending: 'parquet', options: {} },
};

type Format = keyof typeof formats;

const everybody = { id: 'TRUE', label: 'All members' };

export function Export({ name, where: ofSegment, onClose }: { name: string; where: string; onClose: () => void }) {
  const client = useClient();
  const names = useNames();
  const mayExport = useAccess().can('export');
  const attributes = useReadableAttributes();
  const all = useSchema().data?.attributes ?? [];
  const masked = all.map((attribute) => attribute.name).filter((attribute) => !attributes.includes(attribute));
  const [omitted, setOmitted] = useState<string[]>([]);
  const [format, setFormat] = useState<Format>('sheet');
  const zone = useZone();
  const [inLocalTime, setInLocalTime] = useState(false);
  const channels = useChannelNames();
  const [whom, setWhom] = useState(everybody.id);
  const isNarrowed = whom !== everybody.id;
  const [omittedChannels, setOmittedChannels] = useState<string[]>([]);
  const where = isNarrowed ? `(${ofSegment}) AND ${whom}` : ofSegment;
  const count = useRemote(where, (client, signal) => countOf(client, where, signal));

  // Without a cut the statement has no LIMIT: if the segment has outgrown the role meanwhile, the server refuses it.
  const cut = !mayExport && (count.data ?? 0) > rowsWithoutExport;
  const chosen = all.filter(({ name }) => attributes.includes(name) && !omitted.includes(name));
  const reach = channels
    .filter((channel) => !omittedChannels.includes(channel))
    .map((channel) => `${reachableBy(channel)} AS ${quoteName(`Reachable by ${channel}`)}`);
  const columns = [...['id', ...attributes.filter((attribute) => !omitted.includes(attribute))].map(quoteName), ...reach].join(', ');
  const hasUtcTimes = zone !== 'UTC' && !('excel' in formats[format].options) && chosen.some(({ type }) => type === 'TIMESTAMP');
  const statement = `SELECT ${columns} FROM contacts WHERE ${where}${cut ? ` ORDER BY id LIMIT ${rowsWithoutExport}` : ''}`;

  const [ofFile, setOfFile] = useState<Warning[]>([]);
  const running = useRef<AbortController>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const action = useAction(async () => {
    const { ending, options } = formats[format];
    const timezone = hasUtcTimes && inLocalTime ? zone : undefined;
    running.current = new AbortController();
    const warnings: Warning[] = [];
    const reporting = client.reportingTo((more) => warnings.push(...more));
    const file = await reporting.export(statement, ending, { ...options, timezone, signal: running.current.signal });
    download(file, `${name}${cut ? `-first-${rowsWithoutExport}` : ''}.${ending}`);
    setOfFile(warnings);
    if (warnings.length === 0) onClose();
  });
  const omitsSome = omitted.length + omittedChannels.length > 0;
  const chooseAllOrNone = () => {
    setOmitted(omitsSome ? [] : attributes);
    setOmittedChannels(omitsSome ? [] : channels);
  };
  const submitLabel = cut ? `Download the first ${formatNumber(rowsWithoutExport)}` : 'Download';
  return (
    <FormDialog
      title="Export the members"
      submitLabel={submitLabel}
      isDisabled={count.pending || !!count.error}
      action={action}
      onClose={onClose}
    >
      <Warnings warnings={ofFile} />
      <Loaded remote={count}>
        {(members) =>
          cut ? (
            <Notice tone="warning">
              The file will have only {formatNumber(rowsWithoutExport)} of the {formatCount(members ?? 0, 'member')}. For all of them you
              need the role export.
            </Notice>
          ) : (
            <p>
              The file will have {isNarrowed ? 'the reachable' : 'all'} members: {formatCount(members ?? 0, 'contact')}.
            </p>
          )
        }
      </Loaded>
      {channels.length > 0 && (
        <Select
          label="Contacts"
          description={!isNarrowed && 'These may include contacts who have not agreed, or have opted out.'}
          options={[
            everybody,
            ...channels.map((channel) => ({ id: reachableBy(channel), label: `Only those who are reachable by ${channel}` })),
          ]}
          value={whom}
          onChange={setWhom}
        />
      )}
      <Select
        label="Format"
        description={format === 'csv' && 'Exact, except that a value that is a formula gets an apostrophe in front.'}
        options={Object.entries(formats).map(([id, { label }]) => ({ id: id as Format, label }))}
        value={format}
        onChange={setFormat}
      />
      {hasUtcTimes && (
        <Checkbox isSelected={inLocalTime} onChange={setInLocalTime}>
          Write times in {zone}, instead of UTC
        </Checkbox>
      )}
      <div className="row">
        <span className="label">Columns beside the ID</span>
        <Button variant="link" onPress={chooseAllOrNone}>
          {omitsSome ? 'Choose all' : 'Choose none'}
        </Button>
      </div>
      <div className="many-choices" role="group" aria-label="Columns">
        {attributes.map((attribute) => (
          <Checkbox
            key={attribute}
            isSelected={!omitted.includes(attribute)}
            onChange={(on) => setOmitted(on ? omitted.filter((other) => other !== attribute) : [...omitted, attribute])}
          >
            <Plain>{names.attribute(attribute)}</Plain>
          </Checkbox>
        ))}
        {channels.map((channel) => (
          <Checkbox
            key={`channel ${channel}`}
            isSelected={!omittedChannels.includes(channel)}
            onChange={(on) => setOmittedChannels(on ? omittedChannels.filter((other) => other !== channel) : [...omittedChannels, channel])}
          >
            <Plain>{`Reachable by ${channel}`}</Plain>
          </Checkbox>
        ))}
      </div>
      <DurationNote columns={chosen} />
      <p className="muted small">For a column such as the number of orders, first make a computed attribute under Data.</p>
      {masked.length > 0 && (
        <p className="muted small">
          Left out, because they need the role personal: <Plain>{masked.map(names.attribute).join(', ')}</Plain>.
        </p>
      )}
      <CodeOnly>
        <Statement text={statement} />
      </CodeOnly>
    </FormDialog>
  );
}
