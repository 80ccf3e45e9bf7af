import { useEffect, useRef } from 'react';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { visible } from '../format';
import type { Series } from './series';

interface LinesProps {
  x: string[];
  series: Series[];
  height: number;
  bare: boolean;
  /** Gets the index of the x under the pointer. It must not change between renders. */
  onPoint: (index: number | null) => void;
}

/** What is drawn. Its JSON tells whether anything has changed. */
interface Picture extends Pick<LinesProps, 'x' | 'height' | 'bare'> {
  lines: (number | null)[][];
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

function axes(host: HTMLElement, { x, bare }: Picture): uPlot.Axis[] {
  const common = { show: !bare, font: `12px ${getComputedStyle(host).fontFamily}`, stroke: resolved(host, 'var(--muted)') };
  const ticks = { show: false };
  const labelWidth = 7 * Math.max(...x.map((name) => name.length)) + 32;
  return [
    {
      ...common,
      ticks,
      size: 32,
      gap: 10,
      grid: { show: false },
      splits: (plot) => x.flatMap((_, i) => (i % Math.ceil((x.length * labelWidth) / Math.max(plot.width - 100, 1)) === 0 ? [i] : [])),
      values: (_, splits) => splits.map((i) => visible(x[i] ?? '')),
    },
    {
      ...common,
      ticks,
      space: 44,
      grid: { stroke: resolved(host, 'var(--line)'), width: 1 },
      values: (_, splits) => splits.map((value) => shortNumber.format(value)),
    },
  ];
}

function draw(host: HTMLElement, picture: Picture, onPoint: LinesProps['onPoint']): uPlot {
  const { x, lines, height, bare } = picture;
  const series = lines.map((_, i): uPlot.Series => {
    const stroke = resolved(host, `var(--series-${i})`);
    const fill = lines.length === 1 ? resolved(host, 'color-mix(in srgb, var(--series-0) 12%, transparent)') : undefined;
    return { stroke, fill, width: 2, points: { show: x.length === 1 || (!bare && x.length <= 40), size: 5, fill: stroke } };
  });
  const options: uPlot.Options = {
    width: host.clientWidth,
    height,
    padding: bare ? [4, 0, 1, 0] : [8, 40, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { time: false, range: x.length > 1 ? [0, x.length - 1] : [-1, 1] },
      y: { range: (_, min, max) => [Math.min(0, min), max > 0 ? max * 1.05 : 1] },
    },
    axes: axes(host, picture),
    series: [{}, ...series],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
  };
  return new uPlot(options, [x.map((_, i) => i), ...lines], host);
}

export default function Lines({ x, series, height, bare, onPoint }: LinesProps) {
  const element = useRef<HTMLDivElement>(null);
  const lines = series.map(({ values }) => values.map((value) => (value === null ? null : Number(value))));
  const json = JSON.stringify({ x, lines, height, bare } satisfies Picture);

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
