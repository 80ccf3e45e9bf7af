import { acceptCompletion, autocompletion, closeCompletion } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { linter, type Diagnostic } from '@codemirror/lint';
import { Annotation, Compartment, EditorState, type Extension } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, placeholder } from '@codemirror/view';
import { useLayoutEffect, useRef, useState } from 'react';
import { useClient } from '../../api';
import { complete, diagnose, type TextKind } from './assist';
import { colours, theme } from './theme';

export interface EditorProps {
  kind: TextKind;
  label: string;
  value: string;
  /** Called for the user's edits only, not when `value` changes. */
  onChange: (text: string) => void;
  /** Called for Ctrl-Enter or Cmd-Enter, with the text, which `value` may not have reached yet. */
  onRun?: (text: string) => void;
  onBlur?: () => void;
  placeholder?: string;
  /** Takes the focus when it appears. */
  autoFocus?: boolean;
  readOnly?: boolean;
  /** The least height; 3 unless given. */
  lines?: number;
  /** Errors and warnings are only underlined, because the page shows their messages itself. */
  hideMessages?: boolean;
}

const checkAfterMs = 350;
const fromProps = Annotation.define<true>();
const lock = new Compartment();

// Where Chromium itself types over a selection, it keeps the old colour in a style attribute, which the Content-Security-Policy refuses.
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, editor) {
    if (editor.state.readOnly) return true;
    // The editor's own selection may not have followed the browser's yet. Only in Chromium does a shadow root have getSelection.
    const selected = (editor.root as Partial<Document>).getSelection?.();
    const range = selected?.rangeCount === 1 ? selected.getRangeAt(0) : undefined;
    if (inputType !== 'insertText' || data === null || editor.composing || !range || range.collapsed) return false;
    const [from, to] = [editor.posAtDOM(range.startContainer, range.startOffset), editor.posAtDOM(range.endContainer, range.endOffset)];
    const selection = { anchor: from + data.length };
    editor.dispatch({ changes: { from, to, insert: data }, selection, userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

const plainEditing: Extension = [
  typeOverSelection,
  history(),
  keymap.of([{ key: 'Tab', run: acceptCompletion }, ...defaultKeymap, ...historyKeymap]),
  EditorView.lineWrapping,
  // A carriage return inside a text of a stored condition must come back as it was. Only pasted line ends lose theirs.
  EditorState.lineSeparator.of('\n'),
  EditorView.clipboardInputFilter.of((text) => text.replaceAll('\r\n', '\n')),
  highlightSpecialChars({ addSpecialChars: /[\u202a-\u202e\u2066-\u2069]/ }),
  colours,
  theme,
];

// In a shadow root CodeMirror adopts its styles, which needs no nonce.
const pageNonce = () => document.querySelector<HTMLMetaElement>('meta[property="csp-nonce"]')?.nonce ?? '';

export default function CodeEditor(props: EditorProps) {
  const { kind, label, value, placeholder: hint = '', lines = 3, readOnly = false } = props;
  const client = useClient();
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const newest = useRef(props);
  const [checked, setChecked] = useState<{ text: string; diagnostics: Diagnostic[] }>();

  useLayoutEffect(() => {
    newest.current = props;
  });

  useLayoutEffect(() => {
    if (!parent.current) return;
    const run = (editor: EditorView) => {
      closeCompletion(editor);
      newest.current.onRun?.(editor.state.doc.toString());
      return newest.current.onRun !== undefined;
    };
    const check = async (editor: EditorView) => {
      const text = editor.state.doc.toString();
      const diagnostics = await diagnose(client, text, kind);
      if (text === editor.state.doc.toString()) setChecked({ text, diagnostics });
      return diagnostics;
    };
    const extensions = [
      keymap.of([{ key: 'Mod-Enter', run }]),
      plainEditing,
      lock.of(EditorState.readOnly.of(newest.current.readOnly ?? false)),
      placeholder(hint),
      autocompletion({ override: [(context) => complete(client, context, kind)], icons: false }),
      linter(check, { delay: checkAfterMs }),
      EditorView.cspNonce.of(pageNonce()),
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0', style: `min-height: calc(${lines}lh + 16px)` }),
      EditorView.domEventHandlers({ blur: () => newest.current.onBlur?.() }),
      EditorView.updateListener.of(({ docChanged, transactions, state }) => {
        if (docChanged && !transactions.every((change) => change.annotation(fromProps))) newest.current.onChange(state.doc.toString());
      }),
    ];
    const editor = new EditorView({ parent: parent.current, doc: newest.current.value, extensions });
    view.current = editor;
    if (newest.current.autoFocus) editor.focus();
    return () => editor.destroy();
  }, [client, kind, label, hint, lines]);

  useLayoutEffect(() => {
    const editor = view.current;
    if (!editor || editor.state.doc.toString() === value) return;
    editor.dispatch({ changes: { from: 0, to: editor.state.doc.length, insert: value }, annotations: fromProps.of(true) });
  }, [value]);

  useLayoutEffect(() => {
    view.current?.dispatch({ effects: lock.reconfigure(EditorState.readOnly.of(readOnly)) });
  }, [readOnly]);

  const messages = checked?.text === value && !props.hideMessages ? checked.diagnostics : [];
  return (
    <div className="editor">
      <div ref={parent} />
      <div className="editor-findings" role="status" aria-label={`Errors and warnings of ${label}`}>
        {messages.map(({ severity, message }, i) => (
          <p key={i} className={severity}>
            {message}
          </p>
        ))}
      </div>
    </div>
  );
}
