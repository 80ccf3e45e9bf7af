package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/storage/change"
)

// A yes that was given at one address says nothing about another. So a row that has found its contact by a former address carries no
// opt-in, while its opt-outs count.

// ReasonOptInAtFormerAddress is why such an event is rejected.
const ReasonOptInAtFormerAddress = "the event is a consent, and its address is not the contact's present one"

// RestrictByFormerAddress applies that rule to some rows of a part. mergedIDs has, for each of them, the id of the merged contact whose
// address it has, or "". Such a row of contacts does what it would under that id. tell is Record.TellFormerRows. The result has the reasons
// of the rows that must not be stored.
func RestrictByFormerAddress(part change.Part, mergedIDs map[int]string, tell func(change.Part) ([]Cell, error)) (reasons map[int]string, _ error) {
	var rows []uint32
	var ofMerged []int
	for _, row := range slices.Sorted(maps.Keys(mergedIDs)) {
		rows = append(rows, uint32(row))
		if mergedIDs[row] != "" {
			ofMerged = append(ofMerged, row)
		}
	}
	if _, isObjects := part.(*change.Objects); isObjects || rows == nil {
		return nil, nil
	}
	told := change.Pick(part, rows)
	change.Reassign(told, func(i int, id []byte) []byte { return []byte(cmp.Or(mergedIDs[int(rows[i])], string(id))) })
	optIns, err := tell(told)
	if err != nil {
		return nil, err
	}
	optIns = slices.DeleteFunc(optIns, func(c Cell) bool { return c.Row < 0 || c.Row >= len(rows) })
	for i := range optIns {
		optIns[i].Row = int(rows[optIns[i].Row])
	}
	if contacts, isContacts := part.(*change.Upsert); isContacts {
		SkipCells(contacts, optIns)
		identity.FillOnly(contacts, ofMerged)
		return nil, nil
	}
	reasons = map[int]string{}
	for _, c := range optIns {
		reasons[c.Row] = ReasonOptInAtFormerAddress
	}
	return reasons, nil
}

// TellFormerRows is StoreFormerRows for contacts. For events it stores nothing, and returns a cell for each that is an opt-in.
func (r Record) TellFormerRows(ctx context.Context, part change.Part) (optIns []Cell, _ error) {
	switch part := part.(type) {
	case *change.Upsert:
		return r.StoreFormerRows(ctx, part)
	case *change.Track:
		isYes, err := r.AnswersYes(part)
		for row := 0; err == nil && row < part.Rows(); row++ {
			if isYes(row) {
				optIns = append(optIns, Cell{Row: row})
			}
		}
		return optIns, err
	}
	return nil, nil
}
