package diff

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// The files of one COPY are parts of one table, so equal rows in two of them are two events. If they are overlapping exports instead,
// only the user can know, and is asked.

// overlapSample bounds the rows that are remembered.
const overlapSample = 1 << 12

// fileOverlap looks for equal rows in different files. It samples by contact and time, so equal rows are sampled together.
type fileOverlap struct {
	rarity int // one row in 2^rarity is sampled
	fileOf map[sampleKey]string

	repeats        int64
	earlier, later string // the files of the first
}

type sampleKey struct{ moment, values uint64 }

func (o *fileOverlap) samples(moment uint64) bool { return moment&(1<<o.rarity-1) == 0 }

func (e *events) sampleFile(track *change.Track, block *heldBlock) {
	o := &e.overlap
	if o.fileOf == nil {
		o.fileOf = map[sampleKey]string{}
	}
	file := e.FileOf(block.firstRow)
	columns := comparedRows(track, block.columns).Props
	var text []byte
	for row, ms := range track.Times {
		key := sampleKey{moment: xxh3.HashSeed(track.Contact(row), uint64(ms))}
		if !o.samples(key.moment) {
			continue
		}
		for i := range columns {
			if c := &columns[i]; c.Op(row).Sets() && e.tellsFilesApart(e.columns[c.ID].Name) {
				text = scalar.AppendText(text[:0], c.Value(row))
				key.values += xxh3.HashSeed(text, uint64(c.ID))
			}
		}
		o.add(key, file)
	}
}

func (o *fileOverlap) add(key sampleKey, file string) {
	earlier, isKnown := o.fileOf[key]
	switch {
	case !isKnown:
		o.fileOf[key] = file
	case earlier != file:
		o.repeats++
		o.earlier = cmp.Or(o.earlier, earlier)
		o.later = cmp.Or(o.later, file)
	}
	if len(o.fileOf) > overlapSample {
		o.rarity++
		maps.DeleteFunc(o.fileOf, func(key sampleKey, _ string) bool { return !o.samples(key.moment) })
	}
}

// tellsFilesApart is false of a folder that may only name an export.
func (e *events) tellsFilesApart(name string) bool {
	return !e.isPartition(name) || e.isDeclaredSource(name)
}

func (e *events) checkOverlappingFiles(ctx context.Context) error {
	o := &e.overlap
	if o.repeats == 0 {
		return nil
	}
	rows := counted(o.repeats, "row equals a row", "rows equal rows")
	if o.rarity > 0 {
		rows = "at least " + rows
	}
	finding := fmt.Sprintf("%s of an earlier file, first in %s and %s", rows, o.earlier, o.later)
	areParts := e.Options.AllNew() || e.Options.Accepted.Settles(QuestionOverlappingFiles, "", tabular.TopicRepeatedRows)
	if areParts {
		e.tally.note(finding + "; each is an event of its own")
		return nil
	}
	return e.stop(ctx, doubt{
		code: QuestionOverlappingFiles, problem: finding, rows: rowSample{count: o.repeats},
		hint:    "if the files are exports that overlap, load them one by one or declare a key; if their folders name stores or the like, declare these as sources",
		answers: []diag.Answer{tabular.TopicRepeatedRows.Answer("parts", "the files are parts of one table, and each row is an event of its own")},
	})
}
