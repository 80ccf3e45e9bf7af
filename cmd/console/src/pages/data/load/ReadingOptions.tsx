import { SlidersHorizontal, X } from 'lucide-react';
import { useState } from 'react';
import { useAccess } from '../../../api';
import { Button, Plain, Select, TextField, useShowCode } from '../../../ui';
import {
  comparingOptions,
  isSetting,
  optionInWords,
  optionText,
  readingOptions,
  replacingOptions,
  withOption,
  type Option,
} from './options';
import { ValueDialog } from './ValueDialog';

interface Props {
  options: Option[];
  onChange: (options: Option[]) => void;
  ofEvents: boolean;
}

/** The answers that were given so far, each of which can be taken back, and a way to give others. */
export function ReadingOptions({ options, onChange, ofEvents }: Props) {
  const [added, setAdded] = useState<Option>();
  const mayReplace = useAccess().can('erase', 'read');
  const meanings = { ...readingOptions, ...(ofEvents && comparingOptions), ...(ofEvents && mayReplace && replacingOptions) };
  const showCode = useShowCode();
  const offered = Object.entries(meanings).filter(([, { isCode }]) => showCode || !isCode);
  const shown = options.filter(isSetting);
  return (
    <div className="row">
      {shown.map((option) => (
        <Button
          key={optionText(option)}
          className="data-answer"
          aria-label={`Take back: ${optionInWords(option)}`}
          onPress={() => onChange(options.filter((other) => other !== option))}
        >
          <Plain>{optionInWords(option)}</Plain>
          <X size={14} aria-hidden />
        </Button>
      ))}
      <Button variant="link" onPress={() => setAdded({ name: 'dates', value: '' })}>
        <SlidersHorizontal size={14} aria-hidden /> Dates, time zone and other settings
      </Button>
      {added && (
        <ValueDialog
          title="How the file is read"
          submitLabel="Use this setting"
          onSubmit={() => onChange(withOption(options, added))}
          onClose={() => setAdded(undefined)}
        >
          <Select
            label="Setting"
            options={offered.map(([id, { label }]) => ({ id, label }))}
            value={added.name}
            onChange={(name) => setAdded({ ...added, name })}
          />
          <TextField
            label="Value"
            description={meanings[added.name]?.hint}
            isRequired
            value={added.value}
            onChange={(value) => setAdded({ ...added, value })}
          />
        </ValueDialog>
      )}
    </div>
  );
}
