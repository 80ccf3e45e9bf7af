package node

import (
	"bytes"
	"context"
	"testing"

	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
)

// TestBlocksSentAgain writes blocks together of which some are in already, in all groups or in one, and some are not.
func TestBlocksSentAgain(t *testing.T) {
	const rows = 3000
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	sch := withEvent(t, n, 16)
	var blocks []Block
	for i := range 12 {
		blocks = append(blocks, Block{Change: events(sch, rows), Batch: Batch{Producer: command.ProducerID{7}, Seq: uint64(i)}})
	}
	if w, err := n.Write(t.Context(), sch, blocks[0].Change, blocks[0].Batch); err != nil || w.Events != rows {
		t.Fatalf("%+v %v", w, err)
	}
	// Group 0 has its part of the next block too, as after a crash.
	part := change.Split(blocks[1].Change, 16, func(id []byte) int { return change.GroupOf(id, 16) })[0]
	some, err := n.writeGroup(t.Context(), 0, sch, part, blocks[1].Batch)
	if err != nil {
		t.Fatal(err)
	}
	check := func(got []Written, repeated ...uint64) {
		t.Helper()
		for i, w := range got {
			if w.Repeated != repeated[i] || w.Events != rows-repeated[i] {
				t.Errorf("block %d: %+v, want %d repeated", i, w, repeated[i])
			}
		}
	}
	got, err := n.WriteBlocks(t.Context(), sch, blocks[:4])
	if err != nil {
		t.Fatal(err)
	}
	check(got, rows, some.Events, 0, 0)
	if got, err = n.WriteBlocks(t.Context(), sch, blocks[2:]); err != nil {
		t.Fatal(err)
	}
	check(got, rows, rows, 0, 0, 0, 0, 0, 0, 0, 0)
	if err := n.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	n = open(t, Config{Dir: dir})
	if total := statsOf(t, n, sch).Events[sch.Events[0].ID]; total != rows*12 {
		t.Errorf("%d events after a restart, want %d", total, rows*12)
	}
}

// TestPayloadAsItCame: a part that a group gets whole is written as it came, a cut one and a lengthy one are encoded.
func TestPayloadAsItCame(t *testing.T) {
	whole := &change.Change{Parts: []change.Part{
		&change.Track{Stamp: 1, Event: 1, IDs: texts("a", "b"), Times: []int64{1, 2}},
		&change.Track{Stamp: 1, Event: 1, IDs: texts("c"), Times: []int64{3}},
	}}
	b := Block{Change: whole, Parts: [][]byte{[]byte("first"), []byte("second")}}
	second := &change.Change{Parts: whole.Parts[1:]}
	if got := string(b.appendPayload(nil, 7, change.Header{}, second)); got != "\x07\x00\x00\x00"+string(change.AppendPart(nil, []byte("second"))) {
		t.Errorf("a whole part became %q", got)
	}
	b.Parts[1] = make([]byte, maxChangeBytes+1)
	for _, piece := range []*change.Change{whole, change.Cut(whole, 2)[0], second} {
		if got, want := b.appendPayload(nil, 7, change.Header{}, piece), fsm.EncodeData(nil, 7, piece); !bytes.Equal(got, want) {
			t.Errorf("%+v became %x, want %x", piece, got, want)
		}
	}
}

func texts(all ...string) (s change.Strings) {
	for _, t := range all {
		s.AppendString(t)
	}
	return s
}
