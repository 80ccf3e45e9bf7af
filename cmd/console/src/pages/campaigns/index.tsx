import { useAccess } from '../../api';
import { useRoute } from '../../ui';
import { CampaignPage } from './Campaign';
import { Editor } from './Editor';
import { List } from './List';

export default function CampaignsPage() {
  const {
    path: [place, name = ''],
    params,
  } = useRoute();
  const mayDefine = useAccess().can('define');
  if (place === 'new' && mayDefine) return <Editor key={params.toString()} />;
  if (place === 'edit' && mayDefine) return <Editor key={name} name={name} />;
  return place === 'report' ? <CampaignPage key={name} name={name} /> : <List />;
}
