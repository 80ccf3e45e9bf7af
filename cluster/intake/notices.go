package intake

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/phrase"
)

// Notices says in sentences what a batch added to the schema, widened, left out or skipped. They are for the protocols whose
// answer to a batch is only a count of rows.
func (r *Result) Notices() []string {
	var notices []string
	for _, column := range r.New {
		notices = append(notices, "new column "+phrase.Name(column.Name)+" "+column.Type)
	}
	for _, column := range r.Widened {
		notice := "the column " + phrase.Name(column.Name) + " is now " + column.Type
		if column.Reason != "" {
			notice += ": " + column.Reason
		}
		notices = append(notices, notice)
	}
	for _, column := range slices.Sorted(maps.Keys(r.Renamed)) {
		notices = append(notices, "the column "+phrase.Name(column)+" went to "+phrase.Name(r.Renamed[column]))
	}
	notices = append(notices, r.Notes...) // they name the columns that were left out
	if r.Filtered > 0 {
		notices = append(notices, phrase.Counted(uint64(r.Filtered), "row")+" left out by WHERE")
	}
	if r.Skipped > 0 {
		notices = append(notices, phrase.Counted(r.Skipped, "row")+" named a contact that exists, and changed nothing")
	}
	if r.Missing > 0 {
		notices = append(notices, phrase.Counted(r.Missing, "row")+" named a contact that does not exist, and changed nothing")
	}
	if r.Outdated > 0 {
		notices = append(notices, phrase.Counted(r.Outdated, "row")+" left newer values as they were")
	}
	if r.Duplicates > 0 {
		notices = append(notices, phrase.Counted(r.Duplicates, "event")+" had an id that was stored already")
	}
	return notices
}
