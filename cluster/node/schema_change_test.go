package node

import (
	"errors"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// TestChangeSentAgain: a leader that has no recent results, as after a start from an image, tells a change that has taken effect from
// one that is stale.
func TestChangeSentAgain(t *testing.T) {
	n := open(t, Config{})
	now := withEvent(t, n, 1)
	next := now.Clone()
	next.Events = nil
	req, err := n.schemas.changeWith(t.Context(), now, next, schemaCommand)
	if err != nil {
		t.Fatal(err)
	}
	session := producerSession{id: command.ProducerID{1}}
	req.Command.Producer = session.next()
	for _, req.Again = range []bool{false, true} {
		if a, err := n.schemas.changeSchemaHere(t.Context(), req); err != nil || a.Schema.value.Version != next.Version {
			t.Fatalf("again = %v: %+v, %v", req.Again, a.Schema.value, err)
		}
	}
	req.Command.Producer = session.next()
	if _, err := n.schemas.changeSchemaHere(t.Context(), req); !errors.Is(err, catalog.ErrStale) {
		t.Errorf("another change from the same version: %v", err)
	}
}

// TestLateUpdateOfLiveSegments: the catalog's leader is wrong about what a group has.
func TestLateUpdateOfLiveSegments(t *testing.T) {
	n := open(t, Config{})
	sch := withEvent(t, n, 1)
	for _, name := range []string{"a", "b"} {
		stmt, err := parse.Statement("CREATE LIVE SEGMENT " + name + " AS DID buy")
		if err != nil {
			t.Fatal(err)
		}
		sch, err = n.ChangeSchema(t.Context(), sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
			seg, err := write.CreateSegment(stmt.(*ast.CreateSegment), now, bind.Options{})
			if err != nil {
				return nil, err
			}
			next := now.Clone()
			next.Segments, next.NextSegment = append(next.Segments, *seg), seg.ID+1
			return next, nil
		})
		if err != nil {
			t.Fatal(name, err)
		}
		b, _ := n.live.lockLive(t.Context(), sch)
		b.groupStates[groupsOfBase(sch)[0]] = &liveState{}
		b.mu.Unlock()
	}
}
