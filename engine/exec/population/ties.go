package population

import (
	"context"
	"slices"
	"sync"
)

// tailWords are the tails of contacts whose keys and first words are equal: the word behind those.
type tailWords struct {
	*order
	key   uint64
	rows  [][][]uint64 // the contacts, by shard and chunk
	first []uint64     // the words that are equal
}

// spread finds how many first words the tails share, and the bounds of the word behind them.
func (w *tailWords) spread() (lo, hi uint64, err error) {
	var mu sync.Mutex
	var least, most []uint64
	widen := func(lo, hi []uint64) {
		mu.Lock()
		defer mu.Unlock()
		if least == nil || slices.Compare(lo, least) < 0 {
			least = lo
		}
		if most == nil || slices.Compare(hi, most) > 0 {
			most = hi
		}
	}
	err = w.each(func(ctx context.Context, shard int) error {
		var lo, hi []uint64
		err := w.eachTail(ctx, shard, func(_ place, tail []uint64) error {
			switch {
			case lo == nil:
				lo, hi = slices.Clone(tail), slices.Clone(tail)
			case tail[0] < lo[0] || tail[0] == lo[0] && slices.Compare(tail, lo) < 0:
				lo = append(lo[:0], tail...)
			case tail[0] > hi[0] || tail[0] == hi[0] && slices.Compare(tail, hi) > 0:
				hi = append(hi[:0], tail...)
			}
			return nil
		})
		if err == nil && lo != nil {
			widen(lo, hi)
		}
		return err
	})
	if err == nil {
		err = w.joinTails(least, most, widen)
	}
	if err != nil {
		return 0, 0, err
	}
	n := 0
	for n < len(least)-1 && n < len(most)-1 && least[n] == most[n] {
		n++
	}
	w.first = least[:n]
	return least[n], most[n], nil
}

// eachTail calls f with the contacts of a shard and their whole tails.
func (w *tailWords) eachTail(ctx context.Context, shard int, f func(at place, tail []uint64) error) error {
	t := w.tailer(shard)
	defer t.close()
	for k, rows := range w.rows[shard] {
		if rows == nil {
			continue
		}
		err := t.each(ctx, k, rows, func(row int, tail []uint64) error { return f(place{shard, k, row}, tail) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *tailWords) before(word uint64) boundary {
	return boundary{key: w.key, tail: append(slices.Clone(w.first), word)}
}

func (w *tailWords) count(ctx context.Context, shard int, b *buckets) error {
	at := len(w.first)
	if len(b.spans) > 1 {
		return w.eachTail(ctx, shard, func(_ place, tail []uint64) error {
			b.add(tail[at])
			return nil
		})
	}
	n, lo, shift := b.of(0), b.los[0], b.shift[0]&63
	return w.eachTail(ctx, shard, func(_ place, tail []uint64) error {
		if i := (tail[at] - lo) >> shift; i < uint64(len(n)) {
			n[i]++
		}
		return nil
	})
}

func (w *tailWords) fetch(ctx context.Context, shard int, spans []span, f func(span int, b boundary) error) error {
	at := len(w.first)
	return w.eachTail(ctx, shard, func(p place, tail []uint64) error {
		i := spanOf(spans, tail[at])
		if i < 0 {
			return nil
		}
		return f(i, boundary{w.key, slices.Clone(tail), p})
	})
}

// equal returns the contacts with one word.
func (w *tailWords) equal(word uint64) (words, uint64, uint64, error) {
	t := &tailWords{order: w.order, key: w.key, rows: make([][][]uint64, len(w.rows))}
	at := len(w.first)
	err := w.each(func(ctx context.Context, shard int) error {
		t.rows[shard] = make([][]uint64, len(w.rows[shard]))
		return w.eachTail(ctx, shard, func(p place, tail []uint64) error {
			if tail[at] != word {
				return nil
			}
			rows := &t.rows[shard][p.chunk]
			if *rows == nil {
				*rows = make([]uint64, len(w.rows[shard][p.chunk]))
				if err := w.take(int64(8 * len(*rows))); err != nil {
					return err
				}
			}
			(*rows)[p.row>>6] |= 1 << (p.row & 63)
			return nil
		})
	})
	if err != nil {
		return nil, 0, 0, err
	}
	lo, hi, err := t.spread()
	return t, lo, hi, err
}
