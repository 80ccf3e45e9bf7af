import { useState } from 'react';
import { useAccess, useRemote, type RequestError, type Schema } from '../../../api';
import { runCopy, type Outcome, type Progress } from './copy';
import { guessPlan, type Sample, type Surroundings } from './guess';
import { preview, type Previewed } from './key';
import { isOfLayout, withOption, type Option } from './options';
import type { Plan } from './plan';
import { sampleStatement } from './statement';

/** Returns whether the caller's roles allow finding contacts by an attribute. */
export function useMayFindBy(): (attribute: { personal?: boolean }) => boolean {
  const access = useAccess();
  return ({ personal }) => access.can('read') && (!personal || access.can('personal'));
}

export function useSurroundings(schema: Schema): Surroundings {
  return { schema, mayGroup: useAccess().can('read', 'export') };
}

export interface Planning {
  /** Undefined until the file's first rows have been read. */
  sample?: Sample;
  plan?: Plan;
  setPlan: (plan: Plan) => void;
  options: Option[];
  setOptions: (options: Option[]) => void;
  answer: (option: Option) => void;
  /** The dry run of exactly this plan. Null if the plan lacks its contact. */
  previewed?: Previewed | null;
  /** The newest one, which stays in sight while the next is under way. */
  last?: Previewed | null;
  pending: boolean;
  progress?: Progress;
  /** Why the file cannot be read at all. */
  error?: RequestError;
  retry: () => void;
}

/** Keeps the plan for a file, and tries it on the server after each change unless it is paused. */
export function usePreview(file: File, schema: Schema, given: Plan | undefined, isPaused: boolean): Planning {
  const [edited, setEdited] = useState(given);
  const [options, setOptions] = useState(given?.options ?? []);
  const [progress, setProgress] = useState<Progress>();
  const mayFindBy = useMayFindBy();
  const surroundings = useSurroundings(schema);

  const asked = sampleStatement(file.name, options.filter(isOfLayout));
  const sampled = useRemote(isPaused ? null : asked, async (client, signal): Promise<Sample> => {
    const { result, error } = await runCopy(client, asked, file, { signal, sample: true });
    if (error) throw error;
    return { fileName: file.name, columns: result.file_columns ?? [], rows: result.sample ?? [] };
  });
  const sample = sampled.pending ? undefined : sampled.data;
  // Another sheet or separator gives other columns, of which the edits say nothing.
  const isOfColumns = JSON.stringify(edited?.columns) === JSON.stringify(sample?.columns);
  const plan = sample && { ...(edited && isOfColumns ? edited : guessPlan(sample, surroundings)), options };

  const tried = useRemote(plan ? JSON.stringify([plan, schema.attributes, schema.event_types]) : null, async (client, signal) => {
    const runs = new Map<string, Promise<Outcome>>();
    const run = (statement: string) => {
      setProgress(undefined);
      const outcome = runs.get(statement) ?? runCopy(client, statement, file, { signal, onProgress: setProgress });
      runs.set(statement, outcome);
      return outcome;
    };
    return plan && sample ? preview(plan, { client, signal, run, mayFindBy, schema, sample }) : null;
  });
  const previewed = tried.pending ? undefined : tried.data;
  return {
    sample,
    // The form shows the key that the preview has chosen, and the load takes the plan that was previewed.
    plan: previewed?.plan ?? plan,
    setPlan: (changed) => {
      setEdited(changed);
      setOptions(changed.options);
    },
    options,
    setOptions,
    answer: (option) => setOptions(withOption(options, option)),
    previewed,
    last: tried.data,
    pending: sampled.pending || tried.pending,
    progress,
    error: sampled.error ?? tried.error,
    retry: sampled.error ? sampled.reload : tried.reload,
  };
}
