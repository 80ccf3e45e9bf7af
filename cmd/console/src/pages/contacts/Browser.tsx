import { useState, type ReactNode } from 'react';
import { isNumeric, quoteName, quoteText, useAccess, useRemote, useSchema, type Client } from '../../api';
import { countOf } from '../../builder/counting';
import { MemberTable, useColumns, type Member } from '../../builder/panels/MemberTable';
import { Card, Empty, Loaded, Select, TextField, useNames, type Option } from '../../ui';
import { Pager } from '../../ui/Pager';
import { identifying, searchCondition, type Attribute } from './find';
import '../../builder/builder.css';
import './contacts.css';

const pageSize = 25;
const columnsAtFirst = 5;
/** A search reads the whole base, so it waits for a pause in the typing. */
const typingMs = 200;

const usualPlaces = '*';
const newestFirst = { id: 'created_at DESC', label: 'Newest first' };
const oldestFirst = { id: 'created_at', label: 'Oldest first' };

/** The two orders by an attribute. An id is what stands behind ORDER BY. */
function ordersBy({ name, type }: Attribute, label: string): Option[] {
  if (type === 'SET' || type === 'KEY') return [];
  const isTime = type === 'DATE' || type === 'TIMESTAMP';
  const [up, down] = isNumeric(type)
    ? ['lowest first', 'highest first']
    : isTime
      ? ['earliest first', 'latest first']
      : type === 'BOOL'
        ? ['no first', 'yes first']
        : ['A to Z', 'Z to A'];
  return [
    { id: `${quoteName(name)} NULLS LAST`, label: `${label}, ${up}` },
    { id: `${quoteName(name)} DESC NULLS LAST`, label: `${label}, ${down}` },
  ];
}

export interface Search {
  text: string;
  /** The quoted name of the attribute to look in. Anything else stands for the usual ones. */
  place: string;
}

export const noSearch: Search = { text: '', place: usualPlaces };

interface Props {
  label: string;
  /** Without it all contacts are listed. */
  where?: string;
  search: Search;
  onSearch: (search: Search) => void;
  /** Stands in place of the table if there is nobody to list. */
  empty: ReactNode;
  onRemove?: (member: Member) => void;
}

/** All contacts who meet a condition: paged, searched, sorted, and with the columns that the user chooses. */
export function Browser({ label, where, search, onSearch, empty, onRemove }: Props) {
  const schema = useSchema().data;
  const names = useNames();
  const mayUsePersonal = useAccess().can('personal');
  const attributes = (schema?.attributes ?? []).filter(({ personal }) => mayUsePersonal || !personal);
  const { shown, asked, chooser } = useColumns(columnsAtFirst);

  const usual = identifying(attributes);
  const texts = attributes.filter(({ type }) => type === 'TEXT');
  const place = texts.find(({ name }) => quoteName(name) === search.place)?.name;
  const places = [
    { id: usualPlaces, label: ['ID', ...usual.map(names.attribute)].join(', ') },
    ...texts.map(({ name }) => ({ id: quoteName(name), label: names.attribute(name) })),
  ];
  const found = searchCondition(search.text, place === undefined ? ['id', ...usual] : [place]);
  const condition = [where && `(${where})`, found].filter(Boolean).join(' AND ') || 'TRUE';

  const [wanted, setWanted] = useState(newestFirst.id);
  const byColumns = attributes.filter(({ name }) => shown.includes(name)).flatMap((a) => ordersBy(a, names.attribute(a.name)));
  const orders = [newestFirst, oldestFirst, ...byColumns];
  const order = orders.some(({ id }) => id === wanted) ? wanted : newestFirst.id;
  // Whose id was typed comes first. The id at the end keeps the pages from overlapping.
  const orderBy = `${found ? `id = ${quoteText(search.text.trim())} DESC, ` : ''}${order}, id`;

  const listing = `FROM contacts WHERE ${condition} ORDER BY ${orderBy}`;
  const [turned, setTurned] = useState({ listing, page: 0 });
  const page = turned.listing === listing ? turned.page : 0;
  const select = `SELECT ${asked.map(quoteName).join(', ')} ${listing} LIMIT ${pageSize}`;
  const load = async (client: Client, signal: AbortSignal) => {
    if (found && page === 0) await new Promise((resolve) => setTimeout(resolve, typingMs));
    const total = (await countOf(client, condition, signal)) ?? 0;
    // Contacts may have left since the page was turned.
    const existing = Math.min(page, Math.max(0, Math.ceil(total / pageSize) - 1));
    const answer = await client.query(`${select} OFFSET ${existing * pageSize}`, { signal });
    return { ...answer, shown, where, total, page: existing, isSearched: found !== undefined };
  };
  const listed = useRemote(schema ? JSON.stringify([select, shown, page]) : null, load);

  return (
    <Card statement={listed.data?.statement}>
      <div className="row fields browsing" role="search">
        <TextField label="Find a contact" type="search" value={search.text} onChange={(text) => onSearch({ ...search, text })} />
        <Select
          label="Look in"
          options={places}
          value={place === undefined ? usualPlaces : search.place}
          onChange={(chosen) => onSearch({ ...search, place: chosen })}
        />
        <Select label="Sort by" options={orders} value={order} onChange={setWanted} />
        {chooser}
      </div>
      <Loaded remote={listed}>
        {(data) =>
          data.rows.length > 0 ? (
            <>
              <MemberTable label={label} listed={data} onRemove={onRemove} />
              <Pager page={data.page} size={pageSize} total={data.total} onChange={(to) => setTurned({ listing, page: to })} />
            </>
          ) : data.isSearched ? (
            <Empty title="Nobody was found">Try fewer words, or look in another attribute.</Empty>
          ) : (
            empty
          )
        }
      </Loaded>
    </Card>
  );
}
