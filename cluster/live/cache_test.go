package live_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// crowdWithEvents has contacts with so many events of each type on average, in the last 20 days.
func crowdWithEvents(t *testing.T, contacts, eventTypes, each int) crowd {
	seed := testseed.Draw(t)
	c := crowd{newBase(t, 20_000*day, 1, 32<<20), rand.New(rand.NewPCG(seed, 0))}
	c.publish(numberedSchema(eventTypes))
	for eventType := range eventTypes {
		c.track(eventType, each*contacts, 0, contacts, 20*day, c.now)
	}
	return c
}

func TestWarmingGivesWayToACommand(t *testing.T) {
	const contacts = 2000
	c := crowdWithEvents(t, contacts, 1, 10)
	must(t, c.define(segmentName(0), "DID e0 AT LEAST 11 TIMES WITHIN 30d", minute))
	pauses := 0
	c.leader.Warm(func() {
		if pauses++; pauses == 3 { // it has found events by now
			c.tick() // never returns if the pause holds the shard
		}
	})
	if pauses != 3 || c.leader.Bytes() != 0 {
		t.Errorf("warming went on to block %d and cached %d bytes, though a command came at block 3", pauses, c.leader.Bytes())
	}
	for try := 0; c.leader.Bytes() == 0; try++ {
		if try == 20 {
			t.Fatal("under steady commands nothing is ever cached")
		}
		c.leader.Warm(c.tick)
	}
	c.track(0, contacts, 0, contacts, day, c.now)
	c.restAfter(minute)
}

func TestNarrowPinSparesWritersOfOtherTypes(t *testing.T) {
	const contacts = 30_000 // enough for lifetime columns that are changed in place
	c := crowd{newBase(t, 20_000*day, 1, 0), rand.New(rand.NewPCG(testseed.Draw(t), 0))}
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

func TestWarmingReadsWhatTheCacheLacksAndDropsTheRest(t *testing.T) {
	c := crowdWithEvents(t, 30, 2, 4000) // one slice, whose pauses are one for each block and one for the records
	warm := func(condition string) (blocks int, bytes int64) {
		must(t, c.define(segmentName(0), condition, minute))
		for c.leader.Warm(func() { blocks++ }) {
		}
		return blocks, c.leader.Bytes()
	}
	const first = "DID e0 WITHIN 30d"
	ofType, bytes := warm(first)
	for _, step := range []struct {
		condition string
		types     float64 // how much of the tiles it must read
	}{
		{first + " AND DID e1 WITHIN 15d", 0.75}, {first + " AND DID e1", 0.25}, {first + " AND DID e1[n = 1]", 1}, {first + " AND DID e1", 0}, {first, 0},
	} {
		if blocks, _ := warm(step.condition); math.Abs(float64(blocks)/float64(ofType)-step.types) > 0.15 {
			t.Errorf("%s: %d blocks were read, want %.2f of the %d of one type", step.condition, blocks, step.types, ofType)
		}
	}
	if c.leader.Bytes() != bytes {
		t.Errorf("the same events took %d bytes, and now %d", bytes, c.leader.Bytes())
	}
	if _, bytes := warm("n = 1"); bytes != 0 {
		t.Errorf("%d bytes stay though no event is read", bytes)
	}
}

func TestSmallWritesLeaveWarmingToTheBackground(t *testing.T) {
	const contacts = 20_000
	c := crowdWithEvents(t, contacts, 1, 3)
	must(t, c.define(segmentName(0), "DID e0 WITHIN 30d", minute))
	var warming []int
	for write := range 200 {
		before := c.leader.Bytes()
		if c.track(0, 3, 0, contacts, day, c.now); c.leader.Bytes() > before+50<<10 {
			warming = append(warming, write)
		}
	}
	if len(warming) != 1 || warming[0] < 100 {
		t.Errorf("the writes %v have warmed a slice; want one, after a while without Warm", warming)
	}
}
