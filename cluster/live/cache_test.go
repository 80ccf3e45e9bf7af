package live_test

import (
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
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
	c.track(0, contacts, 0, contacts, day, c.now)
	c.restAfter(minute)
}
