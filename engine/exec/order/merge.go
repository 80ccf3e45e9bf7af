package order

import (
	"bytes"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
)

// Merge hands the first limit rows of sorted runs to out, all of them if limit is negative. A run is records of one schema. Of rows
// with equal keys, those of an earlier run come first.
func Merge(runs [][]arrow.Record, terms []Term, limit int64, out *Output) error {
	if limit < 0 {
		limit = math.MaxInt64
	}
	m := newMerger(runs, terms, limit)
	from := out.sources(m.records)
	out.Batch.Expect(int(min(m.rows, limit)))
	places := make([]gather.Place, 0, min(m.rows, limit, gather.Stride))
	for left := min(m.rows, limit); left > 0; left -= int64(len(places)) {
		places = places[:min(left, gather.Stride)]
		for i := range places {
			places[i] = m.next()
		}
		if err := out.add(from, places); err != nil {
			return err
		}
	}
	return out.flush()
}

// merger is a tournament between the first rows of the runs.
type merger struct {
	terms   []Term
	records [][]gather.Array // of all runs, one run after the other
	lengths []uint32         // of each record
	rows    int64
	ahead   int // how many keys of a run are made at once
	heads   []head
	// losers[0] is the run whose head comes first. losers[i] is the run that lost match i, which is between the winners of the matches 2i
	// and 2i+1. Run r stands in the place of match len(heads)+r.
	losers []int
}

// head is the first row of a run that is not merged yet.
type head struct {
	high, low uint64 // the first 16 bytes of the key, which decide most matches
	key       Key
	at        gather.Place
	end       uint32 // the record after the run's last
	packer    packer
	keys      *keyBatch // of this row and the next ones
	used      int       // how many of them were loaded
}

func newMerger(runs [][]arrow.Record, terms []Term, limit int64) *merger {
	m := &merger{terms: terms, ahead: int(max(1, min(limit, batchKeys)))}
	for _, run := range runs {
		first := len(m.records)
		for _, rec := range run {
			if rec.NumRows() > 0 {
				m.records, m.lengths = append(m.records, gather.Arrays(rec)), append(m.lengths, uint32(rec.NumRows()))
				m.rows += rec.NumRows()
			}
		}
		if len(m.records) > first {
			m.heads = append(m.heads, head{at: gather.Place{Record: uint32(first)}, end: uint32(len(m.records)), keys: new(keyBatch)})
			m.load(&m.heads[len(m.heads)-1])
		}
	}
	if m.losers = make([]int, len(m.heads)); len(m.heads) > 0 {
		m.losers[0] = m.play(1)
	}
	return m
}

// play plays a match and all below it, and returns the winner.
func (m *merger) play(match int) int {
	if match >= len(m.heads) {
		return match - len(m.heads)
	}
	winner, loser := m.play(2*match), m.play(2*match+1)
	if m.before(loser, winner) {
		winner, loser = loser, winner
	}
	m.losers[match] = loser
	return winner
}

// load makes the key of a head. That of a run which has ended comes after all others: it has more nulls than a row can have.
func (m *merger) load(h *head) {
	if h.at.Record == h.end {
		h.key = bytes.Repeat([]byte{tagNull}, len(m.terms)+1)
	} else {
		if h.used == h.keys.n {
			m.packAhead(h)
		}
		h.key = h.keys.key(h.used)
		h.used++
	}
	h.high, h.low = h.key.word(0), h.key.word(8)
}

// packAhead makes the keys of a head and the rows behind it. It also has their other cells fetched: the runs are read in turns, at
// more places than the processor keeps track of.
func (m *merger) packAhead(h *head) {
	arrays, row := m.records[h.at.Record], int(h.at.Row)
	if row == 0 {
		h.packer = newPacker(arrays, m.terms)
	}
	rows := min(m.ahead, int(m.lengths[h.at.Record])-row)
	for i := range arrays {
		arrays[i].Fetch(row, row+rows)
	}
	h.keys.pack(h.packer, row, rows)
	h.used = 0
}

// before says whether the head of run a comes before that of run b.
func (m *merger) before(a, b int) bool {
	c := bytes.Compare(m.heads[a].key, m.heads[b].key)
	return c < 0 || c == 0 && a < b
}

// next returns the first row and moves past it. There must be one.
func (m *merger) next() gather.Place {
	winner := m.losers[0]
	h := &m.heads[winner]
	first := h.at
	if h.at.Row++; h.at.Row == m.lengths[h.at.Record] {
		h.at = gather.Place{Record: h.at.Record + 1}
	}
	m.load(h)
	for match := (len(m.heads) + winner) / 2; match > 0; match /= 2 {
		other := m.losers[match]
		x, y := &m.heads[other], &m.heads[winner]
		// Who wins cannot be predicted, so the exchange is made without a branch.
		_, borrow := bits.Sub64(x.low, y.low, 0)
		_, beats := bits.Sub64(x.high, y.high, borrow)
		if (x.high^y.high)|(x.low^y.low) == 0 && m.before(other, winner) {
			beats = 1
		}
		exchange := (other ^ winner) & -int(beats)
		m.losers[match], winner = other^exchange, winner^exchange
	}
	m.losers[0] = winner
	return first
}
