package load

import (
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
)

// findContacts looks up the current block's contacts by the BY attribute. The server saves the result for only one block per load,
// to replay it after an interruption. So all earlier blocks must be committed and checkpointed first, and such a load has at most
// one block in flight.
func (l *loader) findContacts(ctx context.Context, values []string, more bool) ([]ingest.Match, error) {
	sought := l.soughtOf(values, more)
	if !l.dryRun {
		if err := l.awaitCommitted(ctx); err != nil {
			return nil, err
		}
		if err := l.saveCheckpoint(ctx); err != nil {
			return nil, err
		}
		sought.Load = l.session.Producer
		sought.Block = l.mapped
		sought.Again = l.mapped < uint64(len(l.session.Hashes))
		sought.First = !l.hasSought
		l.hasSought = true
	}
	return l.seek(ctx, sought)
}

// peekContacts is ingest.Config.Peek.
func (l *loader) peekContacts(ctx context.Context, values []string, _ bool) ([]ingest.Match, error) {
	return l.seek(ctx, l.soughtOf(values, false))
}

func (l *loader) soughtOf(values []string, more bool) client.Sought {
	if l.Stmt.By == nil {
		return client.Sought{By: "id", Values: values}
	}
	return client.Sought{
		By: ast.Dotted(l.Stmt.By.Parts), Values: values, More: more,
		Creates: l.hasSwitch(ast.OptionCreateMissing), Former: !l.hasSwitch(ast.OptionReuseIDs),
	}
}

func (l *loader) seek(ctx context.Context, sought client.Sought) ([]ingest.Match, error) {
	found, err := l.Client.FindContacts(ctx, l.Base, sought)
	matches := make([]ingest.Match, len(found))
	for i, m := range found {
		matches[i] = ingest.Match{ID: m.ID, Several: m.Several, ErasedAt: m.ErasedAt}
		for _, h := range m.Former {
			matches[i].Former = append(matches[i].Former, ingest.FormerHolder(h))
		}
	}
	return matches, err
}

func (l *loader) hasSwitch(name string) bool {
	return slices.ContainsFunc(l.Stmt.Options, func(o ast.Option) bool {
		on, _ := strconv.ParseBool(o.Value) // the mapping has refused any other value
		return on && o.Key.Name == name
	})
}

// saveCheckpoint saves the checkpoint. Like an announcement, it ignores cancellation.
func (l *loader) saveCheckpoint(ctx context.Context) error {
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), announceTimeout)
	defer stop()
	return l.advance(ctx, nil, false)
}
