import { quoteName, quoteText, textOf, useQuery } from '../../api';
import { Card, ContactsLink, Loaded, Plain, Table, formatNumber } from '../../ui';
import { contactsOf, type Mailing } from './report';
import { campaignValue, filtersOf, propertiesOf, selector, type Role } from './roles';

const mostLinks = 50;

/** The links of a campaign by how many clicked them, for each event that names both. */
export function Links({ mailing }: { mailing: Mailing }) {
  const { schema, roles } = mailing.assignment;
  return roles.clicked.map((role) => {
    const link = propertiesOf(schema, role.event).find(({ name, type }) => type === 'TEXT' && /^(link_?)?url$|^link$/i.test(name));
    return role.campaign && link && <OfRole key={role.event} mailing={mailing} role={role} link={quoteName(link.name)} />;
  });
}

function OfRole({ mailing, role, link }: { mailing: Mailing; role: Role; link: string }) {
  const { schema } = mailing.assignment;
  const [campaign, sent] = [campaignValue(schema, role, mailing.name), contactsOf(mailing).sent];
  const where = [...filtersOf(schema, role), `${quoteName(role.campaign)} = ${campaign}`, `${link} != ''`, `contact IN (${sent})`];
  const links = useQuery(
    `SELECT ${link}, count(DISTINCT contact), count(*) FROM ${quoteName(role.event)}\n` +
      `WHERE ${where.join(' AND ')} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${mostLinks}`,
  );
  if (!links.error && !links.data?.rows.length) return null;
  const whoClicked = (url: string) => `${sent} AND DID ${selector(schema, role, campaign, `${link} = ${quoteText(url)}`)}`;
  return (
    <Card title="Links" aside={links.data?.rows.length === mostLinks && `the first ${mostLinks}`} statement={links.data?.statement}>
      <Loaded remote={links}>
        {({ rows }) => (
          <Table
            label="Links"
            rows={rows.map((row) => row.map(textOf))}
            columns={[
              { title: 'Link', cell: ([url = '']) => <Plain>{url}</Plain> },
              {
                title: 'Contacts',
                numeric: true,
                cell: ([url = '', contacts = '']) => (
                  <ContactsLink condition={whoClicked(url)} title={`Clicked a link: ${mailing.name}`}>
                    {formatNumber(contacts)}
                  </ContactsLink>
                ),
              },
              { title: 'Clicks', numeric: true, cell: ([, , clicks = '']) => formatNumber(clicks) },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
