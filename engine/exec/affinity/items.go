package affinity

import (
	"bytes"
	"context"
	"math"
	"sync"

	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/query/diag"
)

// itemCount is what the first pass finds of one value.
type itemCount struct {
	units    uint64 // that have it
	partners uint64 // the other values of these units, added up
}

// items are the values of all units. Once they are sorted, their numbers are in their order.
type items struct {
	values
	itemCounts []itemCount
	units      uint64 // all that have a value
	memory     allowance
}

const itemCountBytes = 16

func (t *items) add(value []byte, of itemCount) error {
	n := t.number(value)
	if int(n) == len(t.itemCounts) {
		t.itemCounts = append(t.itemCounts, itemCount{})
	}
	sum := &t.itemCounts[n]
	sum.units, sum.partners = sum.units+of.units, sum.partners+of.partners
	if sum.units > math.MaxUint32 {
		return diag.New(diag.Limit, diag.Span{}, "AFFINITY counts at most %d units with one value", uint32(math.MaxUint32)).WithHint("shorten the window")
	}
	return t.memory.cover(t.size() + itemCountBytes*int64(cap(t.itemCounts)))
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
	itemCounts := make([]itemCount, t.len())
	for _, n := range order {
		itemCounts[sorted.number(t.at(n))] = t.itemCounts[n]
	}
	t.values, t.itemCounts = sorted, itemCounts
	return nil
}

// countItems is the first pass.
func (r *run) countItems() error {
	var mu sync.Mutex
	err := r.Pool.Each(r.ctx, len(r.Views), func(ctx context.Context, shard int) error {
		u, err := r.newReader(ctx, shard)
		if err != nil {
			return err
		}
		defer u.close()
		itemCounts, units, err := u.countItems(&r.recordings[shard])
		mu.Lock()
		defer mu.Unlock()
		r.items.units += units
		for n := 0; n < len(itemCounts) && err == nil; n++ {
			err = r.items.add(u.items.at(uint32(n)), itemCounts[n])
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

// countItems returns the itemCounts of a shard, by the reader's numbers, and how many units it has. It records these.
func (u *reader) countItems(recorded *recording) (itemCounts []itemCount, units uint64, err error) {
	err = u.each(func(items int) error {
		itemCounts = append(itemCounts, make([]itemCount, items-len(itemCounts))...)
		return nil
	}, func(unit []uint32) error {
		units++
		recorded.add(unit)
		for _, item := range unit {
			itemCounts[item].units++
			itemCounts[item].partners += uint64(len(unit) - 1)
		}
		return nil
	})
	recorded.end(u.items.values)
	return itemCounts, units, err
}
