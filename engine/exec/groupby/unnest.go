package groupby

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// unnested is the values that the SET of a plan.Unnest has in the rows of one source, as the numbers of the table.
type unnested struct {
	numbers  []int32 // of row after row
	next, to []int32 // by row: its numbers that are not yet used
	ofAll    int32   // one more than the number that all rows at hand have; 0: each has its own

	known []int32 // of a stored SET: one more than the number of each code, 0 until it is needed
	dict  *column.Dict
}

// addUnnested adds each row to the group of each of its values: all rows with their first value, then those that have a second, and so on.
func (g *grouper) addUnnested(s *eval.Source, mask []uint64, set int) error {
	defer g.w.Release(g.w.Mark())
	left := g.w.Words(s.Len())
	copy(left, rowsOr(g.w, s, mask))
	u := g.unnested
	if c, codes := g.postedSet(s); c != nil {
		return g.addByValue(s, left, set, c, codes)
	}
	if err := u.read(g, s, left); err != nil {
		return err
	}
	for {
		some := false
		for row := range scan.RowsOf(left) {
			if u.next[row] < u.to[row] {
				some = true
			} else {
				left[row>>6] &^= 1 << (row & 63)
			}
		}
		if !some {
			return nil
		}
		if err := g.addNumbered(s, left, set); err != nil {
			return err
		}
		if err := g.w.Check(); err != nil {
			return err
		}
	}
}

// maxPosted is the most values of a chunk for which a pass for each is faster than reading each row's.
const maxPosted = 512

// postedSet returns the chunk of a stored SET of contacts that knows the rows of each of its values, and their codes; else nil.
func (g *grouper) postedSet(s *eval.Source) (*column.Chunk, []uint32) {
	stored := g.terms[g.prog.unnest].Stored
	if stored == nil || s.IsBlock() {
		return nil, nil
	}
	c := g.prog.View().Column(stored.Attr, s.Chunk())
	if c == nil || !c.Indexed() {
		return nil, nil
	}
	if codes := c.SetValues(); len(codes) > 0 && len(codes) <= maxPosted {
		return c, codes
	}
	return nil, nil
}

// addByValue adds the rows of one value after the other.
func (g *grouper) addByValue(s *eval.Source, mask []uint64, set int, c *column.Chunk, codes []uint32) (err error) {
	if len(g.terms) == 1 && !slices.ContainsFunc(g.feeds, func(f feed) bool { return f.fn != plan.TotalRows }) {
		return g.countByValue(s, mask, c, codes)
	}
	u, rows := g.unnested, g.w.Words(s.Len())
	defer func() { u.ofAll = 0 }()
	for _, code := range codes {
		if holders(rows, mask, c, code); !kernel.Any(rows) {
			continue
		}
		if u.ofAll, err = g.terms[g.prog.unnest].ofText(g, c.Dict().Text(code)); err == nil {
			u.ofAll++
			err = g.addNumbered(s, rows, set)
		}
		if err = cmp.Or(err, g.w.Check()); err != nil {
			return err
		}
	}
	return nil
}

// countByValue counts the rows of each value. Where all rows are wanted, the chunk knows the numbers.
func (g *grouper) countByValue(s *eval.Source, mask []uint64, c *column.Chunk, codes []uint32) error {
	all := c.Len() == s.Len() && kernel.Count(mask) == s.Len()
	wanted := g.w.RowBits()
	clear(wanted[copy(wanted[:], mask):])
	for _, code := range codes {
		n := c.SetCount(code)
		if !all {
			n = countHolders(wanted, c, code)
		}
		if n == 0 {
			continue
		}
		if err := g.countInto(c.Dict().Text(code), n); err != nil {
			return err
		}
	}
	return g.w.Check()
}

