import './steps.css';

const steps = [
  ['Create a base', 'One for each shop or brand.'],
  ['Load your contacts', 'From a spreadsheet or another file.'],
  ['Build a segment', 'The exact count follows each click.'],
];

/** The way from an empty server to a first segment. The steps before the current one are done. */
export function FirstSteps({ current }: { current: 0 | 1 | 2 }) {
  return (
    <ol className="first-steps" aria-label="First steps">
      {steps.map(([title, text], i) => (
        <li key={i} className={i < current ? 'done' : undefined} aria-current={i === current ? 'step' : undefined}>
          <span className="step-number">{i < current ? '✓' : i + 1}</span>
          <div>
            <strong>{title}</strong>
            <div className="muted small">{text}</div>
          </div>
        </li>
      ))}
    </ol>
  );
}
