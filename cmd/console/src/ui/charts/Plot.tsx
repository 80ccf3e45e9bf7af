import { useEffect, useRef } from 'react';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { visible } from '../format';
import { colourOf, type Series } from './series';

/** The point under the pointer. */
export interface Pointed {
  index: number;
  /** Where it lies, as a share of the plot's width. */
  across: number;
}

interface PlotProps {
  x: string[];
  series: Series[];
  height: number;
  bare: boolean;
  shape: 'lines' | 'bars' | 'stacks';
  /** It must not change between renders. */
  onPoint: (pointed: Pointed | null) => void;
}

type Values = (number | null)[];

/** What is drawn. Its JSON tells whether anything has changed. */
interface Picture extends Pick<PlotProps, 'x' | 'height' | 'bare' | 'shape'> {
  lines: Values[];
}

/** A canvas knows no variables of CSS, so an element resolves them. */
function resolved(host: HTMLElement, colour: string): string {
  const probe = host.appendChild(document.createElement('span'));
  probe.style.color = colour;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

const shortNumber = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 4 });
const letterWidth = 7;
const labelWidth = (x: string[]) => letterWidth * Math.max(0, ...x.map((name) => name.length));

function axes(host: HTMLElement, { x, lines, height, bare }: Picture): uPlot.Axis[] {
  const common = { show: !bare, font: `12px ${getComputedStyle(host).fontFamily}`, stroke: resolved(host, 'var(--muted)') };
  const isWhole = lines.flat().every((value) => value === null || Number.isInteger(value));
  const wholeSteps = Array.from({ length: 19 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();
  const every = (plot: uPlot) => Math.ceil((x.length * (labelWidth(x) + 12)) / Math.max(plot.width - 100, 1));
  return [
    {
      ...common,
      ticks: { stroke: resolved(host, 'var(--line-strong)'), width: 1, size: 4 },
      size: 28,
      gap: 6,
      grid: { show: false },
      splits: (plot) => x.flatMap((_, i) => (i % every(plot) === 0 ? [i] : [])),
      values: (_, splits) => splits.map((i) => visible(x[i] ?? '')),
    },
    {
      ...common,
      ticks: { show: false },
      space: Math.min(44, height / 5),
      incrs: isWhole ? wholeSteps : undefined,
      grid: { stroke: resolved(host, 'var(--line)'), width: 1 },
      values: (_, splits) => splits.map((value) => shortNumber.format(value)),
    },
  ];
}

/** The bars of one x take so much of its room. */
const barsShare = 0.72;

/** The bar of a series stands at its place among several, side by side. */
function bars(x: string[], place: number, places: number): uPlot.Series.PathBuilder | undefined {
  const width = barsShare / places;
  const lefts = x.map((_, i) => i - barsShare / 2 + place * width);
  return uPlot.paths.bars?.({ disp: { x0: { unit: 1, values: () => lefts }, size: { unit: 1, values: () => [width] } } });
}

function styleOf(host: HTMLElement, { x, lines, bare, shape }: Picture, i: number): uPlot.Series {
  const colour = resolved(host, colourOf(i));
  if (shape !== 'lines') {
    const paths = shape === 'stacks' ? bars(x, 0, 1) : bars(x, i, lines.length);
    return { fill: colour, width: 0, points: { show: false }, paths };
  }
  const fill = lines.length === 1 ? resolved(host, `color-mix(in srgb, ${colourOf(i)} 12%, transparent)`) : undefined;
  // A value between two gaps is part of no line.
  const hasLoneValue = lines[i]?.some(
    (value, at, all) => value !== null && (all[at - 1] ?? null) === null && (all[at + 1] ?? null) === null,
  );
  return { stroke: colour, fill, width: 2, points: { show: hasLoneValue || (!bare && x.length <= 40), size: 5, fill: colour } };
}

function draw(host: HTMLElement, picture: Picture, onPoint: PlotProps['onPoint']): uPlot {
  const { x, lines, height, bare, shape } = picture;
  const sumsUpTo = (i: number): Values => x.map((_, at) => lines.slice(0, i + 1).reduce((sum, line) => sum + (line[at] ?? 0), 0));
  const layers = lines.map((line, i) => ({ style: styleOf(host, picture, i), values: shape === 'stacks' ? sumsUpTo(i) : line }));
  // Each part of a stack is a bar from zero, so the tallest is painted first.
  if (shape === 'stacks') layers.reverse();
  const margin = shape === 'lines' && x.length > 1 ? 0 : 0.5;
  const point = (plot: uPlot) => {
    const index = plot.cursor.idx ?? null;
    onPoint(index === null ? null : { index, across: (plot.over.offsetLeft + plot.valToPos(index, 'x')) / plot.width });
  };
  const options: uPlot.Options = {
    width: host.clientWidth,
    height,
    padding: bare ? [4, 0, 1, 0] : [10, labelWidth(x) / 2, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, ...(shape !== 'lines' && { points: { show: false } }) },
    scales: {
      x: { time: false, range: () => [-margin, x.length - 1 + margin] },
      y: { range: (_, min, max) => [Math.min(0, min * 1.05), max > 0 ? max * 1.08 : 1] },
    },
    axes: axes(host, picture),
    series: [{}, ...layers.map(({ style }) => style)],
    hooks: { setCursor: [point] },
  };
  return new uPlot(options, [x.map((_, i) => i), ...layers.map(({ values }) => values)], host);
}

export default function Plot({ x, series, height, bare, shape, onPoint }: PlotProps) {
  const element = useRef<HTMLDivElement>(null);
  const lines = series.map(({ values }) => values.map((value) => (value === null ? null : Number(value))));
  const json = JSON.stringify({ x, lines, height, bare, shape } satisfies Picture);

  useEffect(() => {
    const host = element.current;
    if (!host) return;
    const picture = JSON.parse(json) as Picture;
    let plot = draw(host, picture, onPoint);
    const recolour = () => {
      plot.destroy();
      plot = draw(host, picture, onPoint);
    };
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    scheme.addEventListener('change', recolour);
    const resizes = new ResizeObserver(() => plot.setSize({ width: host.clientWidth, height: picture.height }));
    resizes.observe(host);
    return () => {
      scheme.removeEventListener('change', recolour);
      resizes.disconnect();
      plot.destroy();
    };
  }, [json, onPoint]);

  return <div ref={element} />;
}
