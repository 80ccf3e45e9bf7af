package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// StepCondition checks the condition of a later step of a trigger. It returns its canonical text, and what it names.
func StepCondition(s *ast.CreateTrigger, where ast.Expr, sch *schema.Schema, opt bind.Options) (string, *names.Needs, error) {
	if s.Event != nil {
		stored, err := bind.StoreEventTrigger(&ast.TriggerEvent{Name: s.Event.Name, As: s.Event.As, Where: where}, nil, sch, opt)
		if err != nil {
			return "", nil, err
		}
		return stored.Where, stored.Needs, nil
	}
	condition, err := bind.Inline(where, sch, opt)
	if err != nil {
		return "", nil, err
	}
	needs, err := bind.Stored(condition, sch, opt)
	if err != nil {
		return "", nil, err
	}
	_, err = bind.NewFields([]ast.Item{{X: condition, At: where.Span()}}, sch, opt) // it is evaluated as a field is
	return print.Expr(condition), needs, err
}

// ExpectedTriggerVersion returns the option if_version of a trigger.
func ExpectedTriggerVersion(s *ast.CreateTrigger, opt bind.Options) (string, error) {
	return textOf(s, s.IfVersion, "a version", opt)
}
