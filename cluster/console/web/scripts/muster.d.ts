export interface Running {
  url: string;
  stop: () => Promise<void>;
}

export function startMuster(args: string[]): Promise<Running>;
