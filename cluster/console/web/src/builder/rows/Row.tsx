import { useRemote } from '../../api';
import { sentence, visible } from '../../ui';
import { checkTree } from '../check';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
import { Behaviour, Response, Sequence } from './behaviour';
import type { Editing } from './context';
import { NestedGroup } from './Group';
import { Membership, Possession, Rank, Split } from './relations';
import { Test } from './Test';

/** The sentence of a row. */
export function Row({ scope, value, onChange }: Editing<draft.Row> & { scope: Scope }) {
  switch (value.kind) {
    case 'group':
      return <NestedGroup label="Group" {...{ scope, value, onChange }} />;
    case 'test':
      return <Test {...{ scope, value, onChange }} />;
    case 'behaviour':
      return <Behaviour {...{ value, onChange }} />;
    case 'sequence':
      return <Sequence {...{ value, onChange }} />;
    case 'response':
      return <Response {...{ value, onChange }} />;
    case 'possession':
      return <Possession {...{ value, onChange }} />;
    case 'membership':
      return <Membership {...{ value, onChange }} />;
    case 'rank':
      return <Rank {...{ value, onChange }} />;
    case 'split':
      return <Split {...{ value, onChange }} />;
    case 'verbatim':
      return <Verbatim tree={value.tree} />;
  }
}

function Verbatim({ tree }: Pick<draft.Verbatim, 'tree'>) {
  const checked = useRemote(JSON.stringify(tree), (client, signal) => checkTree(client, tree, signal));
  return (
    <>
      <code className="verbatim" aria-busy={checked.pending}>
        {checked.error ? sentence(checked.error.message) : visible(checked.data?.text ?? '…')}
      </code>
      <span className="muted small">change it in the text</span>
    </>
  );
}
