// An insight asks about fixed days, so that a number and its contacts agree. A segment that is saved from it usually means the period.
import { createContext } from 'react';

export interface MovingDays {
  /** The window of the days, as conditions have it. */
  fixed: string;
  /** The window that moves with the calendar. */
  moving: string;
  /** Both, as titles say them. */
  fixedWords: string;
  movingWords: string;
}

export const MovingDaysContext = createContext<MovingDays | undefined>(undefined);

const param = 'days';
const day = String.raw`'\d{4}-\d\d-\d\d'`;
const fixedWindow = new RegExp(`^DURING ${day} TO ${day}$`);
const movingWindow = new RegExp(
  String.raw`^(WITHIN \d+(d|w|mo)|SINCE ${day}|DURING (TODAY|YESTERDAY|(THIS|LAST) (WEEK|MONTH|QUARTER|YEAR)))$`,
);

/** The parameters for the link to a condition. */
export function movingDaysParams(days: MovingDays | undefined, condition: string): Record<string, string> {
  return days && condition.includes(days.fixed) ? { [param]: [days.fixed, days.moving, days.fixedWords, days.movingWords].join('|') } : {};
}

/** Returns what a link says of its days, if a condition still has them. */
export function movingDaysIn(params: URLSearchParams, condition: string): MovingDays | undefined {
  const [fixed = '', moving = '', fixedWords = '', movingWords = ''] = params.get(param)?.split('|') ?? [];
  const isUsable = fixedWindow.test(fixed) && movingWindow.test(moving) && condition.includes(fixed);
  return isUsable ? { fixed, moving, fixedWords, movingWords } : undefined;
}
