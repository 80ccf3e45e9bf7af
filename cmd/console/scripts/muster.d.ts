export interface Running {
  url: string;
  /** The token that a server which requires a login shows at its first start. */
  adminToken: () => Promise<string>;
  stop: () => Promise<void>;
}

export const program: string;

export function startMuster(args: string[]): Promise<Running>;
