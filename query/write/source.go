package write

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Setting is an option of a source or of a trigger's broker, with its values as texts.
type Setting struct {
	Name   string
	Values []string // at least one
	At     diag.Span
}

// Settings binds the options of a statement. known are the names that it may have, lists those of them that take several values.
func Settings(s ast.Stmt, settings []ast.Setting, known, lists []string, opt bind.Options) (all []Setting, err error) {
	for _, set := range settings {
		bound := Setting{Name: set.Name.Name, At: set.Name.At}
		switch {
		case !slices.Contains(known, bound.Name):
			return nil, diag.New(diag.Name, bound.At, "there is no option %s here", phrase.Name(bound.Name)).WithHint("the options are %s", phrase.List(known))
		case len(set.Values) > 1 && !slices.Contains(lists, bound.Name):
			return nil, diag.New(diag.Invalid, bound.At, "the option %s takes one value", bound.Name).WithHint("leave the others out")
		}
		for _, x := range set.Values {
			var text string
			if bound.Name == ast.SettingTime {
				text = print.Expr(x)
			} else if l, ok := x.(*ast.Literal); ok {
				text = l.Text
			} else if text, err = textOf(s, x, "the value of an option", opt); err != nil {
				return nil, err
			}
			bound.Values = append(bound.Values, text)
		}
		all = append(all, bound)
	}
	return all, nil
}

// CreateSource checks the name and the target of a source, and returns its URL, which is empty unless it reads a topic.
func CreateSource(s *ast.CreateSource, sch *schema.Schema, opt bind.Options) (url string, err error) {
	if err := checkName(s.Name.At, "a source", s.Name.Name, nil); err != nil {
		return "", err
	}
	if s.Into != nil {
		if err := checkSourceTarget(s, sch); err != nil {
			return "", err
		}
	}
	return textOf(s, s.URL, "the URL", opt)
}

func checkSourceTarget(s *ast.CreateSource, sch *schema.Schema) error {
	stored := []ast.Expr{s.Where, s.Time()}
	for _, a := range s.Map {
		stored = append(stored, a.X)
	}
	for _, expr := range stored {
		var param ast.Expr
		ast.Walk(expr, func(x ast.Expr) bool {
			if _, ok := x.(*ast.Param); ok {
				param = x
			}
			return param == nil
		})
		if param != nil {
			return diag.New(diag.Invalid, param.Span(), "the list of a source is stored, so it has no parameters").WithHint("write the value itself")
		}
	}
	if ev, exists := sch.Event(s.Into.Name); exists || s.Into.Name == bind.ContactsTable {
		return cmp.Or(CheckNotHistory(ev, s.Into.At), twice(s.Map))
	}
	if _, isLookup := sch.Table(s.Into.Name, false); isLookup {
		return diag.New(diag.Invalid, s.Into.At, "%s is a look-up, and a source writes contacts, events or objects", phrase.Name(s.Into.Name)).
			WithHint("load the look-up with COPY, or post its rows")
	}
	if _, err := Fit(sch, s.Into.Name, nil); err != nil {
		return err
	}
	return twice(s.Map)
}

// KeyOverlap returns for how many ms the old key of a source still opens it after ROTATE KEY.
func KeyOverlap(s *ast.ControlSource) (int64, error) {
	return overlapOf(s.Overlap, "key works", "works")
}
