// The data that a trigger can send with each message.
import { quoteName, useAccess, useSchema } from '../../api';
import type { Definition } from '../../mail/triggers';
import { useNames, type Option } from '../../ui';

export interface FieldOffers {
  /** An id is the field as a statement has it. */
  options: Option[];
  /** What a new trigger sends: the address, and all that its event has. */
  usual: string[];
  /** What the server sends if no field is named. */
  implied: string[];
  /** What an SMS needs: the contact's phone numbers. */
  phones: string[];
  /** Returns the id of the option that a stored field means, or else the field. */
  idOf: (field: string) => string;
}

export const isEmail = (attribute: string): boolean => /^e?[-_ ]?mail([-_ ]?address)?$/i.test(attribute);

const isPhone = (attribute: string) => /^(phone|mobile|mobile[-_ ]?phone|cell[-_ ]?phone)([-_ ]?number)?$/i.test(attribute);

/** Returns a function, since a form needs the offers for a source as soon as that is chosen. */
export function useFieldOffers(): (on: Definition['on']) => FieldOffers {
  const [schema, names, access] = [useSchema().data, useNames(), useAccess()];
  const attributes = (schema?.attributes ?? []).filter(({ personal }) => !personal || access.can('personal')).map(({ name }) => name);
  const types = schema?.event_types ?? [];
  return (on) => {
    if (on.kind === 'segment') {
      const latest = types.flatMap(({ name: event, properties }) =>
        (properties ?? []).map(({ name }) => ({
          id: `last(${quoteName(event)}).${quoteName(name)} AS ${quoteName(`${event}_${name}`)}`,
          label: `${names.property(event, name)} of the last “${names.event(event)}”`,
        })),
      );
      const own = attributes.map((name) => ({ id: quoteName(name), label: names.attribute(name) }));
      return {
        options: [...own, ...latest],
        usual: attributes.filter(isEmail).map(quoteName),
        implied: [],
        phones: attributes.filter(isPhone).map(quoteName),
        idOf: (field) => field,
      };
    }
    const properties = (types.find(({ name }) => name === on.event)?.properties ?? []).map(({ name }) => name);
    const ofContact = (name: string) => `contact.${quoteName(name)} AS ${quoteName(properties.includes(name) ? `contact_${name}` : name)}`;
    const spellings = new Map([
      ...attributes.filter((name) => !properties.includes(name)).map((name) => [quoteName(name), ofContact(name)] as const),
      ...properties.map(quoteName).map((name) => [`${on.alias || quoteName(on.event)}.${name} AS ${name}`, name] as const),
    ]);
    return {
      options: [
        ...attributes.map((name) => ({ id: ofContact(name), label: names.attribute(name) })),
        ...properties.map((name) => ({ id: quoteName(name), label: `${names.property(on.event, name)} of the event` })),
      ],
      usual: [...attributes.filter(isEmail).map(ofContact), ...properties.map(quoteName)],
      implied: properties.map(quoteName),
      phones: attributes.filter(isPhone).map(ofContact),
      idOf: (field) => spellings.get(field) ?? field,
    };
  };
}
