import { useState } from 'react';
import { useAccess, type Schema } from '../../../api';
import type { Channel } from '../../../mail/channels';
import { Button, Card, Figures, Notice, Plain, Select, formatCount, formatNumber, useNames } from '../../../ui';
import { OtherCapitals } from '../../contacts/OtherCapitals';
import { copiedColumn, type Copied } from './copy';
import { asEvents, guessEventName, timeColumn, type Sample } from './guess';
import type { Previewed } from './key';
import { takingFile, type Option } from './options';
import { OrderQuestions } from './OrderQuestions';
import { OtherAddresses } from './OtherAddresses';
import { addsToLists, canCreate, fieldsOf, hasOption, listsOf, newKeyOf, overwrites, ownTagsOf, secondPlanOf, taggingOf } from './plan';
import type { Plan } from './plan';
import { Doubts, Notes, Obstacle } from './Questions';
import { Rejections } from './Rejections';
import type { Reviewed } from './review';
import { trial, type Manner } from './statement';
import { Strangers } from './Strangers';
import { useSurroundings } from './usePreview';

interface PreviewProps {
  previewed: Reviewed;
  file: File;
  sample: Sample;
  schema: Schema;
  channels: Channel[];
  /** The question of consent is open. */
  lacksAnswer: boolean;
  statementOf: (manner: Manner) => string;
  onChange: (plan: Plan) => void;
  onAnswer: (...options: Option[]) => void;
  onLoad: (manner: Manner) => void;
}

type Sending = 'send' | 'silent';

/** What a dry run has found: a question, an error, or what the load meets. */
export function Preview(props: PreviewProps) {
  const { previewed, file, schema, channels, lacksAnswer, statementOf, onChange, onAnswer, onLoad } = props;
  const [sending, setSending] = useState<Sending | null>(null);
  const [ignoresIds, setIgnoresIds] = useState(false);
  const { plan, result, error, readdressed, doubted, overlap } = previewed;
  if (error) return <Obstacle error={error} onAnswer={onAnswer} />;
  const isUnsafe = readdressed !== undefined && !ignoresIds;
  const strangers = <Strangers previewed={previewed} file={file} schema={schema} channels={channels} isDisabled={isUnsafe} />;
  const isKeyNew = newKeyOf(plan, schema) !== undefined;
  if (isKeyNew && plan.event !== null && result.stored > 0) {
    return (
      <Card title="What the load does" aside="the file is not loaded yet">
        {strangers}
      </Card>
    );
  }

  const { stored, rejected, compared } = result;
  const triggers = result.triggers ?? [];
  const areIn = (compared?.already_in ?? 0) + (compared?.differing ?? 0);
  // The lines may be in while their orders are not, if a load was stopped between the two.
  const hasWork = stored + (compared?.removed ?? 0) > 0 || ((plan.orders ?? overlap) !== undefined && areIn > 0);
  const isUndecided = triggers.length > 0 && sending === null;
  const isAsked = doubted !== undefined || (overlap !== undefined && plan.storedOrders === undefined);
  const isBlocked = isAsked || isUndecided || lacksAnswer || isUnsafe;
  // The dry run of a new key has only estimated which values are no addresses.
  const manner = { skip: rejected > 0 || isKeyNew, silent: sending === 'silent' };
  return (
    <>
      <Doubts result={result} onAnswer={onAnswer} />
      <OrderQuestions {...props} />
      <Card title="What the load does" aside="the file is not loaded yet" statement={statementOf(manner)}>
        <Figures figures={plan.event === null ? figuresOfContacts(previewed, schema) : figuresOfEvents(previewed)} />
        {readdressed && <OtherAddresses {...{ readdressed, plan, file, onChange }} isIgnored={ignoresIds} onIgnore={setIgnoresIds} />}
        <Cautions {...props} />
        {strangers}
        <Rejections result={result} file={file} statement={statementOf(trial)} />
        <Notes result={result} onAnswer={onAnswer} />
        {triggers.length > 0 && <Triggers triggers={triggers} value={sending} onChange={setSending} />}
        <div className="row">
          <Button variant="primary" isDisabled={!hasWork || isBlocked} onPress={() => onLoad(manner)}>
            {stored === 0 && plan.orders && !overlap ? 'Make orders of the stored lines' : `Load ${formatCount(stored, 'row')}`}
            {stored > 0 && rejected > 0 && `, leave out ${formatNumber(rejected)}`}
          </Button>
          {areIn > 0 && triggers.length === 0 && (
            <Button variant="quiet" isDisabled={isBlocked} onPress={() => onLoad({ ...manner, again: true })}>
              Load all rows, and count those that are in twice
            </Button>
          )}
          {isAsked && <span className="muted">First answer the question above.</span>}
          {lacksAnswer && <span className="muted">First say above whether these people have agreed.</span>}
        </div>
      </Card>
    </>
  );
}

