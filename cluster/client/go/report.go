package muster

import (
	"maps"
	"slices"
)

// Totals are the sums over the batches that the server has answered.
type Totals struct {
	Rows       int64 // rejected ones included
	Created    int64
	Updated    int64
	Events     int64
	Duplicates int64 // events whose id was stored already
	Objects    int64
	Repeated   int64 // rows that an attempt whose answer was lost had stored
	Missing    int64 // rows of contacts that do not exist and were not to be created
	Skipped    int64 // rows of contacts that exist and were only to be created
	Rejected   int64
	Erased     int64 // rows of erased contacts, which were left out
}

// Note is what the server did with the columns of a batch that the sender may not expect.
type Note struct {
	Kind    string // new, widened, renamed, left_out or note
	Column  string // empty for the kind note
	Message string
}

// batchReport is what the answer to a batch says beside its rows and its rejections.
type batchReport struct {
	Created, Updated, Events, Duplicates, Objects, Repeated, Missing, Skipped, Erased int64

	New, Widened []typedColumn
	Renamed      map[string]string
	LeftOut      []string `json:"left_out"`
	Notes        []string
}

type typedColumn struct{ Name, Type, Reason string }

func (c typedColumn) typeAndReason() string {
	if c.Reason == "" {
		return c.Type
	}
	return c.Type + ": " + c.Reason
}

func (t *Totals) add(r batchReport, rows, rejected int) {
	t.Rows += int64(rows)
	t.Created += r.Created
	t.Updated += r.Updated
	t.Events += r.Events
	t.Duplicates += r.Duplicates
	t.Objects += r.Objects
	t.Repeated += r.Repeated
	t.Missing += r.Missing
	t.Skipped += r.Skipped
	t.Erased += r.Erased
	t.Rejected += int64(rejected)
}

func (r batchReport) notes() (notes []Note) {
	about := func(kind, column, what string) {
		notes = append(notes, Note{kind, column, "the column " + column + " " + what})
	}
	for _, column := range r.New {
		about("new", column.Name, "is new, of the type "+column.typeAndReason())
	}
	for _, column := range r.Widened {
		about("widened", column.Name, "is now "+column.typeAndReason())
	}
	for _, name := range slices.Sorted(maps.Keys(r.Renamed)) {
		about("renamed", name, "went to "+r.Renamed[name])
	}
	for _, name := range r.LeftOut {
		about("left_out", name, "is left out")
	}
	for _, text := range r.Notes {
		notes = append(notes, Note{Kind: "note", Message: text})
	}
	return notes
}
