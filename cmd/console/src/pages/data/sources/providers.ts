// The kinds of sources that can be set up here, and what to do at the other end.
import { CreditCard, Globe, Mail, ShoppingBag, Webhook, type LucideIcon } from 'lucide-react';

export interface Provider {
  /** The name of its preset, or tracking or webhook. */
  id: string;
  label: string;
  icon: LucideIcon;
  /** What comes in. */
  brings: string;
  family: 'tracking' | 'webhook' | 'mail' | 'shop';
  /** The usual type of its events. */
  into: string;
  /** What to do with the address. */
  steps: string[];
  /** What the provider calls the secret with which it signs. */
  secret?: string;
  /** It sends no login, so the key stands in the URL. Only a source that checks the signature takes that. */
  needsSecret?: boolean;
  /** Some of its messages name a contact without the address, though it knows one. */
  lacksAddresses?: boolean;
  /** The personal attributes that it writes. */
  personal?: string[];
}

const mail = { icon: Mail, family: 'mail', into: 'mail', brings: 'Deliveries, opens, clicks, bounces and unsubscribes.' } as const;

export const providers: Provider[] = [
  {
    id: 'tracking',
    label: 'Your site or app',
    icon: Globe,
    brings: 'Page views, events and traits, from the SDKs of Segment or RudderStack.',
    family: 'tracking',
    into: '',
    steps: ['Give the address and the write key to whoever looks after the site or app. They go into the settings of the SDK.'],
    personal: ['email', 'phone'],
  },
  {
    id: 'shopify',
    label: 'Shopify',
    icon: ShoppingBag,
    brings: 'Orders with their items, checkouts, refunds, customers and their consent.',
    family: 'shop',
    into: 'purchase',
    steps: [
      'In the settings of your shop, create webhooks in the format JSON with this address.',
      'Create one each for the creation and the update of orders, of checkouts and of customers, and for the updates of email and SMS marketing consent.',
      'For a cart reminder, use the checkouts. Shopify does not say whose a cart is before its checkout begins.',
    ],
    secret: 'the secret with which Shopify signs your webhooks',
    needsSecret: true,
    personal: ['email', 'phone'],
  },
  {
    id: 'stripe',
    label: 'Stripe',
    icon: CreditCard,
    brings: 'Payments, refunds, subscriptions and customers.',
    family: 'shop',
    into: 'payment',
    steps: [
      'In Stripe, add a webhook endpoint with this address.',
      'Select the events of charges, refunds, disputes, customers and subscriptions.',
    ],
    secret: 'the endpoint’s signing secret, which begins with whsec_',
    needsSecret: true,
    lacksAddresses: true,
    personal: ['email', 'phone'],
  },
  {
    ...mail,
    id: 'sendgrid',
    label: 'SendGrid',
    steps: [
      'In SendGrid, create an Event Webhook with this address, and select all events of delivery and engagement.',
      'Give your mails the custom arguments contact_id and campaign.',
    ],
    secret: 'the verification key of the signed Event Webhook',
  },
  {
    ...mail,
    id: 'mailgun',
    label: 'Mailgun',
    steps: [
      'In Mailgun, add a webhook with this address for each type of event.',
      'Give your mails the variables v:contact_id and v:campaign.',
    ],
    secret: 'the HTTP webhook signing key',
  },
  {
    ...mail,
    id: 'postmark',
    label: 'Postmark',
    steps: [
      'In Postmark, add a webhook with this address to your message stream, and select all events.',
      'Give your mails the metadata contact_id and campaign.',
    ],
  },
  {
    ...mail,
    id: 'ses',
    label: 'Amazon SES',
    steps: [
      'Publish the events of your configuration set to a topic of SNS, and subscribe this address to it, with raw message delivery switched off.',
      'The first message asks to confirm the subscription, and is shown below. Check its TopicArn, and open its SubscribeURL.',
      'Give your mails the tags contact_id and campaign.',
    ],
  },
  {
    id: 'webhook',
    label: 'Another tool',
    icon: Webhook,
    brings: 'Anything that can post JSON, such as a form or a survey.',
    family: 'webhook',
    into: '',
    steps: ['In the tool, add a webhook that posts JSON to this address.'],
  },
];

export const providerNamed = (wanted: string | undefined): Provider | undefined => providers.find(({ id }) => id === wanted);

/** The URL that a provider is given. `server` is where it reaches Muster. */
export function addressOf(provider: Provider, server: URL, source: string, key: string): string {
  const path = server.pathname.replace(/\/$/, '');
  if (provider.family === 'tracking') return server.origin + path;
  const route = `${server.host}${path}/v1/sources/${encodeURIComponent(source)}`;
  return provider.needsSecret ? `${server.protocol}//${route}?key=${key}` : `${server.protocol}//muster:${key}@${route}`;
}