/** A figure that is shown if it is known, and unless `always` only if it is not 0. */
function figure(label: string, count: number | undefined, always = false) {
  return count !== undefined && (always || count > 0) ? [{ label, value: formatNumber(count) }] : [];
}

/** The rows of contacts that name a contact which an earlier row has created or changed. */
const repeatingRows = ({ compared }: Copied) => (compared?.updated ?? 0) - (compared?.changed_records ?? 0);

const upTo = (shown: { label: string; value: string }) => (shown.value === '0' ? shown : { ...shown, value: `up to ${shown.value}` });

function figuresOfContacts({ plan, result, created }: Previewed, schema: Schema) {
  const { compared, stored, rejected } = result;
  if (!compared) return [...figure('Rows that fit', stored, true), ...figure('Rows left out', rejected)];
  return [
    ...figure('Contacts created', created, true),
    // A row that adds to a list counts as a change, also if the list has its values.
    ...figure('Contacts updated', compared.changed_records ?? 0, true).map((shown) => (addsToLists(plan, schema) ? upTo(shown) : shown)),
    ...figure('Further rows of these contacts', repeatingRows(result)),
    ...figure('Rows that change nothing', (compared.unchanged ?? 0) + (compared.existing ?? 0) + (compared.missing ?? 0)),
    ...figure('Rows left out', rejected),
  ];
}

function figuresOfEvents({ plan, result: { compared, stored, rejected, reasons = [], sum }, created }: Previewed) {
  // The ids of events are counted apart from their other columns, so also in rows that are left out for one of these.
  const isBound = created !== 0 && reasons.some(({ examples }) => examples?.[0]?.column !== plan.contact);
  return [
    ...figure(plan.orders ? 'New lines' : 'New events', compared?.new ?? stored, true),
    ...figure('Contacts created', created, true).map((shown) => (isBound ? upTo(shown) : shown)),
    ...figure('Stored already', compared?.already_in),
    ...figure('Stored with other values', compared?.differing),
    ...figure('Events replaced', compared?.replaced),
    ...figure('Events deleted', compared?.removed),
    ...figure('Rows that repeat an id', compared?.repeated_ids),
    ...figure('Rows left out', rejected),
    ...(sum
      ? [{ label: 'Amount in the file', value: formatNumber(sum), remark: rejected > 0 ? 'without the rows left out' : undefined }]
      : []),
  ];
}

