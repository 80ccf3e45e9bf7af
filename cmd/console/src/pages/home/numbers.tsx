import { Equal, TrendingDown, TrendingUp } from 'lucide-react';
import type { Count } from '../../builder/counting';
import { formatNumber } from '../../ui';
import { ContactsLink } from '../../ui/ContactsLink';
import { changeOf } from './audience';

/** A count that leads to its contacts. */
export function Contacts({ count, condition, title }: { count: Count | undefined; condition: string; title: string }) {
  if (count === undefined) return '–';
  if (count === null) return 'few';
  return <ContactsLink {...{ condition, title }}>{formatNumber(count)}</ContactsLink>;
}

/** How a number compares with that of the period before. With `isGood` a rise is good news, and has that colour. */
export function Change({ now, before, isGood }: { now: Count | undefined; before: Count | undefined; isGood?: boolean }) {
  const words = changeOf(now ?? null, before ?? null);
  if (!words) return null;
  const sign = Math.sign(Number(now) - Number(before));
  const Icon = sign === 0 ? Equal : sign > 0 ? TrendingUp : TrendingDown;
  return (
    <span className={`badge ${!isGood || sign === 0 ? 'neutral' : sign > 0 ? 'good' : 'bad'}`}>
      <Icon /> {words}
    </span>
  );
}
