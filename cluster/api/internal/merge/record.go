package merge

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/engine/exec/eval"
)

// What a merge enters in the record of identities.

// isLogin says whether the source is a visitor or a lead whose alias was written before the merge began.
func (m *merger) isLogin() bool { return m.newestWins && identity.IsAnonymous(m.source) }

func (m *merger) newRecord() identity.Merge {
	return identity.Merge{Into: m.target, Redirects: !m.newestWins, Overruled: map[string]int64{}}
}

// recordIdentity records the merge of a source that has been copied.
func (m *merger) recordIdentity(ctx context.Context, source *eval.Contact) error {
	if m.isLogin() {
		return nil
	}
	record := m.newRecord()
	for i := range source.Events {
		record.LastEvent = max(record.LastEvent, source.Events[i].Time)
	}
	if len(source.Written) > 0 {
		target, _, err := m.read(ctx, m.target, 0)
		if err != nil {
			return err
		}
		// A value that the target has taken has brought its time along.
		for _, attr := range m.sch.Attrs {
			if written := source.Written[attr.ID]; written > target.Written[attr.ID] {
				record.Overruled[attr.Name] = written
			}
		}
	}
	return m.identities.RecordMerge(ctx, m.source, record)
}

// recordMissing ends the merge of a source that does not exist. An earlier call may have failed before it had moved the aliases.
func (m *merger) recordMissing(ctx context.Context) error {
	if !m.isLogin() {
		if err := m.identities.RecordMissing(ctx, m.source, m.newRecord()); err != nil {
			return err
		}
	}
	return m.moveAliases(ctx)
}

func (m *merger) moveAliases(ctx context.Context) error {
	// Logins are frequent, and link nothing to a visitor. So they are spared the scan.
	if m.isLogin() && catalog.IsVisitor(m.source) {
		return nil
	}
	return m.identities.MoveAliases(ctx, m.source)
}
