package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/rowspool"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// keySpellings lets an INSERT of several pages spell its keys as insertion.respell would if it had them all at once. Otherwise the bounds
// of the pages would decide whether 17 and 17.0 are one contact, or 007 and 7 one row of a look-up.
type keySpellings struct {
	hasTextKey bool   // some key of a look-up is no integer, so all stay as they are written
	hasUnplain bool   // some id is not in its plain form
	hasTwin    []bool // by row: the statement also has the plain form of this id, and so tells the two apart
	hasWarned  bool
}

// note takes the key of each row.
func (s *keySpellings) note(p *write.InsertPlan, key schema.Value) {
	if p.Lookup == nil {
		s.hasUnplain = s.hasUnplain || isUnplain(key.S)
		return
	}
	if _, isInteger := plan.IntegerKey(key.S); isInteger || s.hasTextKey {
		return
	}
	row := slices.Repeat([]schema.Value{key}, len(p.Columns))
	p.NormaliseKeys([][]schema.Value{row})
	s.hasTextKey = row[p.Position(p.Lookup.Key)].S == key.S
}

// findTwins fills hasTwin. Many events may have one contact, so only rows of contacts tell two forms apart.
func (s *keySpellings) findTwins(p *write.InsertPlan, rows *rowspool.Rows) error {
	if !s.hasUnplain || !p.IsContacts() {
		return nil
	}
	const plainRun, unplainRun = 0, 1
	var byPlainForm rowspool.Keys
	defer byPlainForm.Close()
	keyColumn := p.Position(p.Key()[0])
	err := rows.EachPage(0, func(page rowspool.Page) error {
		for i := range page.Rows * len(p.Columns) {
			id := page.Value().S
			if i%len(p.Columns) != keyColumn {
				continue
			}
			sighting := rowspool.Sighting{Run: plainRun, Row: uint32(page.First + i/len(p.Columns))}
			if isUnplain(id) {
				sighting.Run = unplainRun
			}
			if err := byPlainForm.Add([]byte(identity.Plain(id)), sighting); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.hasTwin = make([]bool, rows.Len())
	return byPlainForm.EachRepeatedKey(func(all []rowspool.Sighting) error {
		for _, sighting := range all {
			s.hasTwin[sighting.Row] = all[0].Run == plainRun // they are ordered by Run
		}
		return nil
	})
}

// respellPage is insertion.respell for the page at hand, which begins with the row first.
func (s *keySpellings) respellPage(ctx context.Context, in *insertion, first int) error {
	if !s.hasTextKey {
		in.bound.NormaliseKeys(in.values)
	}
	var single [][]schema.Value
	for i, row := range in.values {
		if s.hasTwin == nil || !s.hasTwin[first+i] {
			single = append(single, row)
		}
	}
	found, err := setStoredIDs(ctx, identity.Of(in.node, in.bound.Schema), in.bound, single)
	if !s.hasWarned && len(found.plain) > 0 {
		found.warn(in.execution)
		s.hasWarned = true
	}
	return err
}
