import { useRemote } from '../../api';
import { clauseOf, useNames, useText, useWording, visible } from '../../ui';
import { checkTree } from '../check';
import { useAllowed } from '../fitting';
import type * as draft from '../model/draft';
import type { Scope } from '../model/vocabulary';
import { Behaviour, Response, Sequence } from './behaviour';
import type { Editing } from './context';
import { NestedGroup } from './Group';
import { Radius } from './Radius';
import { Membership, Possession, Rank, Reach, Split } from './relations';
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
    case 'reach':
      return <Reach {...{ value, onChange }} />;
    case 'rank':
      return <Rank {...{ value, onChange }} />;
    case 'split':
      return <Split {...{ value, onChange }} />;
    case 'radius':
      return <Radius {...{ scope, value, onChange }} />;
    case 'verbatim':
      return <Verbatim tree={value.tree} />;
  }
}

function Verbatim({ tree }: Pick<draft.Verbatim, 'tree'>) {
  const [t, names, showsText] = [useText(), useNames(), useAllowed().part('text')];
  const { data, error, pending } = useRemote(JSON.stringify(tree), (client, signal) => checkTree(client, tree, signal));
  const words = data && (showsText ? data.text : clauseOf(data.sentence, names));
  const word = useWording();
  const Tag = showsText ? 'code' : 'span';
  return (
    <>
      <Tag className="verbatim" aria-busy={pending}>
        {error ? word(error.problem).message : visible(words ?? '…')}
      </Tag>
      <span className="muted small">{t(showsText ? 'change it in the text' : 'can be changed only as code')}</span>
    </>
  );
}
