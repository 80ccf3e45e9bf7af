package api

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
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
	sch, _ := f.s.node.Schema("shop")
	_, opened := f.s.node.OpenLoad(t.Context(), sch.Base, "file", false)
	for _, err := range []error{opened, send()} {
		if reasonOfRefusal(err) != diag.Frozen {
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
	old, _ := f.s.node.Schema("shop")
	f.respread(16)
	rows := &change.Upsert{}
	rows.IDs.AppendString("late")
	_, err := f.s.node.Write(t.Context(), old, &change.Change{Parts: []change.Part{rows}}, node.Batch{})
	if refusal, _ := errors.AsType[*diag.Error](err); refusal == nil || refusal.Code != diag.Unavailable {
		t.Errorf("the write is answered %v", err)
	}
}

func TestSourceOpensNoBlockAheadOfAFreeze(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE SOURCE s TRACKING") // the catalog treats all kinds alike, and this one has no consumer
	sch, _ := f.s.node.Schema("shop")
	advance := func(position string) error {
		s := f.s.node.Catalog().Source(sch.Base, "s")
		ch := &catalog.SourceChange{Name: s.Name, ID: s.ID, Moves: s.Moves, Position: []byte(position)}
		return f.s.node.ChangeSource(t.Context(), sch, catalog.OpAdvanceSource, ch)
	}
	const open, stored = `{"open": {}}`, `{}`
	f.check(advance(open))
	f.check(f.s.node.ChangeSource(t.Context(), sch, catalog.OpPauseSource, &catalog.SourceChange{Name: "s", Reason: catalog.PausedByFreeze}))
	f.check(advance(open)) // the freeze is still waiting
	f.check(advance(stored))
	if err := advance(open); !errors.Is(err, catalog.ErrStale) {
		t.Errorf("a block after the last one: %v", err)
	}
}

// TestOperationOutlastsAFreeze tells by the operations of a second base that enough time has passed.
func TestOperationOutlastsAFreeze(t *testing.T) {
	t.Parallel()
	var elapsed atomic.Int64
	const segment, entered = "CREATE LIVE SEGMENT one AS n = 1", "COUNT ENTERED SEGMENT one WITHIN 1h"
	s := newRecordedShop(t, node.Config{Elapsed: func() time.Duration { return time.Duration(elapsed.Load()) }}, segment)
	under := node.WithOperation(t.Context(), live.Operation{ID: 7, Cause: transition.Load})
	s.runUnder(under, "UPSERT CONTACT 'a' SET n = 1")
	s.runUnder(t.Context(), "ALTER BASE shop WITH (frozen = true)", "RENAME BASE shop TO moving", "CREATE BASE shop", "CREATE ATTRIBUTE n INT", segment)
	awaitEntered := func(want string) {
		t.Helper()
		for end := time.Now().Add(time.Minute); s.answer(entered) != want; time.Sleep(20 * time.Millisecond) {
			elapsed.Add(int64(5 * time.Second))
			if time.Now().After(end) {
				t.Fatal("an operation is not given up")
			}
		}
	}
	for _, id := range []string{"1", "2"} {
		s.runUnder(under, "UPSERT CONTACT '"+id+"' SET n = 1")
		awaitEntered(id)
	}
	s.runUnder(t.Context(), "DROP BASE shop", "RENAME BASE moving TO shop")
	if s.answer(entered) != "0" {
		t.Error("a half-loaded contact has entered while its load could not go on")
	}
	s.runUnder(t.Context(), "ALTER BASE shop WITH (frozen = false)")
	awaitEntered("1")
}
