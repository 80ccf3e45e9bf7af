package population

import (
	"context"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/section"
)

// Exchange is an all-gather among the shares of a base: it hands this share's message to all others, and returns theirs of the
// same round, in any order. It is not called by the pool's workers, so it may wait.
type Exchange func(ctx context.Context, own []byte) (others [][]byte, err error)

// Relay returns an Exchange for each of some shares, joined in this process. That of a single share is nil.
func Relay(shares int) []Exchange {
	exchanges := make([]Exchange, shares)
	if shares == 1 {
		return exchanges
	}
	mail := make([]chan []byte, shares*shares) // by sender and receiver
	for i := range mail {
		mail[i] = make(chan []byte, 2) // a share is at most one round ahead, so sending never waits
	}
	for i := range exchanges {
		exchanges[i] = func(ctx context.Context, own []byte) (others [][]byte, _ error) {
			for k := 1; k < shares; k++ {
				mail[i*shares+(i+k)%shares] <- own
			}
			for k := 1; k < shares; k++ {
				select {
				case message := <-mail[(i+k)%shares*shares+i]:
					others = append(others, message)
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}
			return others, nil
		}
	}
	return exchanges
}

// topic says what a message is about. Shares must go through the same rounds, so a release that changes a message, the
// order of rounds or the usual limits gives topicBounds a new number.
type topic byte

const (
	topicBounds topic = iota + 1
	topicHistogram
	topicFetched
	topicTails
	topicContacts
	topicMoments
	topicSum
	topicCounts
	topicIDs
	topicTerms
	topicFailure // may come in the place of any other; see announce
)

// allGather has write encode what this share found, and then calls merge with the message of each other share. Where there is
// only one share it calls neither.
func (r *run) allGather(about topic, write func(*section.Encoder), merge func(*section.Decoder) error) error {
	if r.exchange == nil {
		return nil
	}
	e := &section.Encoder{B: []byte{byte(about)}}
	write(e)
	others, err := r.exchange(r.ctx, e.B)
	if err != nil {
		return err
	}
	for _, message := range others {
		d := section.NewDecoder(message)
		got := topic(d.Byte())
		if got == topicFailure {
			return readFailure(d)
		}
		if got != about {
			d.Fail("it has topic %d instead of %d", got, about)
		} else if err := merge(d); err != nil {
			return err
		}
		if err := d.End(); err != nil {
			return diag.New(diag.Internal, diag.Span{}, "what another node says of a population cannot be read: %v; are all nodes of one version?", err)
		}
	}
	return nil
}

// more says whether a message has another entry.
func more(d *section.Decoder) bool { return d.Err() == nil && d.Left() > 0 }

// joinBounds adds the other shares' members to the number and the bounds, and says whether any share has a value beyond 64 bits.
func (p *population) joinBounds(tooWide bool) (bool, error) {
	err := p.allGather(topicBounds, func(e *section.Encoder) {
		e.Bool(tooWide)
		e.Bool(p.numbers)
		e.Uint(p.n)
		e.Int(p.lo)
		e.Int(p.hi)
	}, func(d *section.Decoder) error {
		tooWide = d.Bool() || tooWide
		p.numbers = d.Bool() && p.numbers
		p.count(d.Uint(), d.Int(), d.Int())
		return nil
	})
	return tooWide, err
}

// joinHistogram adds the other shares' counters. Only those above zero are sent, each with its distance from the one before.
func (r *run) joinHistogram(counters []uint64) error {
	return r.allGather(topicHistogram, func(e *section.Encoder) {
		last := 0
		for i, n := range counters {
			if n > 0 {
				e.Uint(uint64(i - last))
				e.Uint(n)
				last = i
			}
		}
	}, func(d *section.Decoder) error {
		for i := 0; more(d); {
			i += d.Count(len(counters) - 1 - i)
			counters[i] += d.Uint()
		}
		return nil
	})
}

// joinFetched calls add with the contacts that the other shares have fetched from the same spans.
func (r *run) joinFetched(own [][]boundary, add func(span int, b boundary) error) error {
	return r.allGather(topicFetched, func(e *section.Encoder) {
		for span, list := range own {
			for _, b := range list {
				e.Uint(uint64(span))
				e.Fixed64(b.key)
				writeWords(e, b.tail)
			}
		}
	}, func(d *section.Decoder) (err error) {
		for more(d) && err == nil {
			err = add(d.Count(len(own)-1), boundary{d.Fixed64(), readWords(d), place{shard: elsewhere}})
		}
		return err
	})
}

// joinTails calls widen with the least and the greatest tail of each other share that has any.
func (r *run) joinTails(least, most []uint64, widen func(lo, hi []uint64)) error {
	return r.allGather(topicTails, func(e *section.Encoder) {
		writeWords(e, least)
		writeWords(e, most)
	}, func(d *section.Decoder) error {
		if lo, hi := readWords(d), readWords(d); len(lo) > 0 {
			widen(lo, hi)
		}
		return nil
	})
}

func writeWords(e *section.Encoder, words []uint64) {
	e.Uint(uint64(len(words)))
	for _, w := range words {
		e.Fixed64(w)
	}
}

func readWords(d *section.Decoder) []uint64 {
	words := make([]uint64, d.Count(d.Left()/8))
	for i := range words {
		words[i] = d.Fixed64()
	}
	return words
}

// contactsAt returns the values and ids of the contacts that were looked for. Each is evaluated by the share that has it.
func (p *population) contactsAt(found []boundary) ([]Cut, error) {
	cuts := make([]Cut, len(found))
	var own []int
	for i, b := range found {
		if b.at.shard == elsewhere {
			continue
		}
		v, err := p.at(b.at)
		if err != nil {
			return nil, err
		}
		v.S = strings.Clone(v.S)
		cuts[i], own = Cut{v, string(p.views[b.at.shard].IDColumn(b.at.chunk).Append(nil, b.at.row))}, append(own, i)
	}
	return cuts, p.allGather(topicContacts, func(e *section.Encoder) {
		for _, i := range own {
			e.Uint(uint64(i))
			writeValue(e, cuts[i].Value)
			e.Bytes([]byte(cuts[i].ID))
		}
	}, func(d *section.Decoder) error {
		for more(d) {
			i := d.Count(len(cuts) - 1)
			cuts[i] = Cut{readValue(d), string(d.Bytes(d.Left()))}
		}
		return nil
	})
}

// joinMoments adds the other shares' moments, each to those with the same key.
func (r *run) joinMoments(all map[exact.Int128]*moments) error {
	return r.allGather(topicMoments, func(e *section.Encoder) {
		for key, m := range all {
			writeInt128(e, key)
			writeBig(e, &m.sum)
			writeBig(e, &m.squares)
		}
	}, func(d *section.Decoder) (err error) {
		for more(d) && err == nil {
			key, m := readInt128(d), &moments{}
			readBig(d, &m.sum)
			readBig(d, &m.squares)
			if all[key] != nil {
				all[key].add(m)
			} else {
				all[key], err = m, r.take(momentsBytes)
			}
		}
		return err
	})
}

// exactSum is *exact.Sum, *exact.QuotientSum or *exact.FloatSum.
type exactSum[S any] interface {
	Append([]byte) []byte
	Merge(S)
}

// joinSum adds the other shares' sums.
func joinSum[S exactSum[S]](r *run, sum S, read func([]byte) (S, error)) error {
	return r.allGather(topicSum, func(e *section.Encoder) { e.B = sum.Append(e.B) }, func(d *section.Decoder) error {
		theirs, err := read(d.Raw(d.Left()))
		if err == nil {
			sum.Merge(theirs)
		}
		return err
	})
}

// joinCounts adds the other shares' values with their numbers of rows.
func (r *run) joinCounts(t *countTable) error {
	return r.allGather(topicCounts, func(e *section.Encoder) {
		for i := range t.stripes {
			s := &t.stripes[i]
			for k, word := range s.word {
				if t.texts {
					e.Bytes(s.at(uint32(k)))
				} else {
					e.Uint(word)
				}
				e.Uint(uint64(s.n[k]))
			}
		}
	}, func(d *section.Decoder) (err error) {
		f := &filler{countTable: t}
		for err = r.ctx.Err(); more(d) && err == nil; {
			if t.texts {
				err = f.add(0, d.Bytes(d.Left()), d.Uint32())
			} else {
				err = f.add(d.Uint(), nil, d.Uint32())
			}
		}
		if err != nil {
			return err
		}
		return f.flush()
	})
}

// joinIDs appends the ids that the other shares have found.
func (r *run) joinIDs(ids []Count, maxValues int) ([]Count, error) {
	err := r.allGather(topicIDs, func(e *section.Encoder) {
		for _, id := range ids {
			e.Bytes([]byte(id.Value.S))
		}
	}, func(d *section.Decoder) error {
		for more(d) {
			if len(ids) == maxValues {
				return ErrTooManyValues
			}
			ids = append(ids, Count{scalar.Text(string(d.Bytes(d.Left()))).Value, 1})
		}
		return nil
	})
	return ids, err
}
