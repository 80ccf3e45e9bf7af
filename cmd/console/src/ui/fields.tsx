import type { ReactNode } from 'react';
import * as Aria from 'react-aria-components';
import { Chevron } from './Button';
import { visible } from './format';

interface Labelled {
  label: string;
  /** Only screen readers get the label. */
  hideLabel?: boolean;
  description?: ReactNode;
  className?: string;
}

export interface Option<Id extends string = string> {
  id: Id;
  label: string;
  description?: string;
}

function Field({ label, hideLabel, description, children }: Labelled & { children: ReactNode }) {
  return (
    <>
      <Aria.Label className={hideLabel ? 'unseen' : 'label'}>{label}</Aria.Label>
      {children}
      {description && (
        <Aria.Text slot="description" className="description">
          {description}
        </Aria.Text>
      )}
      <Aria.FieldError className="field-error" />
    </>
  );
}

type TextFieldProps = Labelled & Omit<Aria.TextFieldProps, 'className'> & { placeholder?: string; rows?: number };

/** A field for one line, or with `rows` for several. */
export function TextField({ label, hideLabel, description, className = '', placeholder, rows, ...props }: TextFieldProps) {
  return (
    <Aria.TextField {...props} className={`field ${className}`}>
      <Field {...{ label, hideLabel, description }}>
        {rows ? <Aria.TextArea className="input" {...{ placeholder, rows }} /> : <Aria.Input className="input" placeholder={placeholder} />}
      </Field>
    </Aria.TextField>
  );
}

function Options({ options }: { options: readonly Option[] }) {
  return (
    <Aria.Popover className="popover" placement="bottom start">
      <Aria.ListBox className="options">
        {options.map((option) => (
          <Aria.ListBoxItem key={option.id} id={option.id} className="option" textValue={option.label}>
            <Aria.Text slot="label">{visible(option.label)}</Aria.Text>
            {option.description && (
              <Aria.Text slot="description" elementType="small">
                {visible(option.description)}
              </Aria.Text>
            )}
          </Aria.ListBoxItem>
        ))}
      </Aria.ListBox>
    </Aria.Popover>
  );
}

interface SelectProps<Id extends string> extends Labelled {
  options: readonly Option<Id>[];
  value: Id | null;
  onChange: (id: Id) => void;
  placeholder?: string;
  isDisabled?: boolean;
}

export function Select<Id extends string>({ options, value, onChange, placeholder = 'Choose…', isDisabled, ...field }: SelectProps<Id>) {
  const chosen = options.find((option) => option.id === value);
  return (
    <Aria.Select
      className={`field ${field.className ?? ''}`}
      selectedKey={value}
      onSelectionChange={(id) => id !== null && onChange(id as Id)}
      isDisabled={isDisabled ?? options.length === 0}
    >
      <Field {...field}>
        <Aria.Button className="input select">
          <Aria.SelectValue>{chosen ? visible(chosen.label) : <span className="muted">{placeholder}</span>}</Aria.SelectValue>
          <Chevron />
        </Aria.Button>
      </Field>
      <Options options={options} />
    </Aria.Select>
  );
}

interface ComboBoxProps extends Labelled {
  suggestions: readonly Option[];
  value: string;
  onChange: (text: string) => void;
  placeholder?: string;
}

/** A field for any text, with suggestions. Choosing one puts its label into the field. */
export function ComboBox({ suggestions, value, onChange, placeholder, ...field }: ComboBoxProps) {
  return (
    <Aria.ComboBox
      className={`field ${field.className ?? ''}`}
      allowsCustomValue
      menuTrigger="focus"
      inputValue={value}
      onInputChange={onChange}
    >
      <Field {...field}>
        <Aria.Input className="input" placeholder={placeholder} />
      </Field>
      <Options options={suggestions} />
    </Aria.ComboBox>
  );
}

interface CheckboxProps {
  isSelected: boolean;
  onChange: (isSelected: boolean) => void;
  isDisabled?: boolean;
  children: ReactNode;
}

export function Checkbox({ isSelected, onChange, isDisabled, children }: CheckboxProps) {
  return (
    <label className="choice">
      <input type="checkbox" checked={isSelected} disabled={isDisabled} onChange={(event) => onChange(event.target.checked)} />
      <span>{children}</span>
    </label>
  );
}

/** A choice that takes effect at once. */
export function Switch({ isSelected, onChange, isDisabled, children }: CheckboxProps) {
  return (
    <label className="choice">
      <input
        className="switch"
        type="checkbox"
        role="switch"
        checked={isSelected}
        disabled={isDisabled}
        onChange={(event) => onChange(event.target.checked)}
      />
      <span>{children}</span>
    </label>
  );
}

interface TabsProps<Id extends string> {
  label: string;
  tabs: readonly Option<Id>[];
  value: Id;
  onChange: (id: Id) => void;
  /** The content of the chosen tab. */
  children: ReactNode;
}

export function Tabs<Id extends string>({ label, tabs, value, onChange, children }: TabsProps<Id>) {
  return (
    <Aria.Tabs className="stack tabbed" selectedKey={value} onSelectionChange={(id) => onChange(id as Id)}>
      <Aria.TabList className="tabs" aria-label={label}>
        {tabs.map((tab) => (
          <Aria.Tab key={tab.id} id={tab.id} className="tab">
            {visible(tab.label)}
          </Aria.Tab>
        ))}
      </Aria.TabList>
      <Aria.TabPanel key={value} id={value} className="stack">
        {children}
      </Aria.TabPanel>
    </Aria.Tabs>
  );
}
