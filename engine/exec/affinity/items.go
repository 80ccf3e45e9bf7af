package affinity

import (
	"bytes"
	"context"
	"math"
	"sync"

	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/query/diag"
)

// tally is what the first pass finds of one value.
type tally struct {
	units    uint64 // that have it
	partners uint64 // the other values of these units, added up
}

// items are the values of all units. Once they are sorted, their numbers are in their order.
type items struct {
	values
	tallies []tally
	units   uint64 // all that have a value
	memory  allowance
}

const tallyBytes = 16

func (t *items) add(value []byte, of tally) error {
	n := t.number(value)
	if int(n) == len(t.tallies) {
		t.tallies = append(t.tallies, tally{})
	}
	sum := &t.tallies[n]
	sum.units, sum.partners = sum.units+of.units, sum.partners+of.partners
	if sum.units > math.MaxUint32 {
		return diag.New(diag.Limit, diag.Span{}, "AFFINITY counts at most %d units with one value", uint32(math.MaxUint32)).WithHint("shorten the window")
	}
	return t.memory.cover(t.size() + tallyBytes*int64(cap(t.tallies)))
}

// sort numbers the values anew, in their order.
func (t *items) sort(ctx context.Context) error {
	order := make([]uint32, t.len())
	for n := range order {
		order[n] = uint32(n)
	}
	if !stoppable.Sort(ctx.Done(), order, func(a, b uint32) int { return bytes.Compare(t.at(a), t.at(b)) }) {
		return ctx.Err()
	}
	sorted := values{bytes: make([]byte, 0, len(t.bytes)), ends: make([]int, 0, t.len()), slots: t.slots}
	clear(sorted.slots)
	tallies := make([]tally, t.len())
	for _, n := range order {
		tallies[sorted.number(t.at(n))] = t.tallies[n]
	}
	t.values, t.tallies = sorted, tallies
	return nil
}

// countItems is the first pass.
func (r *run) countItems() error {
	var mu sync.Mutex
	err := r.eachShard(func(u *reader) error {
		tallies, units, err := u.tally()
		mu.Lock()
		defer mu.Unlock()
		r.items.units += units
		for n := 0; n < len(tallies) && err == nil; n++ {
			err = r.items.add(u.items.at(uint32(n)), tallies[n])
		}
		return err
	})
	if err == nil {
		err = r.joinItems()
	}
	if err == nil {
		err = r.items.sort(r.ctx)
	}
	return err
}

// tally returns the tallies of a shard, by the reader's numbers, and how many units it has.
func (u *reader) tally() (tallies []tally, units uint64, err error) {
	err = u.each(func(items int) error {
		tallies = append(tallies, make([]tally, items-len(tallies))...)
		return nil
	}, func(unit []uint32) error {
		units++
		for _, item := range unit {
			tallies[item].units++
			tallies[item].partners += uint64(len(unit) - 1)
		}
		return nil
	})
	return tallies, units, err
}
