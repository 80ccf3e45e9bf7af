package merge

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/exec/eval"
)

// carryChoices tells the record of choices of the merge. The target has all its copies by now, and the source is still there.
func (m *merger) carryChoices(ctx context.Context, source *eval.Contact) error {
	var dropped channelplan.Dropped
	// The journal's command has brought this node's catalog up to date, so that has every channel from before the merge.
	if sch := cmp.Or(m.store.Catalog().BaseByID(m.sch.Base), m.sch); len(sch.Channels) > 0 {
		target, _, err := m.read(ctx, m.target, 0)
		if err != nil {
			return err
		}
		dropped = m.dropped(source, &target)
	}
	refusing, err := m.choices().Merge(ctx, m.source, m.target, dropped)
	m.result.Refusals += refusing
	return err
}

func (m *merger) choices() consent.Record { return consent.Of(m.identities.Node(), m.sch) }

// dropped returns what the target has not taken of the source, unless a later message has replaced it.
func (m *merger) dropped(source, target *eval.Contact) (dropped channelplan.Dropped) {
	ofTarget := m.fingerprints(target)
	for s, f := range m.fingerprints(source) {
		switch _, timed := source.Written[s.attr]; {
		case ofTarget[s] == f, m.newestWins && timed:
		case s.attr == 0:
			dropped.Objects = append(dropped.Objects, s.object)
		default:
			dropped.Attrs = append(dropped.Attrs, s.attr)
		}
	}
	return dropped
}
