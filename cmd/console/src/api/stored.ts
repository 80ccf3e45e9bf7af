// The part of a schema's answer that is internal to Muster, and so not in the OpenAPI document. The console is built with its server.
import type { Schema } from './types';

/** The ID stays when the thing is renamed. IDs rise in the order of creation, and a base never gives one twice. */
export interface Numbered {
  ID: number;
  Name: string;
}

export interface StoredSchema {
  Base: number;
  /** Rises with every change. */
  Version: number;
  Attrs?: Numbered[] | null;
  /** The computed attributes. */
  Values?: Numbered[];
  Events?: (Numbered & { Meaning?: { Role?: string } })[] | null;
  Segments?: Numbered[];
}

export const storedOf = (schema: Schema): StoredSchema => schema as Schema & StoredSchema;
