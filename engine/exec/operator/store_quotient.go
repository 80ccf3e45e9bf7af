package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/kernel"
)

// How a rowStore keeps quotients, and how they are sorted.

// fractionsOf returns a column of exact numbers. Its null rows must not be read.
func fractionsOf(e *execution, v values) exact.Fractions {
	if v.vector != nil {
		return e.scratch.Fractions(v.vector)
	}
	quotients := e.scratch.NewQuotients(len(v.boxed))
	for row := range v.boxed {
		quotients.Set(row, v.boxed[row].Num)
	}
	return e.scratch.Fractions(quotients.Vector(&e.scratch))
}

// addQuotients appends some rows, for whose words there is room.
func (s *rowStore) addQuotients(c *storedColumn, v values, rows int) error {
	c.isBoxed = true
	if !s.travels {
		if err := makeRoom(s.held, &c.dens, rows); err != nil {
			return err
		}
	}
	quotients := fractionsOf(s.e, v)
	unit := int64(math.Pow10(int(quotients.Scale)))
	maxDen := math.MaxInt64 / unit
	for row := range rows {
		word, den := quotients.Nums[row], quotients.Dens[row]
		switch {
		case v.isNull(row):
			word, den = 0, 1
		case den == 0 || den > maxDen || s.travels:
			word, den = int64(len(c.encoded)), 0
			s.e.key = aggregate.AppendQuotient(s.e.key[:0], &quotients, uint32(row))
			if err := makeRoom(s.held, &c.encoded, len(s.e.key)); err != nil {
				return err
			}
			c.encoded = append(c.encoded, s.e.key...)
		default:
			den *= unit
		}
		c.words = append(c.words, word)
		if !s.travels {
			c.dens = append(c.dens, den)
		}
	}
	return nil
}

// quotient returns a row that is not null.
func (c *storedColumn) quotient(row uint32) exact.Number {
	if len(c.dens) > 0 && c.dens[row] != 0 {
		return exact.Ratio64(c.words[row], c.dens[row], 0)
	}
	v, _, _ := aggregate.ReadValue(c.encoded[c.words[row]:], c.typ) // it reads what a store has written
	return v.Num
}

func (c *storedColumn) compareQuotients(a, b uint32) int {
	if c.dens[a] == c.dens[b] && c.dens[a] != 0 {
		return cmp.Compare(c.words[a], c.words[b])
	}
	return exact.CmpAllDigits(c.quotient(a), c.quotient(b))
}

// addTo adds the quotients of some rows to the only one of sums.
func (c *storedColumn) addTo(e *execution, sums []exact.QuotientSum, rows []uint32) {
	if len(rows) == 1 && !c.isNull(rows[0]) {
		sums[0].Add(c.quotient(rows[0]))
		return
	}
	for some := range slices.Chunk(rows, maxBatchRows) {
		mark := e.mark()
		taken := c.takeQuotients(e, some)
		terms := fractionsOf(e, taken)
		exact.AddFractions[int32](sums, nil, &terms, e.knownRows(taken, len(some)))
		e.release(mark)
	}
}

// takeQuotients is takeStored of quotients.
func (c *storedColumn) takeQuotients(e *execution, rows []uint32) values {
	valid := e.validRows(c, rows)
	taken := exact.Fractions{Nums: vector.Buffer[int64](&e.scratch, len(rows)), Dens: vector.Buffer[int64](&e.scratch, len(rows))}
	kernel.Take(taken.Nums, c.words, rows) // noRow reads the last
	if len(c.dens) > 0 {
		kernel.Take(taken.Dens, c.dens, rows)
	} else {
		clear(taken.Dens)
	}
	setNulls(taken.Dens, valid, 1)
	var recent [256]int32 // one more than the latest place of an encoded row with each low byte. A join or a window repeats rows
	for i := 0; i < len(rows) && len(c.encoded) > 0; i++ {
		if taken.Dens[i] != 0 {
			continue
		}
		latest := &recent[uint8(rows[i])]
		if k := *latest - 1; k >= 0 && rows[k] == rows[i] {
			taken.Nums[i], taken.Dens[i] = taken.Nums[k], taken.Dens[k]
			continue
		}
		_, _ = aggregate.ReadQuotient(&taken, i, c.encoded[taken.Nums[i]:], c.typ) // it reads what a store has written
		*latest = int32(i) + 1
	}
	return values{vector: e.scratch.OfFractions(taken, valid)}
}

// rankQuotients ranks entries by the nearest FLOATs of their quotients. The second pass ranks those that tie by their exact values.
func (o *ordering) rankQuotients(c *storedColumn, pass sortPass, entries []sortEntry) error {
	const sign = 1 << 63
	valueOf := func(row uint32) (_ exact.Number, bytes int64) { return pass.digits.of(c.quotient(row)), 0 }
	hasOwnFloat := func(row uint32) bool { return exact.HasOwnFloat(c.words[row], c.dens[row]) }
	if pass.isSecond {
		// Equal neighbours form one run, so that many equal values are not sorted.
		run, before := uint64(0), uint32(0)
		for i, entry := range entries {
			if i > 0 && (!hasOwnFloat(before) || !hasOwnFloat(entry.row)) && c.compareQuotients(before, entry.row) != 0 {
				run++
			}
			entries[i].rank, before = run, entry.row
		}
		if run == 0 {
			return nil
		}
		return rankRuns(o.e, entries, valueOf, exact.CmpAllDigits)
	}
	for i, entry := range entries {
		nearest := float64(c.words[entry.row]) / float64(c.dens[entry.row])
		if !hasOwnFloat(entry.row) {
			x, _ := valueOf(entry.row)
			nearest = x.Float64()
		}
		entries[i].rank = uint64(exact.RankFloat(nearest)) ^ sign
	}
	return nil
}

// sortedDigits says which digits of an approximate quotient count in a sort.
type sortedDigits uint8

const (
	digitsOfOrder sortedDigits = iota
	allDigits
)

func (d sortedDigits) of(x exact.Number) exact.Number {
	if d == digitsOfOrder {
		return x.Compared()
	}
	return x
}