// holders sets out to the rows of a mask whose set holds a code.
func holders(out, mask []uint64, c *column.Chunk, code uint32) {
	words, list := c.SetRows(code)
	clear(out[copy(out, words):])
	for _, row := range list {
		if int(row>>6) < len(out) {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	kernel.And(out, mask)
}

// countHolders returns how many rows of a mask have a set that holds a code.
func countHolders(mask *rowBits, c *column.Chunk, code uint32) int {
	words, list := c.SetRows(code)
	if words != nil {
		return kernel.AndCount(words, mask[:])
	}
	n := 0
	var held [16]uint64
	for some := range slices.Chunk(list, 64*len(held)) {
		kernel.GatherBits(held[:], mask, some)
		n += kernel.Count(held[:kernel.Words(len(some))])
	}
	return n
}

// countInto adds rows to the counts of the group of a text.
func (g *grouper) countInto(text string, rows int) error {
	slot, err := g.terms[0].ofText(g, text) // the number of the only term's value
	for i := 0; i < len(g.feeds) && err == nil; i++ {
		g.table.Rows(i, slot, uint64(rows))
	}
	return err
}

// take sets numbers[row] to that of the row's next value.
func (u *unnested) take(numbers []int32, rows []uint32) {
	for _, row := range rows {
		if u.ofAll > 0 {
			numbers[row] = u.ofAll - 1
			continue
		}
		numbers[row] = u.numbers[u.next[row]]
		u.next[row]++
	}
}

// read numbers the values of some rows.
func (u *unnested) read(g *grouper, s *eval.Source, rows []uint64) error {
	t := &g.terms[g.prog.unnest]
	lines, err := g.w.AppendTimelines(nil, &t.Expr, s, rows)
	if err != nil {
		return err
	}
	defer g.w.Free(lines)
	scan.Sized(&u.next, s.Len())
	scan.Sized(&u.to, s.Len())
	u.numbers = u.numbers[:0]
	r := g.w.Row(lines)
	for row := range scan.RowsOf(rows) {
		r.MoveTo(s, row)
		u.next[row] = int32(len(u.numbers))
		if t.Stored != nil && r.Column(t.Stored) != nil {
			err = u.appendStored(g, t, r.Column(t.Stored), r.Index())
		} else {
			err = u.appendComputed(g, t, &r)
		}
		if err != nil {
			return err
		}
		u.to[row] = int32(len(u.numbers))
	}
	return nil
}

// grow makes room for n more elements, within the statement's memory.
func grow(g *grouper, s *[]int32, n int) error {
	before := cap(*s)
	if len(*s)+n <= before {
		return nil
	}
	*s = slices.Grow(*s, n)
	return g.hold(4 * (cap(*s) - before))
}

func (u *unnested) appendStored(g *grouper, t *term, c *column.Chunk, i int) error {
	if i >= c.Len() || c.Null(i) {
		return nil
	}
	if u.dict != c.Dict() {
		u.dict, u.known = c.Dict(), u.known[:0]
	}
	n := c.SetLen(i)
	if err := grow(g, &u.numbers, n); err != nil {
		return err
	}
	for j := range n {
		code := int(c.SetCode(i, j))
		if code >= len(u.known) || u.known[code] == 0 {
			if err := u.learn(g, t, code); err != nil {
				return err
			}
		}
		u.numbers = append(u.numbers, u.known[code]-1)
	}
	return nil
}

// learn finds the number of a code of the dictionary.
func (u *unnested) learn(g *grouper, t *term, code int) error {
	if have := len(u.known); code >= have {
		if err := grow(g, &u.known, code+1-have); err != nil {
			return err
		}
		u.known = u.known[:code+1]
		clear(u.known[have:])
	}
	n, err := t.ofText(g, u.dict.Text(uint32(code)))
	u.known[code] = n + 1
	return err
}

func (u *unnested) appendComputed(g *grouper, t *term, r *eval.Row) error {
	v, err := t.Scalar.Value(r)
	if err != nil {
		return err
	}
	if err := grow(g, &u.numbers, len(v.Set)); err != nil {
		return err
	}
	for _, text := range v.Set {
		n, err := t.ofText(g, text)
		if err != nil {
			return err
		}
		u.numbers = append(u.numbers, n)
	}
	return g.w.Check()
}

func (t *term) ofText(g *grouper, text string) (int32, error) {
	g.key = aggregate.AppendText(g.key[:0], []byte(text))
	return g.table.Number(t.index, g.key)
}
