package scenario_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

func TestRequestsToAFrozenBaseLeaveNoTrace(t *testing.T) {
	f := newRestoring(t)
	send := func() error {
		rows := strings.NewReader("contact,time\na,2020-01-01\nb,2020-01-01\n")
		_, err := f.s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "open", Event: true, BatchKey: "k", Body: rows, Options: tabular.Options{Format: tabular.CSV}})
		return err
	}
	f.do("ALTER BASE shop WITH (frozen = true)")
	sch, _ := f.node.Schema("shop")
	_, opened := f.node.OpenLoad(t.Context(), sch.Base, "file", false)
	for _, err := range []error{opened, send()} {
		if refusal, _ := errors.AsType[*diag.Error](err); refusal == nil || refusal.Reason != diag.Frozen {
			t.Errorf("a frozen base answers %v", err)
		}
	}
	attempts := 0
	_ = source.Patiently(t.Context(), func() error {
		if attempts++; attempts > 1 {
			t.Fatal("the request of a source waits for the thaw")
		}
		return send()
	})
	f.respread(16)
	f.check(send())
	f.answers("SELECT count(*) FROM open", "2")
}

func TestWriteThatARestoreOvertakesMayBeRetried(t *testing.T) {
	f := newRestoring(t)
	old, _ := f.node.Schema("shop")
	f.respread(16)
	rows := &change.Upsert{}
	rows.IDs.AppendString("late")
	_, err := f.node.Write(t.Context(), old, &change.Change{Parts: []change.Part{rows}}, node.Batch{})
	if refusal, _ := errors.AsType[*diag.Error](err); refusal == nil || refusal.Code != diag.Unavailable {
		t.Errorf("the write is answered %v", err)
	}
}

func TestSourceOpensNoBlockAheadOfAFreeze(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE SOURCE s TRACKING") // the catalog treats all kinds alike, and this one has no consumer
	sch, _ := f.node.Schema("shop")
	advance := func(position string) error {
		s := f.node.Catalog().Source(sch.Base, "s")
		ch := &catalog.SourceChange{Name: s.Name, ID: s.ID, Moves: s.Moves, Position: []byte(position)}
		return f.node.ChangeSource(t.Context(), sch, catalog.OpAdvanceSource, ch)
	}
	const open, stored = `{"open": {}}`, `{}`
	f.check(advance(open))
	f.check(f.node.ChangeSource(t.Context(), sch, catalog.OpPauseSource, &catalog.SourceChange{Name: "s", Reason: catalog.PausedByFreeze}))
	f.check(advance(open)) // the freeze is still waiting
	f.check(advance(stored))
	if err := advance(open); !errors.Is(err, catalog.ErrStale) {
		t.Errorf("a block after the last one: %v", err)
	}
}