/** What may be other than the user means. */
function Cautions({ previewed, sample, schema, onChange, onAnswer }: PreviewProps) {
  const names = useNames();
  const surroundings = useSurroundings(schema);
  const mayReplace = useAccess().can('erase', 'read');
  const { plan, result, created, resembles, sharesAddresses } = previewed;
  const { new: made = 0, updated = 0, changed_records = 0, differing = 0 } = result.compared ?? {};
  const losesValues = overwrites(plan) && changed_records > 0;
  const lists = addsToLists(plan, schema) ? [] : listsOf(plan, schema);
  const tagging = taggingOf(plan, schema);
  const hasTags = schema.attributes.some(({ name }) => name === tagging?.attribute);
  const ownTags = secondPlanOf(plan, schema) && ownTagsOf(plan, schema);
  const withheld = fieldsOf(plan, schema).flatMap(({ column = '', isLeftOut }) =>
    isLeftOut && column !== plan.contact && plan.withheld?.includes(column) ? column : [],
  );
  const creates = plan.event === null && canCreate(plan, schema) && !hasOption(plan, 'only_existing');
  return (
    <>
      {plan.event === null && repeatingRows(result) > 0 && (
        <Notice tone="warning">
          <div>
            {formatCount(made + updated, 'row')} fold into {formatCount(made + changed_records, 'contact')}. Where the rows of one contact
            differ, only one value is kept.
          </div>
          {timeColumn(sample) !== undefined && (
            <Button onPress={() => onChange(asEvents(plan, guessEventName(sample, schema), sample, surroundings))}>
              Keep each row as an event
            </Button>
          )}
        </Notice>
      )}
      {losesValues && lists.length > 0 && (
        <Notice tone="warning">
          <div>
            The load replaces the <Plain>{lists.map(({ name }) => names.attribute(name)).join(' and the ')}</Plain> of known contacts: what
            they have now is lost.
          </div>
        </Notice>
      )}
      {resembles !== undefined && created !== 0 && (
        <Notice tone="warning">
          <div>
            The column that names the contact looks like the attribute <Plain>{names.attribute(resembles)}</Plain>, but is read as ids. A
            contact who has such a value and another id is not updated: a second contact is created.
          </div>
        </Notice>
      )}
      {sharesAddresses && (
        <Notice tone="warning">
          Some of the new ids come with an address that a contact has already. If that contact has no id of its own, you can merge the two
          after the load.
        </Notice>
      )}
      {differing > 0 && (
        <Notice tone="warning">
          <div>Stored events with other values than the file stay as they are.</div>
          {mayReplace && <Button onPress={() => onAnswer(takingFile)}>{takingFile.label}</Button>}
        </Notice>
      )}
      {losesValues && plan.clearsEmpty && <Notice tone="warning">An empty cell clears the value that a contact has.</Notice>}
      {tagging && hasTags && <OtherCapitals attribute={tagging.attribute} values={[tagging.tag]} />}
      {ownTags &&
        ((ownTags.known ?? copiedColumn(result, ownTags.name))?.type === 'SET' ? (
          <p className="muted">After the load, all its contacts get your tag beside those of the file.</p>
        ) : (
          <Notice tone="warning">Your tag will not be given. Below, give the file’s column of tags the type “List of values”.</Notice>
        ))}
      {withheld.length > 0 && (
        <p className="muted">
          Left out as personal data, which could not be hidden from anybody: <Plain>{withheld.join(', ')}</Plain>. To load such a column,
          tick it below.
        </p>
      )}
      {plan.by && (
        <p className="muted">
          Rows find their contact by its <Plain>{names.attribute(plan.by)}</Plain>.{' '}
          {creates ? 'An address that nobody has becomes a new contact.' : 'One that finds nobody is left out.'} A row that finds several is
          left out.
        </p>
      )}
    </>
  );
}

interface TriggersProps {
  triggers: NonNullable<Copied['triggers']>;
  value: Sending | null;
  onChange: (sending: Sending) => void;
}

function Triggers({ triggers, value, onChange }: TriggersProps) {
  const maySilence = useAccess().can('define');
  return (
    <Notice tone="warning">
      <div className="stack">
        {triggers.map(({ trigger, entered, left, uncounted }) => (
          <div key={trigger}>
            This load sets off the trigger <Plain>{trigger}</Plain>{' '}
            <strong>{uncounted ? 'for a number of contacts that cannot be told beforehand' : formatCount(entered + left, 'time')}</strong>.
          </div>
        ))}
        <Select<Sending>
          label="What triggers do"
          className="data-wide"
          options={[
            ...(maySilence ? [{ id: 'silent' as const, label: 'Send nothing, only load the data' }] : []),
            { id: 'send', label: 'Send these now' },
          ]}
          value={value}
          onChange={onChange}
        />
      </div>
    </Notice>
  );
}
