package live_test

import (
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

func TestWarmingGivesWayToACommand(t *testing.T) {
	const contacts = 2000
	c := crowd{newBase(t, 20_000*day, 1, 32<<20), rand.New(rand.NewPCG(1, 0))}
	c.publish(numberedSchema(1))
	c.track(0, 10*contacts, 0, contacts, 20*day, c.now)
	must(t, c.define(segmentName(0), "DID e0 AT LEAST 11 TIMES WITHIN 30d", minute))
	var command sync.WaitGroup
	pauses := 0
	c.leader.Warm(func() {
		if pauses++; pauses == 3 { // it has found events by now
			command.Go(c.tick)
			for !c.leader.CommandWaits() {
				runtime.Gosched()
			}
		}
	})
	if command.Wait(); pauses != 3 || c.leader.Bytes() != 0 {
		t.Errorf("warming went on to block %d and cached %d bytes, though a command waited from block 3 on", pauses, c.leader.Bytes())
	}
	for try := 0; c.leader.Bytes() == 0; try++ {
		if try == 20 {
			t.Fatal("under steady commands nothing is ever cached")
		}
		c.leader.Warm(func() {
			for command.Go(c.tick); !c.leader.CommandWaits(); {
				runtime.Gosched()
			}
		})
		command.Wait()
	}
	c.track(0, contacts, 0, contacts, day, c.now)
	c.restAfter(minute)
}

func TestNarrowPinSparesWritersOfOtherTypes(t *testing.T) {
	const contacts = 30_000 // enough for lifetime columns that are changed in place
	c := crowd{newBase(t, 20_000*day, 1, 0), rand.New(rand.NewPCG(1, 0))}
	c.publish(numberedSchema(2))
	c.track(0, 3*contacts, 0, contacts, day, c.now)
	c.track(1, 3*contacts, 0, contacts, day, c.now)
	pin := func() *engine.Pin {
		p, err := c.leader.data.Pin()
		must(t, err)
		t.Cleanup(p.Release)
		return p
	}
	writeCopies := func(eventType int) bool {
		view, id := c.leader.data.OwnView(), c.schema.Events[eventType].ID
		before := view.Tile(id, 0).Life()
		c.track(eventType, 1, 0, contacts, day, c.now)
		return view.Tile(id, 0).Life() != before
	}
	narrow := pin()
	narrow.Narrow([]schema.EventID{c.schema.Events[0].ID})
	hash := storage.StateHash(narrow.View())
	if kept, other := writeCopies(0), writeCopies(1); !kept || other || storage.StateHash(narrow.View()) != hash {
		t.Errorf("the pin has changed, or the wrong columns were copied: of its type %t, of the other %t", kept, other)
	}
	if pin(); !writeCopies(1) {
		t.Error("columns that a whole pin reads were changed in place")
	}
}

func TestCacheOfAnOlderLayoutIsFreed(t *testing.T) {
	const contacts = 2000
	c := crowd{newBase(t, 20_000*day, 1, 32<<20), rand.New(rand.NewPCG(1, 0))}
	c.publish(numberedSchema(1))
	c.track(0, 10*contacts, 0, contacts, 20*day, c.now)
	var cached [2]int64
	for i, condition := range []string{"DID e0 WITHIN 30d", "DID e0 WITHIN 60d"} { // both reach all events
		must(t, c.define(segmentName(i), condition, minute))
		for c.leader.Warm(func() {}) {
			cached[i] = c.leader.Bytes()
		}
	}
	if cached[0] == 0 || cached[1] != cached[0] {
		t.Errorf("the same events take %d bytes", cached)
	}
}

func TestSmallWritesLeaveWarmingToTheBackground(t *testing.T) {
	const contacts = 20_000
	c := crowd{newBase(t, 20_000*day, 1, 32<<20), rand.New(rand.NewPCG(1, 0))}
	c.publish(numberedSchema(1))
	c.track(0, 3*contacts, 0, contacts, 20*day, c.now)
	must(t, c.define(segmentName(0), "DID e0 WITHIN 30d", minute))
	var warming []int
	for write := range 50 {
		before := c.leader.Bytes()
		if c.track(0, 3, 0, contacts, day, c.now); c.leader.Bytes() > before+50<<10 {
			warming = append(warming, write)
		}
	}
	if len(warming) != 1 || warming[0] < 20 {
		t.Errorf("the writes %v have warmed a slice; want one, after a while without Warm", warming)
	}
}
