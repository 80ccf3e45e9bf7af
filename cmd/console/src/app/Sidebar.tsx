import { Code, House, Plus } from 'lucide-react';
import { useState } from 'react';
import { useAccess, type Whoami } from '../api';
import { Button, Select, Switch, href, navigate, setShowCode, useRoute, useShowCode } from '../ui';
import { Account } from './Account';
import { NewBaseDialog } from './NewBase';
import type { PageEntry } from './pages';

interface Props {
  who: Whoami;
  base: string;
  offered: PageEntry[];
  onSkip: () => void;
}

export function Sidebar({ who, base, offered, onSkip }: Props) {
  const { page } = useRoute();
  const showsCode = useShowCode();
  const isAdmin = useAccess().canEverywhere('admin');
  const [creating, setCreating] = useState(false);
  const bases = who.bases.map(({ name }) => ({ id: name, label: name }));
  const hasBase = bases.some(({ id }) => id === base);
  const listed = offered.filter(({ id, isCode }) => !isCode || showsCode || id === page);
  const sections = [...new Set(listed.map(({ section }) => section))];
  return (
    <aside className="sidebar">
      <Button className="skip" onPress={onSkip}>
        Skip to the page
      </Button>
      <div className="brand">Muster</div>
      {bases.length > 0 && (
        <Select
          label="Base"
          hideLabel
          placeholder="Choose a base"
          options={bases}
          value={hasBase ? base : null}
          onChange={(to) => navigate(href([page], { base: to }))}
        />
      )}
      <nav aria-label="Pages">
        {!hasBase && (
          <a href={href([])} aria-current={page ? undefined : 'page'}>
            <House /> Start
          </a>
        )}
        {sections.map((section) => (
          <div key={section}>
            {section && <div className="section-name">{section}</div>}
            {listed
              .filter((entry) => entry.section === section)
              .map(({ id, title, Icon }) => (
                <a key={id} href={href([id])} aria-current={id === page ? 'page' : undefined}>
                  <Icon />
                  {title}
                </a>
              ))}
          </div>
        ))}
      </nav>
      <div className="sidebar-foot">
        <Switch isSelected={showsCode} onChange={setShowCode}>
          <Code /> Show code
        </Switch>
        {isAdmin && (
          <Button variant="quiet" onPress={() => setCreating(true)}>
            <Plus /> New base
          </Button>
        )}
        <Account who={who} base={base} />
      </div>
      {creating && <NewBaseDialog onClose={() => setCreating(false)} />}
    </aside>
  );
}
