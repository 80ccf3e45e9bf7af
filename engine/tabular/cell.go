package tabular

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ReadCell reads a string or a number of JSON as a batch reads it for a column of BOOL, a number type or a time type. ok is false if
// the batch would reject it. If the type is inferred, the value has the type to which that would widen, and ok is false if that is TEXT.
func ReadCell(text string, isNumber bool, t schema.Type, inferred bool, zone *calendar.Zone) (_ schema.Value, ok bool) {
	column := Column{Untyped: true, Kinds: []CellKind{CellText}}
	column.Texts.AppendString(text)
	if isNumber {
		column.Kinds[0] = CellNumber
	}
	if inferred && len(trimBlanks(column.Texts.At(0))) > 0 {
		var e Evidence
		e.use.As(t, "")
		e.add(&column, 1, nil, nil)
		found := e.Finding()
		wider := found.Beside(t)
		if familyOf(wider) != familyOf(t) {
			return schema.Value{}, false
		}
		if day, ok := convertCell(&column, t, zone); ok && t.Kind == schema.KindDate { // a midnight is a day, and widens nothing
			return day, true
		}
		t = wider
	}
	return convertCell(&column, t, zone)
}

func convertCell(column *Column, t schema.Type, zone *calendar.Zone) (_ schema.Value, ok bool) {
	cell, errs := Convert(column, 1, 0, t, zone)
	switch {
	case len(errs) > 0:
		return schema.Value{}, false
	case len(cell.Ops) > 0 && cell.Ops[0] != change.OpSet:
		return schema.Value{}, true
	case t.Kind == schema.KindFloat:
		return schema.Value{Kind: t.Kind, F: cell.Floats[0]}, true
	}
	return schema.Value{Kind: t.Kind, Scale: t.Scale, I: cell.Ints[0]}, true
}
