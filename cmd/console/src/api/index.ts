export * from './access';
export * from './answer';
export * from './change';
export * from './client';
export * from './error';
export * from './exact';
export * from './hooks';
export * from './quote';
export type * from './types';
