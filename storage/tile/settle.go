package tile

import "github.com/musterdb/muster/storage/change"

// settler finds the blocks that Settle merges or packs. For that it looks only at what replicas agree on: times and numbers of events.
type settler struct {
	change.Settling
	sealed int64 // spans of 2^16 s before this one expect no more events
}

func newSettler(stamp int64, how change.Settling) settler {
	return settler{how, stamp/sealAfter - 1}
}

// Settle merges old blocks into large ones, sorts them by time and packs their properties, for about budget events. It reports whether
// work is left at this stamp (ms).
func (tx *Tx) Settle(stamp int64, how change.Settling, budget int) (left bool) {
	s := newSettler(stamp, how)
	// Replicas of different versions have different blocks to sort, so sorting must not decide how far merging gets.
	sortBudget := budget
	for i := range tx.types {
		t := &tx.types[i]
		for c, tile := range t.tiles {
			isChanged := tx.tiles[tileKey{t.info.id, c}] != nil
			if t.info.object || !isChanged && !s.hasWork(tile) {
				continue
			}
			budget = tx.settleTile(tx.draft(t, c), s, budget)
			if budget <= 0 {
				return true
			}
			sortBudget = tx.sortTile(tx.draft(t, c), s, sortBudget)
		}
	}
	return sortBudget <= 0
}

// NeedsSettle reports whether Settle would change a block.
func (v *View) NeedsSettle(stamp int64, how change.Settling) bool {
	s := newSettler(stamp, how)
	for i := range v.types {
		for _, tile := range v.types[i].tiles {
			if s.hasWork(tile) {
				return true
			}
		}
	}
	return false
}

func (s settler) hasWork(t *Tile) bool {
	if t == nil || t.object {
		return false
	}
	if last := t.settledBy.Load(); last != nil && *last == s {
		return false
	}
	for i, b := range t.blocks {
		if end, _ := s.family(t.blocks, i); end > i+1 || s.packs(b.h) || s.sorts(b.h) {
			return true
		}
	}
	t.settledBy.Store(new(s))
	return false
}

func (tx *Tx) settleTile(d *draft, s settler, budget int) int {
	for i := 0; i < len(d.blocks) && budget > 0; i++ {
		if end, k := s.family(d.blocks, i); end > i+1 {
			budget -= tx.merge(d, i, end, k)
			d.blocks[i].h.flags |= flagMerged
		}
		if h := d.blocks[i].h; s.packs(h) {
			budget -= int(h.n)
			tx.pack(d, i)
		}
	}
	return budget
}

// sortTile sorts the blocks that are too small to be packed, and those that an older program has packed.
func (tx *Tx) sortTile(d *draft, s settler, budget int) int {
	for i := 0; i < len(d.blocks) && budget > 0; i++ {
		h := d.blocks[i].h
		if !s.sorts(h) {
			continue
		}
		budget -= int(h.n)
		if h.has(flagPacked) {
			tx.pack(d, i)
		} else {
			tx.sort(d, i)
		}
	}
	return budget
}

// sortFrom is the size from which a block's order is worth an entry of the log.
const sortFrom = 128

func (s settler) sorts(h *header) bool {
	return h.has(flagUnsorted) && h.n >= sortFrom && int64(spanOf(h.max)) < s.sealed
}

func (s settler) packs(h *header) bool {
	return !h.has(flagPacked) && h.n >= uint32(s.PackFrom) && int64(spanOf(h.max)) < s.sealed
}

// family returns the end of the blocks from i on that are to become one of 2^k seconds.
//
// A merged block is no wider than it is old, so a window that ends now reads few events outside of it. Age counts from the
// tile's newest event at the latest, because statements on a history are asked as of its end.
func (s settler) family(blocks []Block, i int) (end int, k uint8) {
	first := blocks[i].h
	now := min(s.sealed, int64(spanOf(blocks[len(blocks)-1].h.max)))
	end, k = i+1, first.k
	next, events, inSeconds := i, 0, 0
	for wider := first.k + 1; wider <= min(s.MaxSpanLog2, maxK); wider++ {
		width := uint32(1) << (wider - minK)
		start := first.span &^ (width - 1)
		if i > 0 && blocks[i-1].h.span >= start || int64(start+2*width) > now {
			break
		}
		for ; next < len(blocks) && blocks[next].h.span < start+width; next++ {
			h := blocks[next].h
			events += int(h.n)
			if h.k == minK && h.resw == 0 {
				inSeconds += int(h.n)
			}
		}
		if events >= int(s.MergeBelow) {
			break
		}
		// Blocks that count in seconds would gain two bytes of residual for each event.
		if next > end && 2*inSeconds <= events {
			end, k = next, wider
		}
	}
	return end, k
}
