package load

import (
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
)

// pick returns a batch of those source rows of another whose numbers are wanted. They keep their numbers and lines.
func pick(b *tabular.Batch, wanted func(row int64) bool) *tabular.Batch {
	var rows []int
	for i, row := range b.Row {
		if wanted(row) {
			rows = append(rows, i)
		}
	}
	out := *b
	out.RowErrors = slices.DeleteFunc(slices.Clone(b.RowErrors), func(e tabular.RowError) bool { return !wanted(e.Row) })
	out.Rows, out.Source = len(rows), len(rows)+len(out.RowErrors)
	out.Row, out.Line, out.Columns = pickOf(b.Row, rows), pickOf(b.Line, rows), slices.Clone(b.Columns)
	for i := range out.Columns {
		pickCells(&out.Columns[i], rows)
	}
	return &out
}

// pickCells gives a column arrays of its own, with some of its cells.
func pickCells(c *tabular.Column, rows []int) {
	was := *c
	c.Ints, c.Floats, c.Kinds = pickOf(was.Ints, rows), pickOf(was.Floats, rows), pickOf(was.Kinds, rows)
	c.Texts, c.SetOff, c.Codes, c.Dict = change.Strings{}, nil, nil, change.Strings{}
	if was.Valid != nil {
		c.Valid = pickBits(rows, func(i int) bool { return !was.Null(i) })
	}
	if len(was.Absent) > 0 {
		c.Absent = pickBits(rows, was.Missing)
	}
	switch {
	case len(was.SetOff) > 0:
		c.SetOff = []uint32{0}
		for _, i := range rows {
			for j := was.SetOff[i]; j < was.SetOff[i+1]; j++ {
				c.Texts.Append(was.Texts.At(int(j)))
			}
			c.SetOff = append(c.SetOff, uint32(c.Texts.Len()))
		}
	case was.Texts.Len() > 0:
		for _, i := range rows {
			c.Texts.Append(was.Texts.At(i))
		}
	}
}

// pickOf leaves an array that a column does not use as it is.
func pickOf[T any](all []T, rows []int) []T {
	if len(all) == 0 {
		return all
	}
	out := make([]T, len(rows))
	for to, i := range rows {
		out[to] = all[i]
	}
	return out
}

func pickBits(rows []int, set func(i int) bool) []uint64 {
	out := make([]uint64, (len(rows)+63)/64)
	for to, i := range rows {
		if set(i) {
			out[to>>6] |= 1 << (to & 63)
		}
	}
	return out
}
