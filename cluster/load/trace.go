package load

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"slices"
	"sort"

	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of a trace, by which it fits into catalog.MaxTrace.
const (
	maxGaps    = 16_384
	maxSamples = 256
	maxEarlier = 3 * 32 // rows of 32 files
)

// trace says which rows of a file of events are in. The catalog keeps it as gob, so fields may be added and are never renamed.
// A copy of a trace stays as it is when the trace goes on.
type trace struct {
	Event     schema.EventID
	Statement uint64   // hash of the list of columns and of the options
	Spelling  []option // the options that change the texts of cells, and so the hashes
	Columns   uint64   // hash of the names of the file's columns

	Rows     int64  // source rows that were read
	Gaps     gaps   // those of them that were rejected
	Unlisted int64  // rejected rows for which Gaps had no room; they are treated as rows that are in
	Count    int64  // the other rows
	Sum      uint64 // of rowhash.Pair(number, hash) over the rows up to Rows that are not in Gaps
	Whole    uint64 // the same over all rows of the file, once it has been loaded to its end

	Announced int64 // the last source row of the blocks that were announced

	Samples []sample // of every Stride-th row that went in
	Stride  int64
	Last    sample   // of the last row that went in
	Earlier []uint64 // hashes of a few rows of each file that had this name before
}

type option struct{ Name, Value string }

// sample is what a row is known by in another file.
type sample struct {
	Row    uint64 // the hash of all its cells
	Moment uint64 // that of its contact and time; 0 if the file does not say who it is about
}

// gap is the source rows from one up to, and without, another.
type gap struct{ from, to int64 }

// gaps are in the order of their rows.
type gaps []gap

// from returns the gaps that end behind a row.
func (g gaps) from(row int64) gaps {
	return g[sort.Search(len(g), func(i int) bool { return g[i].to > row }):]
}

func (g gaps) has(row int64) bool {
	g = g.from(row)
	return len(g) > 0 && g[0].from <= row
}

// GobEncode writes the distances between the ends, which are short.
func (g gaps) GobEncode() (b []byte, _ error) {
	at := int64(0)
	for _, x := range g {
		b, at = binary.AppendUvarint(binary.AppendUvarint(b, uint64(x.from-at)), uint64(x.to-x.from)), x.to
	}
	return b, nil
}

// GobDecode reads what GobEncode wrote.
func (g *gaps) GobDecode(b []byte) error {
	for r, at := bytes.NewReader(b), int64(0); r.Len() > 0; {
		skip, err1 := binary.ReadUvarint(r)
		rows, err2 := binary.ReadUvarint(r)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		x := gap{at + int64(skip), at + int64(skip+rows)}
		*g, at = append(*g, x), x.to
	}
	return nil
}

func (t *trace) encode() []byte {
	var b bytes.Buffer
	_ = gob.NewEncoder(&b).Encode(t) // numbers and texts
	return b.Bytes()
}

func decodeTrace(b []byte) (t trace, err error) {
	err = gob.NewDecoder(bytes.NewReader(b)).Decode(&t)
	return t, err
}

// lacks says whether a source row is still to be stored.
func (t *trace) lacks(row int64) bool { return row > t.Rows || t.Gaps.has(row) }

// rejected returns how many of the rows that were read are not in.
func (t *trace) rejected() int64 { return t.Rows - t.Count }

// add records what became of the source rows from first on, of which hashes has one each. Each that the trace lacked was
// stored, unless it is rejected. It returns a hash of those that were stored, 0 if there is none.
func (t *trace) add(first int64, hashes []uint64, rejected map[int64]bool, moment func(row int64) uint64) (stored uint64) {
	was, end := *t, first+int64(len(hashes))
	head, tail := was.Gaps.outside(first, end)
	if len(rejected) > 0 || len(was.Gaps.from(first)) > 0 {
		t.Gaps = slices.Clone(head)
	}
	last := int64(0)
	for row := first; row < end; row++ {
		if !was.lacks(row) {
			continue
		}
		hash := hashes[row-first]
		if len(rejected) > 0 && rejected[row] {
			if !t.addGap(row, maxGaps-len(tail)) {
				t.Sum, t.Unlisted = t.Sum+rowhash.Pair(uint64(row), hash), t.Unlisted+1
			}
			continue
		}
		if t.Count&(max(t.Stride, 1)-1) == 0 {
			t.addSample(sample{hash, moment(row)})
		}
		stored, last = stored+rowhash.Pair(uint64(row), hash), row
		t.Count++
	}
	t.Gaps, t.Rows, t.Sum = append(t.Gaps, tail...), max(t.Rows, end-1), t.Sum+stored
	if last == 0 {
		return 0
	}
	if last > was.Rows {
		t.Last = sample{hashes[last-first], moment(last)}
	}
	return stored | 1
}

// outside returns the gaps before one row, and those from another on.
func (g gaps) outside(from, to int64) (before, behind gaps) {
	rest := g.from(from)
	before = slices.Clip(g[:len(g)-len(rest)])
	if len(rest) > 0 && rest[0].from < from {
		before = append(before, gap{rest[0].from, from})
	}
	if behind = slices.Clone(g.from(to)); len(behind) > 0 {
		behind[0].from = max(behind[0].from, to)
	}
	return before, behind
}

// addGap adds a row behind all gaps, unless there would be more than so many.
func (t *trace) addGap(row int64, most int) bool {
	switch n := len(t.Gaps); {
	case n > 0 && t.Gaps[n-1].to == row:
		t.Gaps[n-1].to++
	case n < most:
		t.Gaps = append(t.Gaps, gap{row, row + 1})
	default:
		return false
	}
	return true
}

// addSample drops every second sample when there are too many, so that they stay evenly spread.
func (t *trace) addSample(s sample) {
	if len(t.Samples) >= maxSamples {
		half := make([]sample, 0, maxSamples)
		for i := 0; i < len(t.Samples); i += 2 {
			half = append(half, t.Samples[i])
		}
		t.Samples, t.Stride = half, 2*max(t.Stride, 1)
	}
	t.Samples = append(t.Samples, s)
}

// successor returns the trace of another file of the same name, of which no row is in yet.
func (t *trace) successor() trace {
	rows := slices.Clone(t.Earlier)
	if n := len(t.Samples); n > 0 {
		rows = append(rows, t.Samples[0].Row, t.Samples[n/2].Row, t.Last.Row)
	}
	return trace{Earlier: rows[max(0, len(rows)-maxEarlier):]}
}
