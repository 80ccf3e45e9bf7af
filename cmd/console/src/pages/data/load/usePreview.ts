import { useState } from 'react';
import { useAccess, useClient, useRemote, type RequestError, type Schema } from '../../../api';
import type { Channel } from '../../../mail/channels';
import { loadAddressing, withAddress, type MayFindBy } from './address';
import { questionsOf, useAsking, withAgreements, type Asking } from './asking';
import { runCopy, type Outcome, type Progress } from './copy';
import { guessPlan, type Sample, type Surroundings } from './guess';
import { preview } from './key';
import { isOfCells, isOfLayout, isOfReading, withOption, type Option } from './options';
import { summedOf } from './orders';
import { hasAddresses, isPersonalInEvents } from './personal';
import { fieldsOf, type Plan } from './plan';
import { recall } from './remembered';
import { reviewOrders, type Reviewed } from './review';
import { isHeader, readSample } from './sample';

export function useMayFindBy(): MayFindBy {
  const access = useAccess();
  return (attribute) => access.can('read') && (attribute ? !attribute.personal || access.can('personal') : access.can('define'));
}

export function useSurroundings(schema: Schema): Surroundings {
  return { schema, mayGroup: useAccess().can('read', 'export') };
}

export const useMayMark = (): boolean => useAccess().can('define', 'personal');

function withheldOf(plan: Plan, sample: Sample, schema: Schema, mayMark: boolean): string[] {
  if (plan.event !== null) return plan.columns.filter((column) => isPersonalInEvents(sample, column, plan.contact));
  const added = mayMark
    ? []
    : fieldsOf(plan, schema).flatMap(({ column, known }) => (known || column === plan.contact ? [] : (column ?? [])));
  return added.filter((column) => hasAddresses(sample, column));
}

export interface Planning {
  /** Undefined until the file's first rows have been read. */
  sample?: Sample;
  plan?: Plan;
  setPlan: (plan: Plan) => void;
  /** The file whose answers the plan began with. */
  earlierFile?: string;
  /** That file had not quite the same columns. */
  isEarlierAlike?: boolean;
  startAfresh: () => void;
  channels: Channel[];
  asking: Asking;
  options: Option[];
  setOptions: (options: Option[]) => void;
  answer: (...options: Option[]) => void;
  /** The dry run of exactly this plan. Null if the plan lacks its contact. */
  previewed?: Reviewed | null;
  /** The newest one, which stays in sight while the next is under way. */
  last?: Reviewed | null;
  pending: boolean;
  progress?: Progress;
  /** Why the file cannot be read at all. */
  error?: RequestError;
  retry: () => void;
}

/** Keeps the plan for a file, and tries it on the server after each change unless it is paused. */
export function usePreview(file: File, schema: Schema, given: Plan | undefined, isPaused: boolean): Planning {
  const [edited, setEdited] = useState(given);
  const [chosenOptions, setChosenOptions] = useState(given?.options ?? []);
  const [isAfresh, setAfresh] = useState(given !== undefined);
  // An answer that the server stores changes nothing in the plan.
  const [answers, setAnswers] = useState(0);
  const { base } = useClient();
  const [progress, setProgress] = useState<Progress>();
  const mayFindBy = useMayFindBy();
  const mayMark = useMayMark();
  const surroundings = useSurroundings(schema);

  const layout = chosenOptions.filter(isOfLayout);
  const ofSample = chosenOptions.filter((option) => isOfReading(option) && !isOfCells(option));
  const sampled = useRemote(isPaused ? null : JSON.stringify([file.name, ofSample]), (client, signal) =>
    readSample(client, file, ofSample, signal),
  );
  const known = useRemote(isPaused ? null : JSON.stringify(schema.attributes), (client, signal) =>
    loadAddressing(client, schema, mayFindBy, signal),
  );
  const sample = sampled.pending ? undefined : sampled.data;
  const addressing = known.pending ? undefined : known.data;
  const channels = addressing?.channels ?? [];
  const earlier = sample && !isAfresh ? recall(base, sample, surroundings) : undefined;
  // Another sheet or separator gives other columns, of which the edits say nothing.
  const kept = JSON.stringify(edited?.columns) === JSON.stringify(sample?.columns) ? edited : undefined;
  const answered = earlier && !kept ? chosenOptions.reduce(withOption, earlier.plan.options) : chosenOptions;
  const foundHeader = sample?.foundHeader;
  const options = foundHeader ? withOption(answered, foundHeader) : answered;
  const choose = (changed: Option[]) => {
    // A header that was found is no choice of the user's. If they take it back, it must not be sought again.
    const isTakenBack = foundHeader !== undefined && !changed.some(isHeader);
    const isFound = (option: Option) => isHeader(option) && option.value === foundHeader?.value;
    setChosenOptions(isTakenBack ? [...changed, { name: 'header', value: 'true' }] : changed.filter((option) => !isFound(option)));
  };
  const begun = sample && { ...(kept ?? earlier?.plan ?? guessPlan(sample, surroundings)), options };
  const found = begun && addressing && withAddress(begun, sample, addressing, schema, mayFindBy);
  const addressed = found && { ...found, withheld: withheldOf(found, sample, schema, mayMark) };
  const questions = addressed ? questionsOf(addressed, channels, schema) : [];
  const plan = addressed && withAgreements(addressed, questions);
  const asking = useAsking({ file, plan, sample, schema, channels, questions });
  const setOptions = (changed: Option[]) => {
    if (plan) setEdited(plan);
    choose(changed);
  };

  const inputs = plan ? JSON.stringify([plan, schema.attributes, schema.event_types, answers]) : null;
  const tried = useRemote(inputs, async (client, signal) => {
    const runs = new Map<string, Promise<Outcome>>();
    const summed = plan && sample && summedOf(plan, sample, schema);
    const run = (statement: string) => {
      setProgress(undefined);
      const outcome = runs.get(statement) ?? runCopy(client, statement, file, { signal, onProgress: setProgress, ...summed });
      runs.set(statement, outcome);
      return outcome;
    };
    if (!plan || !sample) return null;
    const previewed = await preview(plan, { client, signal, run, mayFindBy, schema, sample });
    return previewed && reviewOrders({ client, signal, file, sample, schema }, previewed, surroundings.mayGroup);
  });
  const previewed = tried.pending ? undefined : tried.data;
  return {
    sample,
    // The form shows the key that the preview has chosen, and the load takes the plan that was previewed.
    plan: previewed?.plan ?? plan,
    setPlan: (changed) => {
      setEdited(changed);
      choose(changed.options);
    },
    earlierFile: earlier?.fileName,
    isEarlierAlike: earlier?.isAlike,
    startAfresh: () => {
      setAfresh(true);
      setEdited(undefined);
      setChosenOptions(layout);
    },
    channels,
    asking,
    options,
    setOptions,
    answer: (...added) => {
      setOptions(added.reduce(withOption, options));
      setAnswers(answers + 1);
    },
    previewed,
    last: tried.data,
    pending: sampled.pending || known.pending || tried.pending,
    progress,
    error: sampled.error ?? known.error ?? tried.error,
    retry: sampled.error ? sampled.reload : known.error ? known.reload : tried.reload,
  };
}
