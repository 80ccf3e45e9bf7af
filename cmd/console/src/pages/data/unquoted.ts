/** The server writes names as a statement has them. */
export function unquoted(name: string): string {
  return /^"((?:[^"]|"")*)"$/.exec(name)?.[1]?.replaceAll('""', '"') ?? name;
}
