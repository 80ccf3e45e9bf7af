import { useEffect, useState, type ReactNode } from 'react';
import { Button as AriaButton, Menu, MenuItem, MenuTrigger, Popover, type ButtonProps } from 'react-aria-components';

export type Variant = 'plain' | 'primary' | 'danger' | 'quiet' | 'link';

export function Button({
  variant = 'plain',
  className = '',
  isPending,
  ...props
}: Omit<ButtonProps, 'className'> & { variant?: Variant; className?: string }) {
  // The library's own pending state leaves a nameless announcement in the page if the button goes away, as that of a dialog does.
  const waiting = isPending && ({ 'aria-disabled': true, type: 'button', onPress: undefined } as const);
  return <AriaButton {...props} {...waiting} className={`button ${variant} ${className}`} />;
}

/** A link that looks like a button. */
export function LinkButton({ href, variant = 'plain', children }: { href: string; variant?: Variant; children: ReactNode }) {
  return (
    <a href={href} className={`button ${variant}`}>
      {children}
    </a>
  );
}

export function Chevron() {
  return (
    <svg className="chevron" viewBox="0 0 10 10" aria-hidden>
      <path d="M2 3.5 5 6.5 8 3.5" />
    </svg>
  );
}

export interface MenuEntry {
  label: string;
  description?: string;
  isDisabled?: boolean;
  onAction: () => void;
}

export function MenuButton({
  label,
  items,
  variant,
  isDisabled,
}: {
  label: ReactNode;
  items: MenuEntry[];
  variant?: Variant;
  isDisabled?: boolean;
}) {
  return (
    <MenuTrigger>
      <Button variant={variant} isDisabled={isDisabled}>
        {label}
        <Chevron />
      </Button>
      <Popover className="popover" placement="bottom end">
        <Menu className="options">
          {items.map((item, i) => (
            <MenuItem key={i} className="option" textValue={item.label} isDisabled={item.isDisabled} onAction={item.onAction}>
              {item.label}
              {item.description && <small>{item.description}</small>}
            </MenuItem>
          ))}
        </Menu>
      </Popover>
    </MenuTrigger>
  );
}

export function CopyButton({ text, label = 'Copy' }: { text: string; label?: string }) {
  const [outcome, setOutcome] = useState<string>();
  useEffect(() => {
    if (!outcome) return;
    const timer = setTimeout(setOutcome, 2000, undefined);
    return () => clearTimeout(timer);
  }, [outcome]);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setOutcome('Copied');
    } catch {
      setOutcome('Select it to copy it'); // only pages over TLS or on loopback have the clipboard
    }
  };
  return <Button onPress={() => void copy()}>{outcome ?? label}</Button>;
}
