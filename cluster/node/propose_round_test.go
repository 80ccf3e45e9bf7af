package node

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// roundWrite is a call of Write, and what it returned.
type roundWrite struct {
	ctx   context.Context // nil: that of the test
	ch    *change.Change
	batch Batch

	done Written
	err  error
}

// inOneRound makes writes meet in one round, in their order. There must be minWriters at least.
func inOneRound(t *testing.T, n *Node, sch *schema.Schema, writes ...*roundWrite) {
	g := &n.gatherer
	g.mu.Lock()
	g.writers = len(writes)
	g.latency = time.Hour
	g.lastLeft = time.Now().Add(time.Hour)
	g.mu.Unlock()
	waiting := func() int {
		g.mu.Lock()
		defer g.mu.Unlock()
		return len(g.open)
	}
	var all sync.WaitGroup
	for i, w := range writes {
		for waiting() < i {
			time.Sleep(time.Millisecond)
		}
		if w.ctx == nil {
			w.ctx = t.Context()
		}
		all.Go(func() { w.done, w.err = n.Write(w.ctx, sch, w.ch, w.batch) })
	}
	all.Wait()
}

// interceptWrites has around stand between the node's writes and its groups.
func interceptWrites(n *Node, around func(ctx context.Context, write func() (writeAnswer, error)) (writeAnswer, error)) {
	handleGroup(n, writeCall, func(ctx context.Context, g *dataGroup, req writeRequest) (writeAnswer, error) {
		return around(ctx, func() (writeAnswer, error) { return n.writeHere(ctx, g, req) })
	})
}

func storedEvents(t *testing.T, n *Node, sch *schema.Schema) int {
	return int(statsOf(t, n, sch).Events[sch.Events[0].ID])
}

func TestRoundIsOneEntryWithAnAnswerForEach(t *testing.T) {
	n := open(t, Config{})
	sch := withEvent(t, n, 1)
	if _, err := n.Write(t.Context(), sch, events(sch, 1), Batch{}); err != nil {
		t.Fatal(err)
	}
	group := n.local(groupsOfBase(sch)[0])
	before := group.Applied()
	writes := []*roundWrite{{ch: events(sch, 3)}, {ch: events(sch, 2)}, {ch: events(sch, 7)}, {ch: events(sch, 5), batch: Batch{Producer: command.ProducerID{1}}}}
	inOneRound(t, n, sch, writes...)
	for i, want := range []struct{ created, events uint64 }{{2, 3}, {0, 2}, {4, 7}, {0, 5}} {
		if w := writes[i]; w.err != nil || w.done.Created != want.created || w.done.Events != want.events {
			t.Errorf("write %d: %+v, %v; want %+v", i, w.done, w.err, want)
		}
	}
	if entries := group.Applied() - before; entries != 1 {
		t.Errorf("the round took %d entries", entries)
	}
}

func TestRoundKeepsRefusalsAndKeysApart(t *testing.T) {
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	sch := withEvent(t, n, 4)
	wrong := events(sch, 20)
	wrong.Parts[0].(*change.Track).Event = 99
	key := Batch{Producer: command.ProducerID{1}}
	claimed := Batch{Producer: command.ProducerID{2}, Content: 7}
	writes := []*roundWrite{
		{ch: events(sch, 10), batch: key}, {ch: events(sch, 10), batch: key}, {ch: wrong}, {ch: events(sch, 30)}, {ch: events(sch, 40), batch: claimed},
	}
	inOneRound(t, n, sch, writes...)
	for i, want := range []struct{ events, repeated uint64 }{{10, 0}, {0, 10}, {0, 0}, {30, 0}, {40, 0}} {
		if w := writes[i]; (w.err != nil) != (w.ch == wrong) || w.done.Events != want.events || w.done.Repeated != want.repeated {
			t.Errorf("write %d: %+v, %v; want %+v", i, w.done, w.err, want)
		}
	}
	if err := n.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := storedEvents(t, open(t, Config{Dir: dir}), sch); got != 80 {
		t.Errorf("%d events after a restart, want 80", got)
	}
}

// A node without peers gives its commands no producers, so it must not send again what may be in.
func TestRoundWithUnknownOutcomeIsNotRepeated(t *testing.T) {
	n := open(t, Config{})
	sch := withEvent(t, n, 1)
	interceptWrites(n, func(_ context.Context, write func() (writeAnswer, error)) (writeAnswer, error) {
		_, err := write()
		return writeAnswer{}, errors.Join(err, replica.ErrOutcomeUnknown)
	})
	writes := []*roundWrite{{ch: events(sch, 1)}, {ch: events(sch, 2)}, {ch: events(sch, 3)}, {ch: events(sch, 4)}}
	inOneRound(t, n, sch, writes...)
	for i, w := range writes {
		if !rpc.IsOutcomeUnknown(w.err) {
			t.Errorf("write %d: %v", i, w.err)
		}
	}
	if got := storedEvents(t, n, sch); got != 10 {
		t.Errorf("%d events, want 10", got)
	}
}

