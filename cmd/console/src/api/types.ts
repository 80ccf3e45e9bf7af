import type { components } from './generated/openapi';

/** The types of the OpenAPI document by their names. */
export type Schemas = components['schemas'];

export type Schema = Schemas['SchemaInWords'];
export type Column = Schemas['NamedType'];
export type Warning = Schemas['Warning'];
export type Problem = Schemas['Problem'];
export type Checked = Schemas['Checked'];
export type Whoami = Schemas['ApiWhoami'];
export type Completions = Schemas['CompleteResult'];
export type * as Tree from './generated/tree';
