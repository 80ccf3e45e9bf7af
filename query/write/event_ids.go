package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// QuestionOfEventID asks about rows whose id belongs to an event of their contact with other values.
const QuestionOfEventID diag.QuestionCode = "event_id_conflict"

// IDConflict returns the error for such a row.
func IDConflict(ev *schema.EventType) *diag.Error {
	id := idName(ev)
	return diag.New(diag.Exists, diag.Span{}, "the contact has an event %s with this %s and other values", phrase.Name(ev.Name), phrase.Name(id)).
		WithHint("give each event its own id, or keep every row with %s; to correct the stored event, delete it first", dropIDStatement(ev)).
		Because(diag.DuplicateKey).
		Asking(&diag.Question{Code: QuestionOfEventID, Columns: []string{id}, Answers: []diag.Answer{{
			Name: "keep_all", Meaning: "Different events share an id, as the lines of an order do", Statement: dropIDStatement(ev),
		}}})
}

// MessageMetadata is the name under which a mapping reads what a source knows of a record beside its content.
const MessageMetadata = "_record"

// dependsOnArrival says whether a retry of the same row may give an expression another value. x may be nil.
func dependsOnArrival(x ast.Expr) (depends bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Call:
			depends = depends || x.Fn.Name == "now" || x.Fn.Name == "today"
		case *ast.Name:
			depends = depends || ast.ClockFunction(x) != "" || len(x.Parts) > 1 && x.Parts[0].Name == MessageMetadata && x.Parts[1].Name != "key"
		}
		return !depends
	})
	return depends
}

// idCheckOf returns how the events that some assignments make are compared with stored ones. time is nil if they are dated on arrival.
func idCheckOf(ev *schema.EventType, time ast.Expr, assigns []ast.Assign) *schema.IDCheck {
	check := &schema.IDCheck{ComparesTimes: time != nil && !dependsOnArrival(time)}
	for _, a := range assigns {
		if p, exists := ev.Prop(ast.Dotted(a.Name.Parts)); exists && dependsOnArrival(a.X) {
			check.Ignored = append(check.Ignored, p.ID)
		}
	}
	return check
}

// IDCheck returns how the inserted events are compared with stored ones. It is nil for a type with an ID, which to INSERT is a unique key.
func (p *InsertPlan) IDCheck() *schema.IDCheck {
	if !p.HasEvents() || p.Event.HasID {
		return nil
	}
	check := &schema.IDCheck{}
	for i, column := range p.Columns {
		switch ofArrival := p.dependsOnArrival(i); {
		case column.ID == uint32(schema.PropTime):
			check.ComparesTimes = !ofArrival
		case ofArrival:
			check.Ignored = append(check.Ignored, schema.PropID(column.ID))
		}
	}
	return check
}

func (p *InsertPlan) dependsOnArrival(column int) bool {
	if q := p.stmt.Query; q != nil {
		return len(q.Items) == len(p.Columns) && dependsOnArrival(q.Items[column].X)
	}
	return slices.ContainsFunc(p.stmt.Rows, func(row ast.ValuesRow) bool {
		return dependsOnArrival(row.Values[column]) || isDefault(row.Values[column]) && p.isStamp(p.Columns[column])
	})
}
