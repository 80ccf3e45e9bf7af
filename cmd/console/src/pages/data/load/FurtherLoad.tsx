import { useState, type ReactNode } from 'react';
import { inSteps, useAccess, useAction, useClient, useRefresh, useRemote } from '../../../api';
import { CodeOnly, FormDialog, Loaded, Statement } from '../../../ui';
import { Sendings, maySend, type SendChoice } from '../../../ui/Sendings';
import { resultOf, runCopy, type Copied } from './copy';
import { trial, type Manner } from './statement';

interface Props {
  title: string;
  submitLabel: string;
  file: File;
  statementOf: (manner: Manner) => string;
  /** Statements that create the attributes which the load needs. */
  declarations?: string[];
  onClose: () => void;
  onDone: () => void;
  /** Says what the dry run has found. */
  children: (result: Copied) => ReactNode;
}

/** Reads the file once more for something that its own load cannot do, after a dry run has shown what that meets. */
export function FurtherLoad({ file, statementOf, declarations = [], onDone, children, ...dialog }: Props) {
  const [client, refresh, access] = [useClient(), useRefresh(), useAccess()];
  const [choice, setChoice] = useState<SendChoice>();
  const tried = useRemote(statementOf(trial), async (client, signal) =>
    resultOf(await runCopy(client, statementOf(trial), file, { signal })),
  );
  const sendings = access.can('export') ? (tried.data?.triggers ?? []) : undefined;
  const maySilence = access.can('define');
  const statement = statementOf({ skip: true, silent: choice === 'silent' });
  const action = useAction(async () => {
    await inSteps([
      ...declarations.map((declaration) => ({ run: () => client.query(declaration), done: 'the attribute is created' })),
      { run: async () => resultOf(await runCopy(client, statement, file, {})), done: 'the rows are loaded' },
    ]);
    onDone();
    refresh();
  });
  const isOpen = maySend(sendings) && maySilence && choice === undefined;
  return (
    <FormDialog {...dialog} isDisabled={tried.pending || !tried.data || isOpen} action={action}>
      <Loaded remote={tried}>
        {(result) => (
          <>
            {children(result)}
            <Sendings sendings={sendings} value={choice} onChange={maySilence ? setChoice : undefined} />
          </>
        )}
      </Loaded>
      <CodeOnly>
        <Statement text={[...declarations, statement].join(';\n')} />
      </CodeOnly>
    </FormDialog>
  );
}
