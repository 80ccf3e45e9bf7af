import { Decoration, EditorView } from '@codemirror/view';
import { tokens } from './tokens';

// Colouring starts from the beginning with each key, so a longer text gets colours only so far.
const maxColoured = 50_000;

export const colours = EditorView.decorations.compute(['doc'], ({ doc }) =>
  Decoration.set(
    tokens(doc.sliceString(0, maxColoured)).map(({ kind, from, to }) => Decoration.mark({ class: `token-${kind}` }).range(from, to)),
  ),
);

const underline = (colour: string) => ({
  backgroundImage: 'none',
  textDecoration: `underline wavy ${colour}`,
  textDecorationSkipInk: 'none',
  textUnderlineOffset: '3px',
});

// CodeMirror's own underlines and marks are data: URLs, which the Content-Security-Policy refuses. None of them may stay in use.
export const theme = EditorView.theme({
  '&': { border: '1px solid var(--line-strong)', borderRadius: 'var(--radius)', background: 'var(--surface)', maxHeight: '50vh' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-1px' },
  '.cm-scroller': { font: '12.5px/1.6 var(--mono)' },
  '.cm-content': { padding: '8px 0', caretColor: 'var(--text)' },
  '.cm-line': { padding: '0 10px' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '.cm-specialChar': { color: 'var(--bad)' },
  '.token-keyword, .token-function': { color: 'var(--blue)' },
  '.token-text, .token-number': { color: 'var(--accent)' },
  '.token-parameter': { color: 'var(--warning)' },
  '.token-comment': { color: 'var(--muted)' },
  '.cm-lintRange-error': underline('var(--bad)'),
  '.cm-lintRange-warning': underline('var(--warning)'),
  '.cm-tooltip': {
    border: '1px solid var(--line)',
    borderRadius: 'var(--radius)',
    background: 'var(--surface)',
    boxShadow: 'var(--shadow)',
    overflow: 'hidden',
  },
  '.cm-diagnostic': { maxWidth: '520px', padding: '6px 10px' },
  '.cm-diagnostic-error': { borderLeft: '3px solid var(--bad)' },
  '.cm-diagnostic-warning': { borderLeft: '3px solid var(--warning)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { maxHeight: '16em', padding: '4px', font: '12.5px/1.6 var(--mono)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '4px 8px', borderRadius: '4px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': { background: 'var(--accent-soft)', color: 'var(--text)' },
  '.cm-completionDetail': { marginLeft: '16px', color: 'var(--muted)', fontFamily: 'system-ui, sans-serif', fontStyle: 'normal' },
});
