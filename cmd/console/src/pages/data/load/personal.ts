// Which columns of a file say who a person is, or where they can be reached. The form shows each of these guesses.
import { isPhoneName, isWrittenDay, lettersOf, valuesOf, type Sample } from './guess';
import { meaningOf } from './usual';

// These are matched with spellingsOf.
const whose =
  '(billing|shipping|delivery|invoice|bill(to)?|ship(to)?|customer|client|buyer|recipient|contact|user|card(holder)?|default(address)?|home|rechnungs?|liefer(ung)?|versand|kunden?|facturation|livraison)';
const ofAddress = [
  /^\p{L}*e?mail(address|adresse)?$/u,
  new RegExp(`^${whose}?(street(address|name)?|address(line|street)?|addr)\\d?$`),
  /^\p{L}*(stra(ss|ß)e|anschrift|adresse|hausnummer|direcci[oó]n|indirizzo)$/u,
  new RegExp(`^(${whose}|browser|remote|optin|confirm|signup|last)?ip(address)?$`),
  new RegExp(`^${whose}?(tel|cell|handy|fax|house|apartment)(no|nr|number)?$`),
  /^(iban|(credit)?cardnumber)$/,
];
const ofPerson = [
  new RegExp(`^${whose}(address)?((first|middle|last|full)?name|company(name)?|firma)$`),
  /^(full|middle)name$/,
  /(zip|postal|post)code$|zip$|plz$|postleitzahl$/,
  /^(birthday|birthdate|dateofbirth|dob|geburtsdatum)$/,
  new RegExp(`^(${whose}|order)?notes?(attributes)?$`),
];
const addressValue = /\S@\S+\.\p{L}|^\d{1,3}(\.\d{1,3}){3}$|^\+\d[\d ()/-]{7,}$/u;

/** Without its country's code, a telephone number is told from other numbers by its groups of digits. */
function isLocalPhone(value: string): boolean {
  const digits = value.replace(/\D/g, '').length;
  return /^(0\d+|\(\d+\))[ /-]+\d[\d /-]+$/.test(value) && digits >= 9 && digits <= 13 && !isWrittenDay(value);
}

const owner = new RegExp(`^${whose}$`);
const ownerAtAnEnd = new RegExp(`^${whose}|${whose}$`);

/** A name as the patterns have it, however it is written: `Name, First (Billing)` is also firstname and billingfirstname. */
function spellingsOf(column: string): string[] {
  const words = (column.replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2').match(/\p{L}+/gu) ?? []).map(lettersOf);
  const meant = words.filter((word) => !['to', 'of', 'for', 'and'].includes(word));
  const bare = meant.filter((word) => !owner.test(word));
  const cores = [bare.join(''), bare.toReversed().join(''), meant.join('').replace(ownerAtAnEnd, '')];
  const hasOwner = bare.length < meant.length || ownerAtAnEnd.test(meant.join(''));
  return [lettersOf(column), ...cores, ...(hasOwner ? cores.map((core) => `billing${core}`) : [])];
}

const isNamed = (column: string, patterns: RegExp[]) => spellingsOf(column).some((name) => patterns.some((pattern) => pattern.test(name)));

/** A column such as "Accepts email" has no addresses. */
const isAnswer = (value: string) => /^(yes|no|y|n|true|false|0|1|ja|nein)$/i.test(value);

/** Says whether a column has addresses of any kind: e-mail, telephone, street or IP. */
export function hasAddresses(sample: Sample, column: string): boolean {
  const values = valuesOf(sample, column).map((value) => value.trim());
  if (values.length > 0 && values.every(isAnswer)) return false;
  const isMostly = values.filter((value) => addressValue.test(value) || isLocalPhone(value)).length > values.length / 2;
  return isMostly || spellingsOf(column).some(isPhoneName) || isNamed(column, ofAddress);
}

/** A column that is just called Name may also have products or the numbers of orders. A person's is the same in all their rows. */
function hasNamesOfPeople({ columns, rows }: Sample, column: string, contact: string | undefined): boolean {
  if (!/^(name|customer|client|kunde)$/.test(lettersOf(column))) return false;
  const [at, of] = [columns.indexOf(column), columns.indexOf(contact ?? '')];
  const named = rows.filter((row) => row[at]?.trim());
  const byContact = Map.groupBy(named, (row) => row[of]);
  const steady = [...byContact.values()].filter((own) => own.every((row) => row[at] === own[0]?.[at]));
  return steady.length > byContact.size / 2 && !named.some((row) => /\d/.test(row[at] ?? ''));
}

/** Says whether a column of events has personal data. Unlike the attributes of contacts, nothing can mask it there. */
export function isPersonalInEvents(sample: Sample, column: string, contact: string | undefined): boolean {
  const isName =
    spellingsOf(column).some((name) => ['firstName', 'lastName'].includes(meaningOf(name) ?? '')) ||
    hasNamesOfPeople(sample, column, contact);
  return isName || isNamed(column, ofPerson) || hasAddresses(sample, column);
}
