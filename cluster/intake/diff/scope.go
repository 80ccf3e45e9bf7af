package diff

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// scope is the constants of a statement, such as store = 'Paris'. They name the source of its rows: events with other values are
// neither compared nor replaced. Batch labels leave it (meaning.go).
type scope struct {
	columns []Column
	values  []schema.Value
}

// with returns the scope with one more constant.
func (s scope) with(name string, value schema.Value) scope {
	column := Column{Name: name, Type: value.Type()}
	if value.Null() {
		column.Type = schema.Type{Kind: schema.KindText}
	}
	return scope{append(slices.Clip(s.columns), column), append(slices.Clip(s.values), value)}
}

// without returns the scope without some constants.
func (s scope) without(isDropped func(name string) bool) (rest scope) {
	for i, constant := range s.columns {
		if !isDropped(constant.Name) {
			rest = rest.with(constant.Name, s.values[i])
		}
	}
	return rest
}

func (s scope) has(name string) bool {
	return slices.ContainsFunc(s.columns, func(c Column) bool { return c.Name == name })
}

// question counts or lists the events of the scope in a span.
func (s scope) question(kind match.Kind, target string, span match.Span) *Question {
	return &Question{Kind: kind, Target: target, Span: span, Columns: s.columns, Scope: s.values}
}

// and returns the scope that has the constants of both.
func (s scope) and(other scope) scope {
	return scope{slices.Concat(s.columns, other.columns), slices.Concat(s.values, other.values)}
}

// count counts the events of a scope among those of the rows' sources.
func (e *events) count(ctx context.Context, of scope, span match.Span) (*Answer, error) {
	total := &Answer{}
	for _, source := range e.rowSources {
		counted, err := e.Ask(ctx, of.and(source).question(match.AskCount, e.Stmt.Target.Name, span))
		if err != nil {
			return nil, err
		}
		total.Count += counted.Count
		total.Unlabelled = max(total.Unlabelled, counted.Unlabelled) // each source has counted them
	}
	return total, nil
}

// scopeColumns returns the compared columns that are constants or sources.
func (e *events) scopeColumns() (set match.ColumnSet) {
	for c, column := range e.columns {
		if column.Scope {
			set |= match.SetOf(c)
		}
	}
	return set
}

// constants evaluates the expressions of a statement that read no column.
type constants struct {
	sch  *schema.Schema
	with bind.Options
	zone *calendar.Zone // of texts that are times
}

// value evaluates x as a value of the field's type. If x cannot be assigned to that type, for example before the load creates or
// widens the field, it keeps its own.
func (c constants) value(x ast.Expr, name string, typ schema.Type) (schema.Value, error) {
	binder, err := bind.OverColumns(nil, c.sch, c.with)
	if err != nil {
		return schema.Value{}, err
	}
	operand, err := binder.Operand(x)
	if err != nil {
		return schema.Value{}, err
	}
	bound := operand.E
	if typ.Storable() {
		if assigned, err := binder.Assigned(name, typ, operand); err == nil {
			bound = assigned
		}
	}
	compiled, err := scalar.Compile(bound, scalar.Env{Clock: c.with.Clock, Zone: c.zone})
	if err != nil {
		return schema.Value{}, err
	}
	value, err := compiled.Value(nil)
	if err != nil {
		return schema.Value{}, diag.New(diag.Invalid, x.Span(), "%s cannot be computed: %v", phrase.Name(name), err)
	}
	return scalar.Output(value, bound.Type())
}

// instant returns an end of the range to replace, in ms.
func (c constants) instant(option *ast.Option) (int64, error) {
	name, text := option.Key.Name, option.Value
	if option.X != nil {
		if reads := inputsOf(option.X); reads.column || reads.rowNumber {
			return 0, diag.New(diag.Invalid, option.At, "%s is a day or an instant, and cannot depend on the rows", name).
				WithHint("write it like '2026-01-31', today() - 7d or $since")
		}
		value, err := c.value(option.X, name, schema.Type{})
		if err != nil || value.Kind == schema.KindTimestamp {
			return value.I, err
		}
		text = string(scalar.AppendText(nil, value))
	}
	ms, err := scalar.ParseInstant(text, c.zone)
	if err != nil {
		return 0, diag.New(diag.Invalid, option.At, "%s is a day or an instant: %v", name, err)
	}
	return ms, nil
}

// scopeOf computes the constants from the statement alone, because a file without rows has a scope too.
func (c constants) scopeOf(stmt *ast.CopyFrom, event *schema.EventType) (s scope, _ error) {
	for _, assign := range stmt.Map {
		name := ast.Dotted(assign.Name.Parts)
		if name == "contact" || name == "time" || name == "event_id" || originOf(stmt, name) != fromConstant {
			continue
		}
		prop, _ := event.Prop(name)
		value, err := c.value(assign.X, name, prop.Type)
		if err != nil {
			return s, err
		}
		// The mapping leaves out what no property can hold.
		if value.Null() || value.Type().Storable() {
			s = s.with(name, value)
		}
	}
	return s, nil
}

// origin says where the statement takes a property from.
type origin int

const (
	fromFile     origin = iota
	fromConstant        // such as campaign = 'one'; events with another value are other events
	fromLoad            // now(), today() or row_number(), which describe the load rather than the event
)

// originOfColumn is originOf under the type's declarations, and also for folders. A source counts as a constant, though each row may
// have its own.
func (e *events) originOfColumn(name string) origin {
	from := originOf(e.Stmt, name)
	switch {
	case from == fromLoad:
	case e.isSource(name):
		return fromConstant
	case e.isPartition(name):
		return e.originOfLabelFolder(name)
	case e.isDeclaredLabel(name) && e.Options.Replaces(): // the event gets the new label
		return fromFile
	case e.isDeclaredLabel(name):
		return fromLoad
	}
	return from
}

func originOf(stmt *ast.CopyFrom, name string) origin {
	for _, assign := range stmt.Map {
		if !strings.EqualFold(ast.Dotted(assign.Name.Parts), name) {
			continue
		}
		reads := inputsOf(assign.X)
		switch {
		case reads.column:
			return fromFile
		case reads.clock, reads.rowNumber:
			return fromLoad
		}
		return fromConstant
	}
	return fromFile
}

// inputs is what an expression depends on.
type inputs struct{ column, clock, rowNumber bool }

func inputsOf(x ast.Expr) (reads inputs) {
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Name:
			name := strings.ToLower(ast.Dotted(x.Parts))
			isClock := name == "current_date" || name == "current_timestamp"
			reads.clock = reads.clock || isClock
			reads.column = reads.column || !isClock
		case *ast.Call:
			reads.clock = reads.clock || x.Fn.Name == "now" || x.Fn.Name == "today"
			reads.rowNumber = reads.rowNumber || x.Fn.Name == "row_number"
		}
		return true
	})
	return reads
}
