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

// unnested holds the elements of an unnested SET for the rows of one source, as ordinals of the table.
type unnested struct {
	ordinals []int32 // the elements of all rows, concatenated
	next, to []int32 // by row: the range of its unused elements
	constant int32   // the ordinal plus 1 that all current rows share, or 0

	known []int32 // for a stored SET, by code: the ordinal plus 1, or 0 until it is needed
	dict  *column.Dict
}

// addUnnested adds each row to the group of each of its values: all rows with their first value, then those that have a second, and so on.
func (g *grouper) addUnnested(s *eval.Source, mask []uint64, set int) error {
	defer g.w.Release(g.w.Mark())
	remaining := g.w.Words(s.Len())
	copy(remaining, rowsOrAll(g.w, s, mask))
	u := g.unnested
	if c, codes := g.indexedSet(s); c != nil {
		return g.addByValue(s, remaining, set, c, codes)
	}
	if err := u.read(g, s, remaining); err != nil {
		return err
	}
	for {
		hasMore := false
		for row := range scan.RowsOf(remaining) {
			if u.next[row] < u.to[row] {
				hasMore = true
			} else {
				remaining[row>>6] &^= 1 << (row & 63)
			}
		}
		if !hasMore {
			return nil
		}
		if err := g.addToGroups(s, remaining, set); err != nil {
			return err
		}
		if err := g.w.Check(); err != nil {
			return err
		}
	}
}

// maxPostingLists is the number of distinct elements up to which a pass for each is faster than reading each row's set.
const maxPostingLists = 512

// indexedSet returns the chunk and the codes of the unnested SET if its posting lists should be used, and otherwise nil.
func (g *grouper) indexedSet(s *eval.Source) (*column.Chunk, []uint32) {
	stored := g.terms[g.prog.unnest].Stored
	if stored == nil || s.IsBlock() {
		return nil, nil
	}
	c := g.prog.View().Column(stored.Attr, s.Chunk())
	if c == nil || !c.Indexed() {
		return nil, nil
	}
	if codes := c.SetValues(); len(codes) > 0 && len(codes) <= maxPostingLists {
		return c, codes
	}
	return nil, nil
}

// addByValue groups the rows of one posting list at a time.
func (g *grouper) addByValue(s *eval.Source, mask []uint64, set int, c *column.Chunk, codes []uint32) (err error) {
	if len(g.terms) == 1 && !slices.ContainsFunc(g.aggInputs, func(f aggregateInput) bool { return f.fn != plan.TotalRows }) {
		return g.countByValue(s, mask, c, codes)
	}
	u := g.unnested
	rows := g.w.Words(s.Len())
	defer func() { u.constant = 0 }()
	for _, code := range codes {
		rowsContaining(rows, mask, c, code)
		if !kernel.Any(rows) {
			continue
		}
		u.constant, err = g.terms[g.prog.unnest].internText(g, c.Dict().Text(code))
		if err == nil {
			u.constant++
			err = g.addToGroups(s, rows, set)
		}
		err = cmp.Or(err, g.w.Check())
		if err != nil {
			return err
		}
	}
	return nil
}

