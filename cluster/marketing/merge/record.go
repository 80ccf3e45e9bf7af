package merge

import (
	"cmp"
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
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
	for _, null := range source.Nulls {
		record.Overruled[identity.NameOfNull(null.Key)] = null.Time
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
// It says whether the source's first rows have arrived meanwhile, before its id was marked.
func (m *merger) recordMissing(ctx context.Context) (exists bool, _ error) {
	if m.isLogin() {
		return false, m.moveAliases(ctx)
	}
	if err := m.identities.RecordMissing(ctx, m.source, m.newRecord()); err != nil {
		return false, err
	}
	_, exists, err := m.read(ctx, m.source, 0)
	if exists || errors.Is(err, errStale) {
		return true, nil
	}
	// Its choices may have come before any contact, or have outlasted one.
	return false, cmp.Or(err, m.choices().EndMerge(ctx, m.source, m.target), m.moveAliases(ctx))
}

// isVisitorsLogin says whether the merge is of the frequent kind. It needs no scan for aliases, since nothing is linked to a visitor, and
// no marks, since sources repeat it until nothing is left.
func (m *merger) isVisitorsLogin() bool { return m.isLogin() && catalog.IsVisitor(m.source) }

func (m *merger) moveAliases(ctx context.Context) error {
	if m.isVisitorsLogin() {
		return nil
	}
	return m.identities.MoveAliases(ctx, m.source)
}
