import {
  Cake,
  Crown,
  Eye,
  Hand,
  HeartHandshake,
  MailCheck,
  MailX,
  MapPin,
  Repeat,
  ShoppingBag,
  ShoppingCart,
  Sprout,
  TrendingDown,
  type LucideIcon,
} from 'lucide-react';
import { unrecorded, type Part } from './parts';

export interface Template {
  title: string;
  purpose: string;
  Icon: LucideIcon;
  /** A part that depends on another stands behind it. */
  parts: Part[];
  /** The numbers that the user can set: the label of each, its usual value, and for an angle its most degrees. */
  numbers: [label: string, usual: number, degrees?: number][];
  condition: (fit: Record<Part, string>, ...numbers: string[]) => string;
}

const reactionsOf = ({ opened, clicked }: Record<Part, string>) => [opened, clicked].filter((event) => event !== unrecorded);

export const templates: Template[] = [
  {
    title: 'Welcome',
    purpose: 'Contacts who have just joined.',
    Icon: Hand,
    parts: ['joined'],
    numbers: [['Joined in the last … days', 7]],
    condition: ({ joined }, days) => `${joined} WITHIN ${days}d`,
  },
  {
    title: 'Abandoned cart',
    purpose: 'They put something into the cart, and have not bought since.',
    Icon: ShoppingCart,
    parts: ['cart', 'purchase'],
    numbers: [['Added in the last … days', 3]],
    condition: ({ cart, purchase }, days) => `DID SEQUENCE (${cart} THEN NOT ${purchase}) WITHIN ${days}d`,
  },
  {
    title: 'Browsed, did not buy',
    purpose: 'They looked around more than once lately, and bought nothing.',
    Icon: Eye,
    parts: ['view', 'purchase'],
    numbers: [
      ['In the last … days', 14],
      ['At least … times', 2],
    ],
    condition: ({ view, purchase }, days, times) =>
      `DID ${view} AT LEAST ${times} TIMES WITHIN ${days}d AND DID NOT ${purchase} WITHIN ${days}d`,
  },
  {
    title: 'Win-back',
    purpose: 'Customers who have not bought for a long time.',
    Icon: HeartHandshake,
    parts: ['purchase'],
    numbers: [['No purchase for … days', 90]],
    condition: ({ purchase }, days) => `DID ${purchase} AND DID NOT ${purchase} WITHIN ${days}d`,
  },
  {
    title: 'Birthday',
    purpose: 'Their birthday is coming up.',
    Icon: Cake,
    parts: ['birthday'],
    numbers: [['In the next … days', 7]],
    condition: ({ birthday }, days) => `ANNIVERSARY(${birthday}) WITHIN NEXT ${days}d`,
  },
  {
    title: 'Best customers',
    purpose: 'The customers who have spent most.',
    Icon: Crown,
    parts: ['purchase', 'amount'],
    numbers: [
      ['The top … percent of buyers', 10],
      ['In the last … days', 365],
    ],
    condition: ({ amount }, percent, days) => `IN TOP ${percent} PERCENT BY sum(${amount} WITHIN ${days}d)`,
  },
  {
    title: 'Repeat buyers',
    purpose: 'They come back to buy again.',
    Icon: Repeat,
    parts: ['purchase'],
    numbers: [
      ['At least … purchases', 2],
      ['In the last … days', 365],
    ],
    condition: ({ purchase }, times, days) => `DID ${purchase} AT LEAST ${times} TIMES WITHIN ${days}d`,
  },
  {
    title: 'First-time buyers',
    purpose: 'They have just made their first and only purchase.',
    Icon: ShoppingBag,
    parts: ['purchase'],
    numbers: [['In the last … days', 30]],
    condition: ({ purchase }, days) => `DID ${purchase} EXACTLY 1 TIMES AND DID ${purchase} WITHIN ${days}d`,
  },
  {
    title: 'Never bought',
    purpose: 'Contacts who are not customers yet.',
    Icon: Sprout,
    parts: ['purchase'],
    numbers: [],
    condition: ({ purchase }) => `DID NOT ${purchase}`,
  },
  {
    title: 'Loyal, but slipping',
    purpose: 'They bought often, and have now stopped.',
    Icon: TrendingDown,
    parts: ['purchase'],
    numbers: [
      ['At least … purchases', 3],
      ['No purchase for … days', 60],
    ],
    condition: ({ purchase }, times, days) => `DID ${purchase} AT LEAST ${times} TIMES AND DID NOT ${purchase} WITHIN ${days}d`,
  },
  {
    title: 'Engaged readers',
    purpose: 'They opened or clicked a mail lately.',
    Icon: MailCheck,
    parts: ['opened', 'clicked'],
    numbers: [['In the last … days', 30]],
    condition: (fit, days) =>
      `(${reactionsOf(fit)
        .map((event) => `DID ${event} WITHIN ${days}d`)
        .join(' OR ')})`,
  },
  {
    title: 'Unengaged readers',
    purpose: 'They get your mail, and neither open nor click it.',
    Icon: MailX,
    parts: ['sent', 'opened', 'clicked'],
    numbers: [
      ['Got at least … mails', 3],
      ['In the last … days', 180],
    ],
    condition: (fit, times, days) =>
      [`DID ${fit.sent} AT LEAST ${times} TIMES`, ...reactionsOf(fit).map((event) => `DID NOT ${event}`)]
        .map((did) => `${did} WITHIN ${days}d`)
        .join(' AND '),
  },
  {
    title: 'Near a place',
    purpose: 'They live within a radius round a shop or a town.',
    Icon: MapPin,
    parts: ['latitude', 'longitude'],
    numbers: [
      ['Within … km', 50],
      ['Latitude of the place', 51.507, 90],
      ['Longitude of the place', -0.128, 180],
    ],
    condition: ({ latitude, longitude }, km, north, east) => `distance_km(${latitude}, ${longitude}, ${north}, ${east}) <= ${km}`,
  },
];
