package ingest

import (
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A column must have the same value wherever the statement uses it. Expressions see a cell as text. A cast of that text to a
// number, time or set therefore uses the formats of the columns from which it derives.

// target is a destination field with the expression that is assigned to it.
type target struct {
	id       uint32
	name     string
	typ      schema.Type
	inferred bool
	form     schema.Form
	x        plan.Expr

	// allTargets sets these two.
	columns  []int     // that x names
	readings []reading // of x
}

// targetsOf returns the attributes, properties or columns of a look-up that a mapping sets.
func targetsOf(p *write.MappingPlan) []target {
	out := make([]target, 0, len(p.Attrs)+len(p.Props)+len(p.Columns)+numKeyTargets)
	for _, a := range p.Attrs {
		out = append(out, target{id: uint32(a.Attr.ID), name: a.Attr.Name, typ: a.Attr.Type, inferred: a.Attr.Inferred, form: a.Attr.Form, x: a.X})
	}
	for _, a := range p.Props {
		out = append(out, target{id: uint32(a.Prop.ID), name: a.Prop.Name, typ: a.Prop.Type, inferred: a.Prop.Inferred, form: a.Prop.Form, x: a.X})
	}
	for _, c := range p.Columns {
		col := p.Table.Columns[c.Column]
		out = append(out, target{id: uint32(c.Column), name: col.Name, typ: col.Type, inferred: p.Table.IsInferred(c.Column), form: col.Form, x: c.X})
	}
	return out
}

// Sets says whether a mapping sets an attribute, a property or a column of a look-up.
func Sets(p *write.MappingPlan, name string) bool {
	return slices.ContainsFunc(targetsOf(p), func(t target) bool { return t.name == name })
}

// numKeyTargets is how many targets allTargets adds at most.
const numKeyTargets = 6

// allTargets is targetsOf with the ids, the times and WHERE.
func allTargets(p *write.MappingPlan) []target {
	time := target{name: "created_at", typ: schema.Type{Kind: schema.KindTimestamp}, x: p.Time}
	if p.Event != nil {
		time.name = "time"
		time.form = p.Event.TimeForm
	}
	all := append(targetsOf(p), time, target{x: p.Contact}, target{x: p.Key}, target{x: p.EventID}, target{x: p.Where}, target{x: p.VersionTime})
	all = slices.DeleteFunc(all, func(t target) bool { return t.x == nil })
	for i := range all {
		all[i].columns = columnsUnder(all[i].x)
		all[i].readings = readingsOf(&all[i])
	}
	return all
}

// reading is a column that is read as a type.
type reading struct {
	column int
	as     schema.Type
}

// readingsOf returns the columns whose cells a target reads as anything but texts.
func readingsOf(t *target) (out []reading) {
	plan.Walk(t.x, func(x plan.Expr) {
		if cast, ok := x.(*plan.Cast); ok && cast.T.Kind != schema.KindText && cast.T.Kind != schema.KindKey {
			from := sourcesOf(cast.X)
			for i := 0; cast.X.Type().Kind == schema.KindText && !from.rewritten && i < len(from.columns); i++ {
				as := cast.T.Type
				if as.Scale == plan.AnyScale && t.typ.Numeric() {
					as = t.typ
				}
				out = append(out, reading{from.columns[i], as})
			}
		}
	})
	return out
}

// columnsUnder returns all columns that an expression names.
func columnsUnder(x plan.Expr) (out []int) {
	plan.Walk(x, func(x plan.Expr) {
		if p, ok := x.(*plan.Prop); ok {
			out = append(out, ColumnOf(p))
		}
	})
	return out
}

// sources is an expression's lineage: the columns that supply its value, excluding those that only occur in conditions.
type sources struct {
	columns   []int
	rewritten bool // the expression may insert a decimal point
}

func sourcesOf(x plan.Expr) (s sources) {
	s.add(x)
	return s
}

func (s *sources) add(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Prop:
		s.columns = append(s.columns, ColumnOf(x))
	case *plan.Call:
		s.rewritten = s.rewritten || writesPoints(x)
		for _, arg := range x.Args {
			if arg.Type().Kind == x.T.Kind || x.Fn == plan.FnParseDate {
				s.add(arg)
			}
		}
	case *plan.Case:
		for _, when := range x.Whens {
			s.add(when.Then)
		}
		s.add(x.Else)
	}
}

// writesPoints says whether a call may put a point into a text, as replace(price, ',', '.') does.
func writesPoints(x *plan.Call) bool {
	if x.Fn != plan.FnReplace && x.Fn != plan.FnRegexpReplace || len(x.Args) < 3 {
		return false
	}
	with, isConst := plan.AsConst(x.Args[2])
	return !isConst || strings.Contains(with.Value.S, ".")
}

// file implements scalar.File. It parses texts in the formats of their source columns.
type file struct {
	forms  []*tabular.Form
	base   *calendar.Zone
	ofDays []*plan.Cast // see decideDays
}

func (f file) formOf(from sources) *tabular.Form {
	var forms []*tabular.Form
	for _, i := range from.columns {
		if i < len(f.forms) {
			forms = append(forms, f.forms[i])
		}
	}
	return tabular.Joined(forms, from.rewritten)
}

// Zone is part of scalar.File.
func (f file) Zone(x plan.Expr) *calendar.Zone {
	if zone := f.formOf(sourcesOf(x)).Zone; zone != nil {
		return zone
	}
	return f.base
}

// Reader is part of scalar.File. It parses numbers at full scale, and leaves rounding and range checks to the cast. TRY_CAST turns
// invalid text into null, but ambiguous text is still an error.
func (f file) Reader(cast *plan.Cast) func(scalar.Row, scalar.Value) (scalar.Value, error) {
	if slices.Contains(f.ofDays, cast) {
		return writtenDay(cast)
	}
	from, to := sourcesOf(cast.X), cast.T.Type
	if len(from.columns) == 0 && cast.X.Type().Kind != schema.KindFloat || to.Kind == schema.KindText {
		return nil
	}
	form, read := f.formOf(from), to
	if to.Kind == schema.KindInt || to.Kind == schema.KindDecimal {
		read = typing.AnyNumber.Type
	}
	return func(r scalar.Row, v scalar.Value) (scalar.Value, error) {
		if v.Kind != schema.KindText {
			if out, err := form.Cast(v, to, f.base); err == nil {
				return out, nil
			}
			return v, nil
		}
		out, err := form.Read(v.S, r.(*row).numbers(from.columns), read, f.base)
		if err != nil && !cast.Must && !errors.Is(err, tabular.ErrTwoReadings) {
			return v, nil
		}
		return out, err
	}
}
