package eventindex

import (
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// eventRuns is the runs of a batch: neighbours with one contact and one key, in the order of time, as the lines of an order are.
// The head of a run stands for all of it when bundles and their first events are looked for.
type eventRuns struct {
	starts []uint64 // a bit for each place in Batch.Events
	heads  []uint32 // the events at these places
}

// find finds the runs of a batch. It returns false if the first ones are too short for that to pay.
func (r *eventRuns) find(b *Batch) bool {
	const sample = 32
	if len(b.Events) < sample || bits.OnesCount64(runStarts(b, b.Events[:sample])) > sample/2 {
		return false
	}
	r.starts = sized(r.starts, kernel.Words(len(b.Events)))
	for w := range r.starts {
		r.starts[w] = runStarts(b, b.Events[w<<6:min(w<<6+64, len(b.Events))])
	}
	r.heads = kernel.AppendRowsFrom(r.heads[:0], r.starts, 0)
	for i, place := range r.heads {
		r.heads[i] = b.Events[place]
	}
	return true
}

// runStarts returns a bit for each of 1 to 64 events that begins a run.
func runStarts(b *Batch, events []uint32) (starts uint64) {
	next := events[len(events)-1]
	keys, contacts, times := b.Keys[:next+1], b.Contacts[:next+1], b.Times[:next+1]
	for i := len(events) - 2; i >= 0; i-- {
		event := events[i]
		differs := (keys[event] ^ keys[next]) | int64(contacts[event]^contacts[next])
		starts = 2*starts + (kernel.Bit(differs != 0) | kernel.Bit(times[event] > times[next]))
		next = event
	}
	return 2*starts + 1
}

// spread gives each event the number of its run's head.
func (r *eventRuns) spread(numbers, ofHeads []uint32) {
	run := -1
	for w, word := range r.starts {
		part := numbers[w<<6 : min(w<<6+64, len(numbers))]
		for i := range part {
			run += int(word & 1)
			word >>= 1
			part[i] = ofHeads[run]
		}
	}
}
