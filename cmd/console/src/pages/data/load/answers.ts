// What the page offers for the server's questions.
import type { Schemas } from '../../../api';
import { sentence } from '../../../ui/format';
import { optionInWords, optionsIn, phraseOf, type Option } from './options';

/** A button: its statements are run, and its options join the plan. */
export interface Offer {
  label: string;
  statements: string[];
  options: Option[];
}

export const offerOf = (option: Option): Offer => ({ label: optionInWords(option), statements: [], options: [option] });

/** The answers that are named after a value of the option rows, which also holds for one file without a statement. */
const meaningsOfRows = ['corrected', 'repeat', 'overlap'];
const questionsOfRows = ['changed_rows', 'repeated_ids'];

export function offersOf({ code, answers }: Schemas['DiagQuestion'], mayDefine: boolean): Offer[] {
  return answers.map(({ name, meaning, statement, options: written = '' }) => {
    const label = sentence(meaning).replace(/\.$/, '');
    if (!mayDefine && questionsOfRows.includes(code) && meaningsOfRows.includes(name)) {
      return { label, statements: [], options: [{ name: 'rows', value: name, label }] };
    }
    const options = optionsIn(written).map((option) => ({ ...option, label }));
    const [only] = options.length === 1 && !statement ? options : [];
    return { label: (only && phraseOf(only)) ?? label, statements: statement?.split(';\n') ?? [], options };
  });
}
