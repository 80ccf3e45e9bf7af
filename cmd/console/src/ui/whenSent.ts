/** Says when a trigger sends what it gets now. */
export function whenSent(isPaused: boolean, options: string[]): string {
  if (isPaused) return 'once it is resumed';
  if (options.includes('after')) return 'after its wait';
  return options.includes('hours') ? 'within its sending hours' : 'now';
}
