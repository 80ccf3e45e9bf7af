import { Suspense, useEffect, useMemo } from 'react';
import { Client, ClientProvider, records, textOf, useQuery } from '../api';
import { Empty, Loaded, Loading, Select, href, navigate, useRoute } from '../ui';
import { pages } from './pages';
import { send } from './session';

export function App() {
  const route = useRoute();
  const base = route.params.get('base') ?? '';
  const client = useMemo(() => new Client(send, base), [base]);
  return (
    <ClientProvider key={base} client={client}>
      <Frame base={base} />
    </ClientProvider>
  );
}

function Frame({ base }: { base: string }) {
  const route = useRoute();
  const bases = useQuery('SHOW BASES');
  const names = bases.data ? records(bases.data).map((row) => textOf(row.base)) : [];
  const page = route.page ? pages.find(({ id }) => id === route.page) : pages[0];
  const first = names[0];
  useEffect(() => {
    if (!base && first)
      navigate(href([route.page, ...route.path], { ...Object.fromEntries(route.params), base: first }), { replace: true });
  }, [base, first, route]);
  return (
    <div className="frame">
      <aside className="sidebar">
        <div className="brand">Muster</div>
        <Select
          label="Base"
          hideLabel
          options={names.map((id) => ({ id, label: id }))}
          value={base}
          onChange={(to) => navigate(href([route.page], { base: to }))}
        />
        <nav aria-label="Pages">
          {pages.map(({ id, title }) => (
            <a key={id} href={href([id])} aria-current={id === page?.id ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
      </aside>
      <main>
        <Suspense fallback={<Loading />}>
          {page && (base || !page.needsBase) ? (
            <page.Component />
          ) : (
            <Loaded remote={bases}>{() => <Empty title="There is nothing here" />}</Loaded>
          )}
        </Suspense>
      </main>
    </div>
  );
}
