import { Component, Suspense, useEffect, useMemo, useRef, type ReactNode } from 'react';
import { AccessContext, accessOf, useAccess, useSchema, type Whoami } from '../api';
import { AboutCode, Button, Card, Empty, Loading, Page, Plain, href, navigate, useRoute } from '../ui';
import { ChangeWarnings } from './ChangeWarnings';
import { Welcome } from './NewBase';
import { pages, type PageEntry } from './pages';
import { Sidebar } from './Sidebar';

const lastBaseKey = 'muster.base';

interface FrameProps {
  who: Whoami;
  base: string;
  /** `who` is being asked again, and may lack a base that was just made. */
  renewing: boolean;
}

/** The menu, and the page that the route names. */
export function Frame({ who, base, renewing }: FrameProps) {
  const route = useRoute();
  const access = useMemo(() => accessOf(who, base), [who, base]);
  const names = who.bases.map(({ name }) => name);
  const hasBase = names.includes(base);
  const page = pages.find(({ id }) => id === route.page);
  const offered = pages.filter((entry) => entry.allowed(access) && (hasBase || !entry.needsBase));
  const main = useRef<HTMLElement>(null);

  const usual = names.find((name) => name === localStorage.getItem(lastBaseKey)) ?? names[0];
  useEffect(() => {
    if (hasBase) localStorage.setItem(lastBaseKey, base);
    if (base || !usual) return;
    navigate(href([route.page, ...route.path], { ...Object.fromEntries(route.params), base: usual }), { replace: true });
  }, [base, hasBase, usual, route]);
  useEffect(() => {
    window.scrollTo(0, 0);
  }, [route.page]);

  const content = () => {
    if (!base && usual) return <Loading />;
    if (!hasBase && (page?.needsBase ?? true)) return renewing && base ? <Loading /> : <NoBase base={names.length ? base : ''} />;
    if (!route.page) return <Start offered={offered} />;
    return <CurrentPage page={page} />;
  };
  return (
    <AccessContext value={access}>
      <div className="frame">
        <Sidebar {...{ who, base, offered }} onSkip={() => main.current?.focus()} />
        <main ref={main} tabIndex={-1}>
          <ChangeWarnings />
          <Boundary key={route.page}>
            <Suspense fallback={<Loading />}>{content()}</Suspense>
          </Boundary>
        </main>
      </div>
    </AccessContext>
  );
}

/** Goes to the first page that the roles allow, or with an empty base to the one that fills it. */
function Start({ offered }: { offered: PageEntry[] }) {
  const { data: schema, pending } = useSchema();
  const isEmpty = schema?.attributes.length === 0 && schema.event_types.length === 0;
  const first = isEmpty ? 'data' : offered[0]?.id;
  useEffect(() => {
    if (!pending && first) navigate(href([first]), { replace: true });
  }, [pending, first]);
  return <Loading />;
}

function CurrentPage({ page }: { page?: PageEntry }) {
  const access = useAccess();
  if (!page) return <Explanation page="Not found" title="The console has no such page" text="Choose one in the menu." />;
  if (page.allowed(access)) {
    return (
      <AboutCode value={page.isCode === true}>
        <page.Component />
      </AboutCode>
    );
  }
  const text = `It needs the role ${page.needs}. An administrator can grant that.`;
  return <Explanation page={page.title} title="Your roles do not allow this page" text={text} />;
}

/** Stands where the base is missing; with an empty name, where there is none at all. */
function NoBase({ base }: { base: string }) {
  const access = useAccess();
  if (base) {
    const text = (
      <>
        There is no base <Plain>{base}</Plain>, or you have no role on it. Choose another in the menu.
      </>
    );
    return <Explanation page="Not found" title="This base cannot be opened" text={text} />;
  }
  if (access.canEverywhere('admin')) return <Welcome />;
  return <Explanation page="Welcome" title="You have no role on any base yet" text="An administrator can grant you one." />;
}

function Explanation({ page, title, text, children }: { page: string; title: string; text: ReactNode; children?: ReactNode }) {
  return (
    <Page title={page}>
      <Card>
        <Empty title={title}>
          <p>{text}</p>
          {children}
        </Empty>
      </Card>
    </Page>
  );
}

/** Keeps the menu if a page fails, as one does whose files a newer server no longer has. */
class Boundary extends Component<{ children: ReactNode }, { failed: boolean }> {
  state = { failed: false };

  static getDerivedStateFromError() {
    return { failed: true };
  }

  render() {
    if (!this.state.failed) return this.props.children;
    return (
      <Explanation page="Error" title="This page could not be shown" text="The server may be out of reach, or may have been upgraded.">
        <Button onPress={() => location.reload()}>Load the console again</Button>
      </Explanation>
    );
  }
}
