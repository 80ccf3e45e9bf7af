package load

import (
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
)

// findContacts asks whom the rows of the block that is being mapped name by the attribute of BY. The server notes its answer
// for one block of a load, to give it again after a cut. So all blocks before are recorded as in first: such a load has one
// block under way at a time, and nothing else is announced meanwhile.
func (l *loader) findContacts(ctx context.Context, values []string, more bool) ([]ingest.Match, error) {
	sought := client.Sought{By: ast.Dotted(l.Stmt.By.Parts), Values: values, More: more, Creates: slices.ContainsFunc(l.Stmt.Options, createsMissing)}
	if !l.dryRun {
		if err := l.settled(ctx); err != nil {
			return nil, err
		}
		if err := l.record(ctx); err != nil {
			return nil, err
		}
		sought.Load, sought.Block, sought.Again = l.session.Producer, l.mapped, l.mapped < uint64(len(l.session.Hashes))
		sought.First, l.hasSought = !l.hasSought, true
	}
	found, err := l.Client.FindContacts(ctx, l.Base, sought)
	matches := make([]ingest.Match, len(found))
	for i, m := range found {
		matches[i] = ingest.Match(m)
	}
	return matches, err
}

func createsMissing(o ast.Option) bool {
	on, _ := strconv.ParseBool(o.Value) // the mapping has refused any other value
	return on && o.Key.Name == ast.OptionCreateMissing
}

// record has the server note what is in. Like an announcement it is not given up half-way.
func (l *loader) record(ctx context.Context) error {
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), announceWithin)
	defer stop()
	return l.advance(ctx, nil, false)
}
