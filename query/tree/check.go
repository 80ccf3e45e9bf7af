package tree

import (
	"reflect"

	"github.com/musterdb/muster/query/ast"
)

// optional says whether a node can be without a part. Every other part that is a pointer, an expression, a name or a list
// must be there for the node to be printed.
func optional(f reflect.StructField) bool { return f.Tag.Get("ast") == "optional" }

// missing names a part that a node cannot be printed without, or returns "".
func missing(v reflect.Value) string {
	if has, ok := v.Interface().(ast.Has); ok && has.X != nil && has.Values != nil { // its list may be empty
		return needsIf(has.Mode == ast.HasOne && len(has.Values) != 1, "one value, or the mode any, all or none")
	}
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if skipped(f) || optional(f) || !needed(f.Type) {
			continue
		}
		if v.Field(i).IsZero() || v.Field(i).Kind() == reflect.Slice && v.Field(i).Len() == 0 {
			return "a member " + nameOf(f)
		}
	}
	switch x := v.Interface().(type) {
	case ast.Window:
		return missingInWindow(&x)
	case ast.Period:
		return needsIf(x.Kind == ast.PeriodRange && x.X == nil, "a member x")
	case ast.In:
		return needsIf(x.Values == nil && x.List == nil, "values or a list")
	case ast.Aggregate:
		return needsIf(!x.Star && x.Sel == nil && x.Arg == nil, "a selector, an arg or star")
	case ast.Selector:
		return needsIf(!x.Any && len(x.Events) == 0, "events or any")
	case ast.Item:
		if x.OfBase != nil && x.OfSchema == nil || x.OfSchema != nil && x.Of == nil {
			return "of if it has of_schema, and that if it has of_base"
		}
		return needsIf(!x.Star && (x.X == nil || x.Of != nil), "an x or star")
	case ast.Select:
		return missingInSelect(&x)
	case ast.Source:
		return missingInSource(&x)
	case ast.InSubquery:
		return needsIf(x.Not && x.Compare != "", "either not or compare")
	case ast.Join:
		return missingInJoin(&x)
	case ast.GroupSets:
		return needsIf(len(x.Segments) == 0 && x.Waterfall == nil, "segments or a waterfall")
	case ast.ShowSegmentsOf:
		return needsIf((x.ID == nil) == (x.IDs == nil), "either id or ids")
	case ast.CreateSegment:
		return needsIf(x.Where == nil && x.File == nil && x.IDs == nil, "where, a file or ids")
	case ast.CopyFrom:
		return needsIf(x.By != nil && x.ContactAt() < 0, "an assignment to "+x.ContactField()+" in its map, since it has by")
	case ast.CreateList:
		return needsIf(x.Values == nil && x.File == nil, "values or a file")
	case ast.Rename:
		hasColumns := x.Kind == ast.KindEvent || x.Kind == ast.KindObject || x.Kind == ast.KindLookup
		return needsIf(x.Column != nil && !hasColumns, "the kind of an event, an object or a look-up, since it has column")
	case ast.AlterEvent:
		keepsFields := len(x.Add) == 0 && x.Drop == nil && x.Retype == nil && x.ID == nil && x.DropID == nil
		if x.Keep != nil || len(x.Options) > 0 {
			return needsIf(x.Keep == nil || !keepsFields, "keep and no other change if it has keep or options")
		}
		return needsIf(keepsFields, "fields to add, one to drop or to retype, or an id")
	case ast.CreateTrigger:
		onEvent := x.Event != nil
		return needsIf((x.Segment.Name != "") == onEvent || onEvent && x.Direction != ast.BothDirections, "either a segment, perhaps with a direction, or an event")
	case ast.Subscription:
		if x.Time == nil && len(x.MoreTimes) > 0 {
			return needsIf(true, "a time if it has more_times")
		}
		if x.Subscribe && x.Channel.Name == "" {
			return needsIf(true, "a channel if it has subscribe")
		}
		whom := howMany(x.Contact != nil, len(x.Addresses) > 0, x.Where != nil, x.File != nil, x.RefusalsOf != nil)
		return needsIf(whom != 1, "one of contact, addresses, where, file and refusals_of")
	case ast.ShowHeld:
		return needsIf((x.Trigger.Name != "") == (x.Contact != nil), "either a trigger or a contact")
	case ast.Guards:
		return needsIf(x.CapOf != nil && x.Cap == nil, "a cap if it has cap_of")
	case ast.DeleteContact:
		return needsIf(x.Suppress != nil && !x.Now, "now if it has suppress")
	case ast.DeleteContacts:
		return needsIf(x.Suppress != nil && !x.Now || x.Now && (x.Using != nil || x.Returning != nil), "now if it has suppress, and with now neither using nor returning")
	case ast.Drop:
		return needsIf(x.Now && x.Kind != ast.KindBase, "the kind base if it has now")
	case ast.CreateSource:
		if x.Where != nil && x.Into == nil {
			return needsIf(true, "into if it has where")
		}
		if x.By != nil && (x.Into == nil || x.Copy().ContactAt() < 0) {
			return needsIf(true, "into, and an assignment to the contact in its map, since it has by")
		}
		return needsIf((x.Into == nil) != (x.Kind == ast.SourceTracking) || (x.URL != nil) != (x.Kind == ast.SourceKafka),
			"into unless its kind is tracking, and a url if its kind is kafka, and neither otherwise")
	}
	return ""
}

