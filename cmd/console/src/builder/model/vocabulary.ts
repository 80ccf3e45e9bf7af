// What a base offers to a condition, and what kind of value an operand has there.

import type { Schema } from '../../api';
import type * as draft from './draft';
import { aggregates, parts, type ValueKind } from './functions';

/** Where a row stands: among the conditions on a contact, or in the filter of some events. */
export interface Scope {
  events?: draft.Events;
  /** The events whose properties the filter may name too, as in open[campaign = sent.campaign]. */
  earlier?: draft.Events[];
}

export interface KnownField {
  path: string[];
  kind: ValueKind;
  /** Where its values can be counted: contacts, or a type of events or objects. */
  table: string;
  personal?: boolean;
}

const kinds: Record<string, ValueKind> = { TEXT: 'text', KEY: 'key', BOOL: 'bool', SET: 'set', DATE: 'time', TIMESTAMP: 'time' };
const kindOfType = (type: string): ValueKind => kinds[type] ?? 'number';

/** A dotted name and a name with a point in it are the same attribute. */
export const pathText = (path: string[]): string => path.join('.');

export function attributesOf(schema: Schema): KnownField[] {
  const all = [...(schema.attributes ?? []), { name: 'created_at', type: 'TIMESTAMP', personal: false }];
  return all.map(({ name, type, personal }) => ({ path: [name], kind: kindOfType(type), table: 'contacts', personal }));
}

export function propertiesOf(schema: Schema, events: draft.Events): KnownField[] {
  const eventTypes = schema.event_types ?? [];
  const types = events.any ? eventTypes : [...eventTypes, ...(schema.object_types ?? [])].filter(({ name }) => events.names.includes(name));
  const fields = types.flatMap((owner) => {
    const field = (path: string[], type: string): KnownField => ({ path, kind: kindOfType(type), table: owner.name });
    const properties = owner.properties ?? [];
    const lookups = (schema.lookups ?? []).filter(({ key }) => properties.some(({ name }) => name === key));
    return [
      ...properties.map(({ name, type }) => field([name], type)),
      ...lookups.flatMap((lookup) => (lookup.columns ?? []).map(({ name, type }) => field([lookup.name, name], type))),
      ...(eventTypes.includes(owner) ? [field(['time'], 'TIMESTAMP')] : []),
    ];
  });
  const seen = new Set<string>();
  return fields.filter(({ path }) => !seen.has(pathText(path)) && seen.add(pathText(path)));
}

export function fieldsOf(schema: Schema, scope: Scope): KnownField[] {
  if (!scope.events) return attributesOf(schema);
  const earlier = (scope.earlier ?? []).flatMap((events) =>
    events.names.length === 1 && !events.any ? propertiesOf(schema, events).map((f) => ({ ...f, path: [f.table, ...f.path] })) : [],
  );
  return [...propertiesOf(schema, scope.events), ...earlier];
}

/** Returns the attribute or property whose values an operand has. */
export function sourceOf(schema: Schema, scope: Scope, operand: draft.Operand): KnownField | undefined {
  const among = (fields: KnownField[], path: string[]) => fields.find((field) => pathText(field.path) === pathText(path));
  if (operand.kind === 'field') return among(fieldsOf(schema, scope), operand.path);
  return operand.kind === 'aggregate' ? among(propertiesOf(schema, operand.events), operand.property) : undefined;
}

/** Returns undefined while the operand does not tell its kind yet. */
export function kindOf(schema: Schema, scope: Scope, operand: draft.Operand): ValueKind | undefined {
  switch (operand.kind) {
    case 'text':
    case 'number':
    case 'duration':
      return operand.kind;
    case 'field':
      return parts.get(operand.part ?? '')?.gives ?? sourceOf(schema, scope, operand)?.kind;
    case 'aggregate': {
      const form = aggregates.get(operand.function);
      return form?.gives ?? sourceOf(schema, scope, operand)?.kind ?? (form?.takes === 'number' ? 'number' : undefined);
    }
    case 'population':
      return kindOf(schema, scope, operand.of);
    case 'calculation':
      return operand.op === '/' ? 'number' : kindOf(schema, scope, operand.x);
  }
}
