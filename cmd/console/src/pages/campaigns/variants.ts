// The options `variant` and `split`, as far as the form writes them.
import { quoteText } from '../../api';
import type { Options } from '../../mail/options';
import { listItems, namePattern, outline, unquote } from '../../mail/text';

const arm = new RegExp(`WHEN IN SEGMENT ((?:${namePattern})(?:\\.(?:${namePattern}))?) THEN`, 'gu');
const labelOf = (segment: string) => (segment.match(new RegExp(namePattern, 'gu')) ?? []).map(unquote).join('.');

/** Each contact gets the name of the first of these segments that has them. It is empty for no segments. */
export function waterfallOf(segments: string[]): string {
  const arms = segments.map((segment) => `WHEN IN SEGMENT ${segment} THEN ${quoteText(labelOf(segment))}`);
  return arms.length > 0 ? `CASE ${arms.join(' ')} ELSE 'others' END` : '';
}

/** Undefined for a variant that waterfallOf has not written. */
export function segmentsOf(variant: string | undefined): string[] | undefined {
  const segments = [...(variant ?? '').matchAll(arm)].map(([, segment = '']) => segment);
  return waterfallOf(segments) === variant ? segments : undefined;
}

/** The variants of a split, with their names as a statement has them. */
export function sharesOf({ split = '' }: Options): { name: string; percent: string }[] {
  return listItems(split.slice(1, -1)).map((item) => {
    const [, name = '', percent = ''] = /^(.*) = (.*)$/s.exec(item) ?? [];
    return { name, percent };
  });
}

/** The percentage of the audience that a split leaves out. It is negative if the shares are too large. */
export function restOf(options: Options): number {
  const shares = sharesOf(options);
  return shares.length > 0 ? Math.round(10_000 - shares.reduce((sum, { percent }) => sum + 100 * Number(percent), 0)) / 100 : 0;
}

/** The names of the variants, as far as the form has written them. */
export function variantsOf(options: Options): string[] {
  const segments = segmentsOf(options.variant);
  return segments ? [...segments.map(labelOf), 'others'] : sharesOf(options).map(({ name }) => unquote(name));
}

export function variantWords(options: Options): string | undefined {
  if (options.split) {
    const shares = sharesOf(options).map(({ name, percent }) => `${percent} % get variant ${unquote(name)}`);
    return `At random: ${[...shares, ...(restOf(options) > 0 ? [`${restOf(options)} % get nothing`] : [])].join(', ')}`;
  }
  const segments = segmentsOf(options.variant);
  if (segments) return `A variant each for ${segments.map(labelOf).join(', ')} and the others`;
  const isFixed = /^#+$/.test(outline(options.variant ?? '')) && options.variant?.startsWith("'");
  return options.variant && (isFixed ? `All get variant ${unquote(options.variant)}` : 'The variant is computed for each contact');
}
