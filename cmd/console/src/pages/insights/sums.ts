/** Adds up numbers with all their digits. From an unknown one on, the sum is unknown. */
export function runningSums(values: (string | null)[]): (string | null)[] {
  // A number with an exponent was a double already.
  const plain = values.map((value) => (value !== null && /e/i.test(value) ? Number(value).toFixed(2) : value));
  const scale = Math.max(0, ...plain.map((value) => value?.split('.')[1]?.length ?? 0));
  let sum: bigint | null = 0n;
  return plain.map((value) => {
    const [, whole, fraction = ''] = /^(-?\d+)(?:\.(\d+))?$/.exec(value ?? '') ?? [];
    sum = sum === null || whole === undefined ? null : sum + BigInt(whole + fraction.padEnd(scale, '0'));
    if (sum === null) return null;
    const digits = String(sum < 0n ? -sum : sum).padStart(scale + 1, '0');
    const point = digits.length - scale;
    return `${sum < 0n ? '-' : ''}${digits.slice(0, point)}${scale > 0 ? '.' : ''}${digits.slice(point)}`;
  });
}