func TestCallerThatGivesUpLeavesTheRoundToTheOthers(t *testing.T) {
	n := open(t, Config{})
	sch := withEvent(t, n, 1)
	impatient, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	var cancelled atomic.Bool
	interceptWrites(n, func(ctx context.Context, write func() (writeAnswer, error)) (writeAnswer, error) {
		giveUp()
		time.Sleep(50 * time.Millisecond)
		cancelled.Store(ctx.Err() != nil)
		return write()
	})
	writes := []*roundWrite{{ctx: impatient, ch: events(sch, 1)}, {ch: events(sch, 2)}, {ch: events(sch, 3)}, {ch: events(sch, 4)}}
	inOneRound(t, n, sch, writes...)
	if known, ok := errors.AsType[*diag.Error](writes[0].err); writes[0].err != nil && (!ok || known.Code != diag.Canceled) {
		t.Errorf("the caller that gave up: %v", writes[0].err)
	}
	for i, w := range writes[1:] {
		if w.err != nil || w.done.Events != uint64(i+2) || cancelled.Load() {
			t.Errorf("write %d: %+v, %v", i+1, w.done, w.err)
		}
	}
}

// withShard returns a base of one group, whose shard has the schema.
func withShard(t *testing.T, n *Node) *schema.Schema {
	sch := withEvent(t, n, 1)
	if _, err := n.Write(t.Context(), sch, events(sch, 1), Batch{}); err != nil {
		t.Fatal(err)
	}
	return sch
}

func fourWrites(sch *schema.Schema) []*roundWrite {
	return []*roundWrite{{ch: events(sch, 1)}, {ch: events(sch, 2)}, {ch: events(sch, 3)}, {ch: events(sch, 4)}}
}

// A round makes a call only for a group that is not ready, here because a change of types has its gate.
func TestRoundCallsOnlyGroupsThatMakeItWait(t *testing.T) {
	n := open(t, Config{})
	sch := withShard(t, n)
	gate := n.local(groupsOfBase(sch)[0]).gates.of(sch.Base)
	var calls atomic.Int32
	interceptWrites(n, func(_ context.Context, write func() (writeAnswer, error)) (writeAnswer, error) {
		calls.Add(1)
		gate.Unlock()
		return write()
	})
	for wantCalls := range int32(2) {
		writes := fourWrites(sch)
		inOneRound(t, n, sch, writes...)
		for i, w := range writes {
			if w.err != nil || w.done.Events != uint64(i+1) {
				t.Errorf("write %d: %+v, %v", i, w.done, w.err)
			}
		}
		if calls.Load() != wantCalls || !gate.TryLock() {
			t.Fatalf("%d calls, want %d and a free gate", calls.Load(), wantCalls)
		}
	}
	gate.Unlock()
}

// The round still has the commands of a caller that gave up, so no later write may get their memory.
func TestWriteOfACallerThatGivesUpIsNotRecycled(t *testing.T) {
	n := open(t, Config{})
	sch := withShard(t, n)
	w := newEncodedWrite()
	if err := n.encodeParts(t.Context(), w, groupsOfBase(sch), sch, []*change.Change{events(sch, 5)}, Batch{}); err != nil {
		t.Fatal(err)
	}
	rounds := make(chan []*smallWrite, 1)
	n.gatherer.send = func(round []*smallWrite) { rounds <- round }
	n.gatherer.writers = minWriters
	n.gatherer.lastLeft = time.Now().Add(time.Hour)
	gone, giveUp := context.WithCancel(t.Context())
	giveUp()
	if _, err := n.sendEncoded(gone, w, true); err == nil || len(w.parts) == 0 {
		t.Fatalf("%d parts are left, %v", len(w.parts), err)
	}
	n.sendRound(<-rounds)
}

func TestRoundIsRefusedWhenMemoryIsFull(t *testing.T) {
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	sch := withShard(t, n)
	if err := n.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	n = open(t, Config{Dir: dir, Memory: 1})
	writes := fourWrites(sch)
	inOneRound(t, n, sch, writes...)
	for i, w := range writes {
		if known, ok := errors.AsType[*diag.Error](w.err); !ok || known.Code != diag.Unavailable {
			t.Errorf("write %d: %+v, %v", i, w.done, w.err)
		}
	}
}
