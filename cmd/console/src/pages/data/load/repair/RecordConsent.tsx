import { useState } from 'react';
import { quoteName, useClient, useRefresh, useRemote, type Client } from '../../../../api';
import { countEach } from '../../../../builder/counting';
import * as blank from '../../../../builder/model/blank';
import { ChangeDialog } from '../../../../mail/ChangeDialog';
import { loadChannels, reachableBy, type Channel } from '../../../../mail/channels';
import { ConditionRows } from '../../../../mail/ConditionRows';
import { agreeing, hasNotRefused, markAsService, needsNoConsent, ownAttributeOf } from '../../../../mail/consent';
import { areFinished, conditionOf } from '../../../../mail/rows';
import { Button, Checkbox, Figures, Loaded, Plain, formatCount, formatNumber } from '../../../../ui';
import { Answers } from '../../../../ui/Answers';
import type { Repairing } from './faults';

/** A Shopify source writes this attribute. */
const shopConsent = 'email_consent';

/** Turns a channel that needs no consent into one that reads an attribute, which the contacts who have agreed are given. */
export function RecordConsent({ channel, faults: { channels }, schema, onClose }: Repairing & { channel: Channel }) {
  const [{ base }, refresh] = [useClient(), useRefresh()];
  const [who, setWho] = useState<'all' | 'known'>();
  const [exceptions, setExceptions] = useState(blank.group());
  const [followsShop, setFollowsShop] = useState(true);
  const hasShop = schema.attributes.some(({ name, type }) => name === shopConsent && type === 'TEXT');
  const attribute = ownAttributeOf(channel.name, channels, schema);
  const others = schema.attributes.filter(({ name, computed }) => !computed && name !== channel.address);
  const isKnown = others.map(({ name }) => `${quoteName(name)} IS NOT NULL`).join(' OR ') || 'FALSE';
  const excepted = conditionOf(exceptions);
  const where = [
    hasNotRefused(channel.address, attribute, channels, schema),
    ...(who === 'known' ? [`(${isKnown})`] : []),
    ...(hasShop && followsShop ? [`(${shopConsent} = 'subscribed') IS NOT FALSE`] : []),
    ...(excepted ? [`(${excepted}) IS NOT TRUE`] : []),
  ].join(' AND ');
  const reached = reachableBy(channel.name);
  const hasAgreed = others.some(({ name }) => name === attribute) ? `${quoteName(attribute)} OR ` : '';
  const conditions = [reached, `${reached} AND NOT (${isKnown})`, `${reached} AND (${hasAgreed}(${where}))`];
  const counts = useRemote(JSON.stringify(conditions), (client, signal) => countEach(client, conditions, signal));
  const [today, bare] = (counts.data ?? []).map((count) => count ?? 0);
  const keep = () => {
    markAsService(base, channel.name);
    onClose();
    refresh();
  };
  const change = {
    declarations: agreeing(attribute, where),
    statement: `ALTER CHANNEL ${quoteName(channel.name)} CONSENT (${quoteName(attribute)}) WITH (triggers = false)`,
    settle: async (client: Client) => (await loadChannels(client)).some((one) => one.name === channel.name && !needsNoConsent(one)),
  };
  return (
    <ChangeDialog
      wide
      title="Record who has agreed"
      submitLabel="Record their consent"
      isDisabled={who === undefined || counts.pending || !counts.data || !areFinished(exceptions)}
      change={change}
      onClose={onClose}
    >
      <p>
        From then on, “<Plain>{channel.name}</Plain>” reaches only those who have agreed, and each load asks about its rows. Nobody is
        mailed who is not mailed today, and every unsubscribe stays.
      </p>
      <Answers
        question="Who of those whom it reaches today has agreed?"
        options={[
          { id: 'all', label: 'All of them', description: today === undefined ? '' : formatCount(today, 'contact') },
          ...(bare
            ? [
                {
                  id: 'known' as const,
                  label: 'All but the guests',
                  description: `${formatCount(bare, 'contact')} with nothing but an address`,
                },
              ]
            : []),
        ]}
        value={who}
        onChange={setWho}
      />
      {hasShop && (
        <Checkbox isSelected={followsShop} onChange={setFollowsShop}>
          Except the customers whom the shop does not list as subscribed
        </Checkbox>
      )}
      <ConditionRows label="Except these contacts, such as those who said no in a column" value={exceptions} onChange={setExceptions} />
      <Loaded remote={counts}>
        {([before, , after]) =>
          who && (
            <Figures
              figures={[
                { label: 'Reached today', value: formatNumber(before ?? 0) },
                { label: 'Reached afterwards', value: formatNumber(after ?? 0) },
              ]}
            />
          )
        }
      </Loaded>
      <div>
        <Button variant="link" onPress={keep}>
          It is service mail, such as receipts: leave it as it is
        </Button>
      </div>
    </ChangeDialog>
  );
}
