// What the user is told when a segment has been replaced or deleted since the page showed it.
import { useRemote, type Remote } from '../../api';
import { inLines } from '../../builder/model/tree';
import { Button, CodeOnly, Dialog, Notice, Plain, Sentence, Statement, navigate, segmentLink } from '../../ui';
import { kindWords } from '../../ui/segments';
import { savedSegments, type Saved } from './saved';

/** The segment as it is stored now, or null if there is none of that name. */
export function useStored(name: string): Remote<Saved | null> {
  return useRemote(name, async (client, signal) => {
    const segments = savedSegments(await client.query('SHOW SEGMENTS', { signal }));
    return segments.find((segment) => segment.name === name) ?? null;
  });
}

/** A condition in words, and as text too while code is shown. */
export function Definition({ condition }: { condition: string }) {
  return (
    <>
      <p>
        <Sentence condition={condition} />
      </p>
      <CodeOnly>
        <Statement text={inLines(condition)} />
      </CodeOnly>
    </>
  );
}

function StoredDefinition({ stored }: { stored: Saved | null }) {
  return (
    <section className="stack" aria-label="Stored now">
      <span className="label">Stored now{stored && ` · ${kindWords[stored.kind]}`}</span>
      {stored?.kind === 'static' && <p>A fixed list of contacts{stored.condition && ', filled with:'}</p>}
      {stored?.condition && <Definition condition={stored.condition} />}
      {stored?.condition === null && stored.kind !== 'static' && <p>Your roles do not show its condition.</p>}
      {!stored && <p>There is no segment of this name.</p>}
    </section>
  );
}

export function BothDefinitions({ stored, where }: { stored: Saved | null; where: string }) {
  return (
    <div className="definitions">
      <StoredDefinition stored={stored} />
      <section className="stack" aria-label="Yours">
        <span className="label">Yours</span>
        <Definition condition={where} />
      </section>
    </div>
  );
}

/** For a dialog that acts on a segment by its name: warns if that is not the version any more which the user has seen. */
export function StaleNotice({ name, seen }: { name: string; seen: string | undefined }) {
  const { data: stored } = useStored(name);
  if (stored === undefined || stored?.version === seen) return null;
  return (
    <>
      <Notice tone="warning">The stored segment is not the one that you started from.</Notice>
      <StoredDefinition stored={stored} />
    </>
  );
}

interface StaleChoiceProps {
  name: string;
  stored: Saved | null;
  where: string;
  /** False if the edit comes from a link that does not say which version it started from. */
  isOriginKnown: boolean;
  onReplace: (version: string) => void;
  onSaveNew: () => void;
  onClose: () => void;
}

/** Asks what is to become of an edit whose segment has changed. No answer writes anything yet. */
export function StaleChoice({ name, stored, where, isOriginKnown, onReplace, onSaveNew, onClose }: StaleChoiceProps) {
  const happened = !stored ? 'has been deleted or renamed' : isOriginKnown ? 'has been changed' : 'may have been changed';
  const title = (
    <>
      <Plain>{name}</Plain> {happened} since this edit began
    </>
  );
  return (
    <Dialog wide title={title} onClose={onClose}>
      <Notice tone="warning">
        Nothing has been saved.{stored && ' If yours replaces the stored definition, whatever only that one has is lost.'}
      </Notice>
      <BothDefinitions stored={stored} where={where} />
      <div className="row end">
        <Button onPress={onClose}>Cancel</Button>
        {stored?.version && <Button onPress={() => onReplace(stored.version)}>Replace it with yours…</Button>}
        <Button onPress={onSaveNew}>Save yours as a new segment…</Button>
        {stored && (
          <Button variant="primary" onPress={() => navigate(segmentLink(name))}>
            Open the stored one
          </Button>
        )}
      </div>
    </Dialog>
  );
}
