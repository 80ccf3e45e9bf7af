import { quoteName, quoteText, textOf, useQuery, useSchema } from '../../api';
import { propertiesOf, useRoles, withRole, type EventRole } from '../../mail/roles';
import { Card, ContactsLink, Loaded, Plain, Table, formatNumber } from '../../ui';

const mostLinks = 50;

interface Props {
  name: string;
  /** The condition for those who were sent it. */
  sent: string;
}

/** The links of a campaign by how many clicked them, for each event that names both. */
export function Links(props: Props) {
  const schema = useSchema().data;
  return withRole(useRoles().data, 'clicked').map((role) => {
    const link = propertiesOf(schema, role.event).find(({ name, type }) => type === 'TEXT' && /^(link_?)?url$|^link$/i.test(name));
    return role.campaignBy && link && <OfRole key={role.event} {...props} role={role} link={quoteName(link.name)} />;
  });
}

function OfRole({ name, sent, role, link }: Props & { role: EventRole; link: string }) {
  const isOwn = [role.filter, `concat(${quoteName(role.campaignBy)}) = ${quoteText(name)}`].filter(Boolean).join(' AND ');
  const where = [isOwn, `${link} != ''`, `contact IN (${sent})`];
  const links = useQuery(
    `SELECT ${link}, count(DISTINCT contact), count(*) FROM ${quoteName(role.event)}\n` +
      `WHERE ${where.join(' AND ')} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${mostLinks}`,
  );
  if (!links.error && !links.data?.rows.length) return null;
  const whoClicked = (url: string) => `(${sent}) AND DID ${quoteName(role.event)}[${isOwn} AND ${link} = ${quoteText(url)}]`;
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
                  <ContactsLink condition={whoClicked(url)} title={`Clicked a link: ${name}`}>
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
