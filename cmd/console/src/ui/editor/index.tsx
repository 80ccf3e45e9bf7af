import { Suspense, lazy } from 'react';
import { visibleLines } from '../format';
import type { EditorProps } from './CodeEditor';
import './editor.css';

const CodeEditor = lazy(() => import('./CodeEditor'));

/** Edits a statement or a condition, with the server's completions, errors and warnings. Its code is loaded when it is first shown. */
export function Editor(props: EditorProps) {
  const waiting = (
    <pre className="editor-waiting" aria-busy style={{ minHeight: `calc(${props.lines ?? 3}lh + 18px)` }}>
      {visibleLines(props.value)}
    </pre>
  );
  return (
    <Suspense fallback={waiting}>
      <CodeEditor {...props} />
    </Suspense>
  );
}
