package affinity

import (
	"context"
	"slices"
	"sync"
)

// pairs counts the partners of a range of items. A row has a counter for every item, or lists its partners one by one where they
// are fewer than that.
type pairs struct {
	from  uint32 // the first item of the range
	items int    // all that there are
	rows  []pairRow
	cells int
	alone bool // one goroutine has the table, and takes no locks
}

// pairRow has the partners of one item.
type pairRow struct {
	mu sync.Mutex
	// cells are counters if there is one for each item; that of the row's own item means nothing. Otherwise they are a list that
	// has room for all partners.
	cells []uint32
}

const (
	cellBytes    = 4
	pairRowBytes = 32
	// fewCells is the size up to which each shard fills a table of its own. Workers would wait for each other at so few rows.
	fewCells = 1 << 18
	// checkEvery is the number of pairs between two looks at the context.
	checkEvery = 1 << 20
)

// newPairs returns an empty table for as many items from one on as the memory has room for.
func newPairs(all *items, from int, memory *allowance) (*pairs, error) {
	to, bytes := from, int64(0)
	for ; to < all.len(); to++ {
		more := pairRowBytes + cellBytes*int64(all.width(to))
		if to > from && bytes+more > memory.most {
			break
		}
		bytes += more
	}
	if err := memory.cover(bytes); err != nil {
		return nil, err
	}
	return all.emptyPairs(from, to), nil
}

// width returns the cells of an item's row.
func (t *items) width(item int) int { return int(min(uint64(t.len()), t.itemCounts[item].partners)) }

func (t *items) emptyPairs(from, to int) *pairs {
	p := &pairs{from: uint32(from), items: t.len(), rows: make([]pairRow, to-from)}
	for item := from; item < to; item++ {
		p.cells += t.width(item)
	}
	cells := make([]uint32, p.cells)
	for i := range p.rows {
		width := t.width(from + i)
		if p.rows[i].cells = cells[:0:width]; width == p.items {
			p.rows[i].cells = cells[:width]
		}
		cells = cells[width:]
	}
	return p
}

// addUnit counts the pairs of a unit whose first item is in the range. It returns about how many these are, and false if a list
// has no room for them.
func (p *pairs) addUnit(unit []uint32) (work int, ok bool) {
	for k, item := range unit {
		if i := item - p.from; i < uint32(len(p.rows)) {
			if work += len(unit); !p.addPartners(&p.rows[i], unit, k) {
				return work, false
			}
		}
	}
	return work, true
}

// addPartners adds the items of a unit to the row of the one at a place in it.
func (p *pairs) addPartners(row *pairRow, unit []uint32, own int) bool {
	if !p.alone {
		row.mu.Lock()
		defer row.mu.Unlock()
	}
	switch cells := row.cells; {
	case len(cells) == p.items:
		for _, partner := range unit {
			cells[partner]++
		}
	case len(cells)+len(unit)-1 > cap(cells):
		return false
	default:
		row.cells = append(append(cells, unit[:own]...), unit[own+1:]...)
	}
	return true
}

// add counts a partner of the item of a row n times, without a lock; false if a list has no room for that.
func (p *pairs) add(row int, partner, n uint32) bool {
	cells := &p.rows[row].cells
	if len(*cells) == p.items {
		(*cells)[partner] += n
		return true
	}
	if len(*cells)+int(n) > cap(*cells) {
		return false
	}
	for range n {
		*cells = append(*cells, partner)
	}
	return true
}

// each calls f with the partners of the item of a row, in their order, and with the number of units that have both.
func (p *pairs) each(row int, f func(partner, together uint32)) {
	cells := p.rows[row].cells
	if len(cells) == p.items {
		cells[p.from+uint32(row)] = 0
		for partner, n := range cells {
			if n > 0 {
				f(uint32(partner), n)
			}
		}
		return
	}
	slices.Sort(cells)
	for begin, i := 0, 1; i <= len(cells); i++ {
		if i == len(cells) || cells[i] != cells[begin] {
			f(cells[begin], uint32(i-begin))
			begin = i
		}
	}
}

// join adds a table of the same range; false if a list has no room for it.
func (p *pairs) join(other *pairs) bool {
	ok := true
	for row := range p.rows {
		other.each(row, func(partner, n uint32) { ok = p.add(row, partner, n) && ok })
	}
	return ok
}

// countPairs is a pass that fills a table.
func (r *run) countPairs(table *pairs) error {
	if table.cells == 0 {
		return nil
	}
	var mu sync.Mutex
	err := r.eachShard(func(ctx context.Context, u unitSource) error {
		if table.cells+len(table.rows)*pairRowBytes/cellBytes > int(min(fewCells, r.Budget/64)) {
			return addPairs(ctx, u, &r.items, table)
		}
		own := r.items.emptyPairs(int(table.from), int(table.from)+len(table.rows))
		own.alone = true
		if err := addPairs(ctx, u, &r.items, own); err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if !table.join(own) {
			return errChanged()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.joinPairs(table)
}

// addPairs adds the units of a shard to a table.
func addPairs(ctx context.Context, u unitSource, all *items, table *pairs) error {
	var numbers []uint32 // those of all, by the reader's
	unchecked := 0
	return u.each(func(items int) error {
		for len(numbers) < items {
			n, ok := all.find(u.value(uint32(len(numbers))))
			if !ok {
				return errChanged()
			}
			numbers = append(numbers, n)
		}
		return nil
	}, func(unit []uint32) error {
		if len(unit) < 2 {
			return nil
		}
		for k, item := range unit {
			unit[k] = numbers[item]
		}
		work, ok := table.addUnit(unit)
		if !ok {
			return errChanged()
		}
		if unchecked += work; unchecked < checkEvery {
			return nil
		}
		unchecked = 0
		return ctx.Err()
	})
}
