package identity_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// eventsFor returns one event of the type e for each id.
func eventsFor(sch *schema.Schema, ids ...string) *change.Change {
	ev, _ := sch.Event("e")
	part := &change.Track{Event: ev.ID, Times: make([]int64, len(ids))}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	return &change.Change{Parts: []change.Part{part}}
}

const eventCounts = "SELECT id, count(e) FROM contacts ORDER BY id"

// The sender of a batch dies after its redirected rows are stored, and sends it again after a restart.
func TestARedirectedRowCountsOnce(t *testing.T) {
	s := newShop(t, 1, "CREATE EVENT e", "UPSERT CONTACT 'a'")
	n, sch := s.cluster.Node(0), s.cluster.Schema(0, "shop")
	horizon, err := node.ReadHorizon(t.Context(), n, sch)
	s.must(err)
	send := func(ctx context.Context, seq uint64) error {
		_, err := s.cluster.Node(0).Write(ctx, sch, eventsFor(sch, "a", "c"), node.Batch{Producer: [16]byte{1}, Seq: seq})
		return err
	}
	s.must(send(s.registry(0).ResolvedAt(t.Context(), horizon, identity.FillGaps), 0))
	s.do("MERGE CONTACT 'a' INTO 'b'")
	dies := func(ctx context.Context, _ string, _ *change.Change, as node.Batch) (node.Written, bool, error) {
		done, err := n.Write(ctx, sch, eventsFor(sch, "b"), as)
		return done, false, errors.Join(err, errors.New("killed"))
	}
	if send(node.WithHorizon(t.Context(), sch, horizon, dies), 1) == nil {
		t.Fatal("the shard has taken a row of a merged contact")
	}
	s.cluster.Stop(0)
	s.cluster.Restart(0)
	for _, seq := range []uint64{0, 1, 1} {
		s.must(send(s.registry(0).ResolvedAt(t.Context(), horizon, identity.FillGaps), seq))
	}
	s.want(eventCounts, "b 2", "c 2")
}

func TestOvertakenRowsOfAnErasedContactReachNoDisk(t *testing.T) {
	s := newShop(t, 1, "CREATE EVENT e", "UPSERT CONTACT 'erased-person'")
	sch := s.cluster.Schema(0, "shop")
	ctx := s.registry(0).Resolving(t.Context(), identity.FillGaps)
	s.do("DELETE CONTACT 'erased-person' NOW")
	done, err := s.cluster.Node(0).Write(ctx, sch, eventsFor(sch, "erased-person", "c"), node.Batch{})
	if err != nil || done.Erased != 1 || done.Events != 1 {
		t.Errorf("the write gives %+v, %v", done, err)
	}
	s.wantGone("erased-person")
}

// Only the first command has the merged contact, and all together are longer than one entry of the log.
func TestTheRowsBesideOvertakenOnesKeepTheirOrder(t *testing.T) {
	s := newShop(t, 1, "CREATE ATTRIBUTE note TEXT", "UPSERT CONTACT 'a'")
	sch := s.cluster.Schema(0, "shop")
	neighbour := "n"
	for change.GroupOf([]byte(neighbour), sch.Options.Spread) != change.GroupOf([]byte("a"), sch.Options.Spread) {
		neighbour += "n"
	}
	note, _ := sch.Attr("note")
	part := &change.Upsert{Cols: []change.Column{{ID: uint32(note.ID), Type: note.Type}}}
	for i, id := range append([]string{"a"}, slices.Repeat([]string{neighbour}, 2000)...) {
		part.IDs.AppendString(id)
		part.Cols[0].Texts.AppendString(fmt.Sprintf("%800d", i))
	}
	ctx := s.registry(0).Resolving(t.Context(), identity.FillGaps)
	s.do("MERGE CONTACT 'a' INTO 'b'")
	_, err := s.cluster.Node(0).Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, node.Batch{})
	s.must(err)
	s.want("SELECT id, trim(note) FROM contacts ORDER BY id", "b 0", neighbour+" 2000")
}
