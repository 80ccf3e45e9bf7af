import { Page, Tabs, href, navigate, useRoute } from '../../ui';
import { Audit } from './Audit';
import { Principals } from './Principals';
import './access.css';

const tabs = [
  { id: 'tokens', label: 'Tokens' },
  { id: 'users', label: 'Users' },
  { id: 'audit', label: 'Audit log' },
] as const;

export default function AccessPage() {
  const [part] = useRoute().path;
  const { id } = tabs.find((tab) => tab.id === part) ?? tabs[0];
  return (
    <Page title="Access" description="Who may log in, what they may do, and what they did.">
      <Tabs label="Access" tabs={tabs} value={id} onChange={(to) => navigate(href(['access', to]))}>
        {id === 'audit' ? <Audit /> : <Principals kind={id === 'tokens' ? 'token' : 'user'} />}
      </Tabs>
    </Page>
  );
}
