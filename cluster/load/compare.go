package load

import (
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
)

// comparison is what a file has in common with the one of a trace.
type comparison struct {
	rows       int64  // source rows of the file
	sum, whole uint64 // as in a trace
	columns    uint64
	timed      bool // the times of the events come from the file

	sameRow     bool // it has a row of which the trace has a sample
	earlierRow  bool // or one of a file before that
	sameMoments int  // samples whose moment it has
}

// begins says whether the file has the rows that are in, each at its place.
func (c *comparison) begins(t *trace) bool { return c.rows >= t.Rows && c.sum == t.Sum }

// shares says whether the file has events that are in. A few moments may come again by chance, unless the columns have changed,
// when no whole row can be the same.
func (c *comparison) shares(t *trace) bool {
	return c.sameRow || c.sameMoments > 0 && (c.columns != t.Columns || c.timed && 2*c.sameMoments > len(t.Samples))
}

// compare reads the file through, with some options.
func (l *loader) compare(ctx context.Context, t *trace, options []ast.Option) (*comparison, error) {
	opt, err := l.optionsOf(options)
	if err != nil {
		return nil, err
	}
	opt.Unhashed = true
	c, known := &comparison{}, soughtOf(t)
	var hashes []uint64
	err = l.file.each(opt.Options, func(b *tabular.Batch) error {
		hashes = rowhash.Rows(hashes, b)
		for i, hash := range hashes {
			row := b.First + int64(i)
			placed := rowhash.Pair(uint64(row), hash)
			if c.whole += placed; !t.lacks(row) {
				c.sum += placed
			}
		}
		m := momentsOf(l.Stmt, b)
		for i, row := range b.Row {
			known.find(sample{hashes[row-b.First], m.at(i)}, c)
		}
		c.rows, c.columns, c.timed = c.rows+int64(b.Source), columnsOf(b), len(m.time) > 0
		return ctx.Err()
	})
	return c, err
}

// sought is the samples of a trace.
type sought struct {
	rows    map[uint64]bool // true: of the last file; false: of an earlier one
	moments map[uint64]int  // how many samples have one that was not found yet
}

func soughtOf(t *trace) sought {
	s := sought{map[uint64]bool{}, map[uint64]int{}}
	for _, row := range t.Earlier {
		s.rows[row] = false
	}
	samples := t.Samples
	if len(samples) > 0 && samples[len(samples)-1] != t.Last {
		samples = append(slices.Clip(samples), t.Last)
	}
	for _, x := range samples {
		s.rows[x.Row] = true
		s.moments[x.Moment]++
	}
	delete(s.moments, 0)
	return s
}

// find adds to a comparison what a row shows.
func (s sought) find(row sample, c *comparison) {
	if ofLast, ok := s.rows[row.Row]; ok {
		c.sameRow, c.earlierRow = c.sameRow || ofLast, c.earlierRow || !ofLast
	}
	if n := s.moments[row.Moment]; n > 0 {
		c.sameMoments += n
		delete(s.moments, row.Moment)
	}
}

// columnsOf returns a hash of the names of the columns that have had a value up to a batch.
func columnsOf(b *tabular.Batch) (hash uint64) {
	for i := range b.Columns {
		if c := &b.Columns[i]; c.Filled || !c.Untyped {
			hash += xxh3.HashString(c.Name)
		}
	}
	return hash
}

// changesTexts says whether an option changes the cells of a file and leaves it the same rows.
func changesTexts(o ast.Option) bool {
	return slices.Contains([]string{ast.OptionNull, "encoding", "empty", "json"}, o.Key.Name)
}

// spellingOf returns the options that change texts.
func spellingOf(options []ast.Option) (out []option) {
	for _, o := range options {
		if changesTexts(o) {
			out = append(out, option{o.Key.Name, o.Value})
		}
	}
	return out
}

// withSpelling returns options in which those that change texts are others.
func withSpelling(options []ast.Option, spelling []option) []ast.Option {
	out := slices.DeleteFunc(slices.Clone(options), changesTexts)
	for _, o := range spelling {
		out = append(out, ast.Option{Key: ast.Ident{Name: o.Name}, Value: o.Value})
	}
	return out
}
