// Keeps a spreadsheet from running the cells of a plain CSV. The rules are those of engine/tabular/formulas.go, so that COPY reads the
// file back as it was.

const callsSomething = /[\p{L}_][\p{L}\d_.]*(\(|\s+\(\s*")|[-+*/&=^(]\p{L}[\p{L}\d_.]*\s+\(|\|.*!|'(#\$|!)|\]\w*!/su;

/** A longer text is guarded by its first character alone, since the pattern takes quadratic time here. */
const longestSearched = 2000;

function isFormula(text: string): boolean {
  const bare = text.replace(/^[ \t\r\n]+/, '');
  if (bare.startsWith('=')) return true;
  return /^[-+@]/.test(bare) && (bare.length > longestSearched ? /[(!#]/.test(bare) : callsSomething.test(bare));
}

const needsQuotes = (text: string) => /[,;\t|"\r\n]| $/.test(text);

/** In quotes, an invisible word joiner tells the mark from an apostrophe of the text. */
const markInQuotes = "'\u2060";

const getsApostrophe = (text: string) => isFormula(text.replace(/^(?:'\u2060)+/, ''));

/** Returns a CSV with an apostrophe before each formula, and their number. */
export function guardFormulas(csv: string): { csv: string; cells: number } {
  let cells = 0;
  const guarded = csv.replace(/(?:"[^"]*")+|[^,\n"]+/g, (field) => {
    const text = field.startsWith('"') ? field.slice(1, -1) : field;
    if (!getsApostrophe(text)) return field;
    cells++;
    return needsQuotes(text) || text.startsWith("'") ? `"${markInQuotes}${text}"` : `'${text}`;
  });
  return { csv: guarded, cells };
}