// countByValue counts the rows of each element. If all rows are selected, these are the lengths of the posting lists.
func (g *grouper) countByValue(s *eval.Source, mask []uint64, c *column.Chunk, codes []uint32) error {
	all := c.Len() == s.Len() && kernel.Count(mask) == s.Len()
	wanted := g.w.RowBits()
	clear(wanted[copy(wanted[:], mask):])
	for _, code := range codes {
		n := c.SetCount(code)
		if !all {
			n = countContaining(wanted, c, code)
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

// rowsContaining sets out to the rows of a mask whose set holds a code.
func rowsContaining(out, mask []uint64, c *column.Chunk, code uint32) {
	words, list := c.SetRows(code)
	clear(out[copy(out, words):])
	for _, row := range list {
		if int(row>>6) < len(out) {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	kernel.And(out, mask)
}

// countContaining returns how many rows of a mask have a set that holds a code.
func countContaining(mask *rowBits, c *column.Chunk, code uint32) int {
	words, list := c.SetRows(code)
	if words != nil {
		return kernel.AndCount(words, mask[:])
	}
	n := 0
	var held [16]uint64
	for subset := range slices.Chunk(list, 64*len(held)) {
		kernel.GatherBits(held[:], mask, subset)
		n += kernel.Count(held[:kernel.Words(len(subset))])
	}
	return n
}

// countInto adds rows to the counts of the group of a text.
func (g *grouper) countInto(text string, rows int) error {
	slot, err := g.terms[0].internText(g, text) // with a single term the ordinal is the slot
	for i := 0; i < len(g.aggInputs) && err == nil; i++ {
		g.table.AddCount(i, slot, uint64(rows))
	}
	return err
}

// take sets ordinals[row] to the ordinal of the row's next value.
func (u *unnested) take(ordinals []int32, rows []uint32) {
	for _, row := range rows {
		if u.constant > 0 {
			ordinals[row] = u.constant - 1
			continue
		}
		ordinals[row] = u.ordinals[u.next[row]]
		u.next[row]++
	}
}

// read interns the elements of the selected rows.
func (u *unnested) read(g *grouper, s *eval.Source, rows []uint64) error {
	t := &g.terms[g.prog.unnest]
	timelines, err := g.w.AppendTimelines(nil, &t.Expr, s, rows)
	if err != nil {
		return err
	}
	defer g.w.Free(timelines)
	scan.Sized(&u.next, s.Len())
	scan.Sized(&u.to, s.Len())
	u.ordinals = u.ordinals[:0]
	r := g.w.Row(timelines)
	for row := range scan.RowsOf(rows) {
		r.MoveTo(s, row)
		u.next[row] = int32(len(u.ordinals))
		if t.Stored != nil && r.Column(t.Stored) != nil {
			err = u.appendStored(g, t, r.Column(t.Stored), r.Index())
		} else {
			err = u.appendComputed(g, t, &r)
		}
		if err != nil {
			return err
		}
		u.to[row] = int32(len(u.ordinals))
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
	return g.charge(4 * (cap(*s) - before))
}

func (u *unnested) appendStored(g *grouper, t *term, c *column.Chunk, i int) error {
	if i >= c.Len() || c.Null(i) {
		return nil
	}
	if u.dict != c.Dict() {
		u.dict = c.Dict()
		u.known = u.known[:0]
	}
	n := c.SetLen(i)
	if err := grow(g, &u.ordinals, n); err != nil {
		return err
	}
	for j := range n {
		code := int(c.SetCode(i, j))
		if code >= len(u.known) || u.known[code] == 0 {
			if err := u.internCode(g, t, code); err != nil {
				return err
			}
		}
		u.ordinals = append(u.ordinals, u.known[code]-1)
	}
	return nil
}

// internCode interns the text of a dictionary code and caches its ordinal.
func (u *unnested) internCode(g *grouper, t *term, code int) error {
	if have := len(u.known); code >= have {
		if err := grow(g, &u.known, code+1-have); err != nil {
			return err
		}
		u.known = u.known[:code+1]
		clear(u.known[have:])
	}
	n, err := t.internText(g, u.dict.Text(uint32(code)))
	u.known[code] = n + 1
	return err
}

func (u *unnested) appendComputed(g *grouper, t *term, r *eval.Row) error {
	v, err := t.Scalar.Value(r)
	if err != nil {
		return err
	}
	if err := grow(g, &u.ordinals, len(v.Set)); err != nil {
		return err
	}
	for _, text := range v.Set {
		n, err := t.internText(g, text)
		if err != nil {
			return err
		}
		u.ordinals = append(u.ordinals, n)
	}
	return g.w.Check()
}

func (t *term) internText(g *grouper, text string) (int32, error) {
	g.key = aggregate.AppendText(g.key[:0], []byte(text))
	return g.table.Intern(t.index, g.key)
}
