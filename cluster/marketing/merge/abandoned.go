package merge

import (
	"context"
	"errors"
	"log/slog"
	"math/bits"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A half-done merge keeps events on both contacts, and its source's mails wait for its end. Its caller may never repeat it: after a
// restore, the caller has even seen it succeed. So the catalog's leader finishes it. Sources finish their logins themselves.

// checkEvery lets a merge be finished before its operation times out.
const checkEvery = 20 * time.Second

var (
	errFinished   = errors.New("another call has finished the merge")
	errTargetGone = errors.New("its target does not exist")
)

// FinishAbandoned finishes the merges that outlast a period, until ctx ends. One that fails is tried again after twice the time.
func FinishAbandoned(ctx context.Context, n *node.Node, log *slog.Logger) {
	ages := map[uint64]uint{} // in periods, by the journal's ID
	for wait.For(ctx, checkEvery) == nil {
		older := map[uint64]uint{}
		for source, journal := range n.Catalog().Merges() {
			sch := n.Catalog().BaseByID(journal.Base)
			if !journal.Resumable || !catalog.IsActive(sch) {
				continue
			}
			older[journal.ID] = ages[journal.ID] + 1
			if bits.OnesCount(ages[journal.ID]) != 1 {
				continue
			}
			if err := Resume(ctx, n, sch, source, journal); err != nil && ctx.Err() == nil {
				log.Warn("an interrupted merge cannot be finished yet", "base", sch.Name, "err", err)
			}
		}
		ages = older
	}
}

// Resume finishes the merge of a journal. It creates no contact, and begins no other merge.
func Resume(ctx context.Context, n *node.Node, sch *schema.Schema, sourceKey string, journal catalog.Merge) error {
	m := &merger{store: n, identities: identity.Of(n, sch), sch: sch, resumes: journal.ID}
	// The journal has only hashes of the ids.
	err := eachID(ctx, n, sch, func(id string) {
		switch m.key(id) {
		case sourceKey:
			m.source = strings.Clone(id)
		case journal.Target:
			m.target = strings.Clone(id)
		}
	})
	switch {
	case err != nil:
		return err
	case m.source == "":
		return m.endWithoutSource(ctx, sourceKey, journal)
	case m.target == "":
		return errTargetGone
	}
	_, err = m.run(ctx)
	if errors.Is(err, errFinished) {
		return nil
	}
	return err
}

// endWithoutSource is end for a source whose id is no longer known. The operation times out, and readers follow chains of aliases.
func (m *merger) endWithoutSource(ctx context.Context, sourceKey string, journal catalog.Merge) error {
	if m.target != "" {
		if err := m.identities.Mark(ctx, m.target, change.MergedInto); err != nil {
			return err
		}
	}
	_, err := m.store.ChangeMerge(ctx, m.sch.Base, catalog.OpEndMerge, &catalog.MergeChange{Source: sourceKey, ID: journal.ID, Rounds: len(journal.Rounds)})
	return err
}

// abandonedJournal returns the present state of the journal that the call resumes.
func (m *merger) abandonedJournal(ctx context.Context) (catalog.Merge, error) {
	_, exists, err := m.read(ctx, m.target, 0)
	journal := m.store.Catalog().Merges()[m.key(m.source)]
	switch {
	case journal.ID != m.resumes:
		return journal, errFinished
	case err == nil && !exists:
		return journal, errTargetGone
	}
	return journal, err
}

// eachID calls use with the id of each contact, which is valid during the call.
func eachID(ctx context.Context, n *node.Node, sch *schema.Schema, use func(string)) error {
	q, err := bind.Rows(bind.ContactsTable, nil, sch, bind.Options{Clock: n.Clock(sch)})
	if err != nil {
		return err
	}
	return n.SelectLent(ctx, q, sch, func(rec arrow.Record) error {
		ids := rec.Column(0).(*array.String)
		for i := range ids.Len() {
			use(ids.Value(i))
		}
		return nil
	})
}
