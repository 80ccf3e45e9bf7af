import { href } from '../../../ui';

export const showSources = 'SHOW SOURCES';

export const listLink = (): string => href(['data', 'sources']);
export const connectLink = (source: string): string => href(['data', 'sources', 'connect', source]);

/** The key stands at the end of the answer to CREATE SOURCE and ROTATE KEY. */
export const keyIn = (message: string): string | undefined => /\bmsk_[\w-]+$/.exec(message)?.[0];