func needsIf(lacks bool, what string) string {
	if lacks {
		return what
	}
	return ""
}

// howMany counts the conditions that hold.
func howMany(conditions ...bool) (n int) {
	for _, holds := range conditions {
		if holds {
			n++
		}
	}
	return n
}

func missingInSelect(s *ast.Select) string {
	named := s.From.Name != ""
	switch {
	case s.Compound != nil:
		own := ast.Select{Items: s.Items, DistinctOn: s.DistinctOn, Where: s.Where, Group: s.Group, Having: s.Having, Qualify: s.Qualify}
		return needsIf(len(s.Items) > 0 || len(own.Clauses()) > 0 || s.Distinct || s.Input() != nil, "nothing beside compound but with, order, limit, offset and as_of")
	case len(s.Items) == 0:
		return "a member items"
	case s.As != nil && !named:
		return "a member from"
	}
	return needsIf(named && s.Source != nil, "either from or source")
}

func missingInSource(s *ast.Source) string {
	switch {
	case howMany(s.Table != nil, s.Query != nil, s.Join != nil, len(s.Values) > 0, s.Function != nil) != 1:
		return "one of table, query, join, values and function"
	case len(s.Args) > 0 && s.Function == nil:
		return "a function if it has args"
	case s.Lateral && s.Query == nil && len(s.Values) == 0:
		return "a query or values if it is lateral"
	case s.Schema != nil && s.Table == nil:
		return "a table if it has a schema"
	case s.Base != nil && s.Schema == nil:
		return "a schema if it has a base"
	case s.Alias != nil && s.Join != nil:
		return "no alias if it has a join"
	}
	return needsIf(len(s.Columns) > 0 && s.Alias == nil, "an alias if it has columns")
}

func missingInJoin(j *ast.Join) string {
	conditions := howMany(j.Natural, j.On != nil, len(j.Using) > 0)
	if j.Kind == ast.JoinCross {
		return needsIf(conditions > 0, "none of natural, on and using, since its kind is cross")
	}
	return needsIf(conditions != 1, "one of natural, on and using")
}

func missingInWindow(w *ast.Window) string {
	switch w.Kind {
	case ast.WinWithin, ast.WinWithinNext, ast.WinBeforeAgo:
		return needsIf(w.D == nil, "a duration")
	case ast.WinWithinAfter, ast.WinWithinBefore:
		return needsIf(w.D == nil || w.X == nil, "a duration and an x")
	case ast.WinBetweenAgo:
		return needsIf(w.D == nil || w.D2 == nil, "a duration and an until")
	case ast.WinSince, ast.WinBefore:
		return needsIf(w.X == nil, "an x")
	case ast.WinDuring:
		return needsIf(w.Period == nil, "a period")
	}
	return needsIf(w.Each == nil, "an each")
}

// needed says whether a part of a type must be there unless it is optional.
func needed(t reflect.Type) bool {
	switch t {
	case exprType, stmtType, identType, nameType:
		return true
	}
	return t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice
}
