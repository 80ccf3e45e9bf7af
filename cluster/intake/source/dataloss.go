package source

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
)

// A missing key is null, so a mapping with a mistake still fits every record, and would lose data without any error. The checks in this
// file find such rows, so that they are parked instead:
//
//   - A key is read inside an array, or an object is read as a value. Both give null.
//   - An id is computed from keys that are all missing. All such rows would get the same id, and overwrite or deduplicate each other.

// silentLosses returns the reasons for parking rows that the importer has accepted, by their index in the batch. accepted has the index in
// the batch of each row of the part.
func (s *Spec) silentLosses(part change.Part, batch *tabular.Batch, p *write.MappingPlan, accepted []int) map[int]string {
	reasons := map[int]string{}
	keys := keysOf(s.stmt)
	noteKeysWithinArrays(reasons, batch, keys)
	for _, a := range s.stmt.Map {
		if name, direct := a.X.(*ast.Name); direct && !takesAll(s.stmt) && !slices.ContainsFunc(keys, isBelow(ast.Dotted(name.Parts))) {
			noteWholeObject(reasons, batch, ast.Dotted(name.Parts))
		}
	}
	ofContact := columnsUnder(batch, p.Contact)
	if !hasFallback(p.Contact) {
		noteIDWithoutValue(reasons, "the contact", ofContact, accepted)
	}
	if !hasFallback(p.Key) {
		noteIDWithoutValue(reasons, "the id", without(columnsUnder(batch, p.Key), ofContact), accepted)
	}
	if events, ok := part.(*change.Track); ok && events.EventIDs != nil {
		var withID []int // an event with a null id is never dropped as a duplicate
		for k, id := range events.EventIDs {
			if id != 0 {
				withID = append(withID, accepted[k])
			}
		}
		noteIDWithoutValue(reasons, "the id of the event", without(columnsUnder(batch, p.EventID), ofContact), withID)
	}
	return reasons
}

// misreadKeys finds the rows for which an expression would read null from a key that has data. It returns the reasons by index in the
// batch.
func misreadKeys(expr ast.Expr, batch *tabular.Batch) map[int]string {
	reasons := map[int]string{}
	noteKeysWithinArrays(reasons, batch, keysIn(expr))
	ast.Walk(expr, func(x ast.Expr) bool {
		if test, ok := x.(*ast.IsNull); ok {
			if name, direct := test.X.(*ast.Name); direct {
				noteWholeObject(reasons, batch, ast.Dotted(name.Parts))
			}
		}
		return true
	})
	return reasons
}

// noteKeysWithinArrays records a reason for each row in which a key such as items.sku is read, and items is an array. It is no mistake if
// items itself is read too.
func noteKeysWithinArrays(reasons map[int]string, batch *tabular.Batch, keys []string) {
	for c := range batch.Columns {
		column := &batch.Columns[c]
		if !column.HasObjects || slices.Contains(keys, column.Name) {
			continue
		}
		at := slices.IndexFunc(keys, isBelow(column.Name))
		for i, kind := range column.Kinds {
			if at >= 0 && kind == tabular.CellObjects {
				reasons[i] = fmt.Sprintf("%s has no value, because %s is an array of objects; the option each = '%[2]s' makes a row of each", keys[at], column.Name)
			}
		}
	}
}

// noteWholeObject records a reason for each row in which a key is an object. The reader flattens objects, so that shows as a value under a
// longer key.
func noteWholeObject(reasons map[int]string, batch *tabular.Batch, key string) {
	isMember := isBelow(key)
	for c := range batch.Columns {
		column := &batch.Columns[c]
		for i := 0; isMember(column.Name) && i < batch.Rows; i++ {
			if !column.Null(i) && reasons[i] == "" {
				reasons[i] = fmt.Sprintf("%s is an object, and no value; name its keys, such as %s", key, column.Name)
			}
		}
	}
}

// isBelow returns a test for the keys that are nested in a key, as a.b is in a.
func isBelow(key string) func(string) bool {
	prefix := key + "."
	return func(other string) bool { return strings.HasPrefix(other, prefix) }
}

// noteIDWithoutValue records a reason for each of rows that has no value in any column of an id. concat(a, '/', b) would be "/" for all of
// them.
func noteIDWithoutValue(reasons map[int]string, what string, columns []*tabular.Column, rows []int) {
	if len(columns) == 0 {
		return
	}
	var reason string
	for _, i := range rows {
		if hasValue(columns, i) || reasons[i] != "" {
			continue
		}
		if reason == "" {
			names := make([]string, len(columns))
			for k, column := range columns {
				names[k] = column.Name
			}
			reason = fmt.Sprintf("%s is made of %s, and the record has no value there", what, strings.Join(names, ", "))
		}
		reasons[i] = reason
	}
}

func hasValue(columns []*tabular.Column, row int) bool {
	return slices.ContainsFunc(columns, func(c *tabular.Column) bool { return !c.Null(row) && len(c.Texts.At(row)) > 0 })
}

// columnsUnder returns the distinct columns that an expression reads. The expression may be nil.
func columnsUnder(batch *tabular.Batch, x plan.Expr) (columns []*tabular.Column) {
	if x == nil {
		return nil
	}
	plan.Walk(x, func(x plan.Expr) {
		p, isColumn := x.(*plan.Prop)
		if isColumn && !slices.Contains(columns, &batch.Columns[ingest.ColumnOf(p)]) {
			columns = append(columns, &batch.Columns[ingest.ColumnOf(p)])
		}
	})
	return columns
}

// without removes the contact's columns from those of an id. They are the same in all events of a contact, so they do not make the id
// unique.
func without(columns, ofContact []*tabular.Column) []*tabular.Column {
	return slices.DeleteFunc(columns, func(c *tabular.Column) bool { return slices.Contains(ofContact, c) })
}

func withoutCasts(x plan.Expr) plan.Expr {
	for {
		cast, ok := x.(*plan.Cast)
		if !ok {
			return x
		}
		x = cast.X
	}
}

// hasFallback says whether an expression provides for missing keys itself, as coalesce(user, 'guest') does.
func hasFallback(x plan.Expr) bool {
	switch x := withoutCasts(x).(type) {
	case *plan.Case:
		return true
	case *plan.Call:
		return x.Fn == plan.FnCoalesce
	}
	return false
}
