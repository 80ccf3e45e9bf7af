// Package lenient keeps a named value that cannot be computed from failing a read that does not name it, such as SELECT * or DESCRIBE
// contacts. The value is null there, with a warning. It runs no plan itself and checks no roles.
package lenient

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Unnamed returns bind.Options.Unnamed for a statement as it was written. It is nil unless that is a SELECT, or explains one.
func Unnamed(stmt ast.Stmt, sch *schema.Schema) func(value string) bool {
	if explain, ok := stmt.(*ast.Explain); ok {
		stmt = explain.Stmt
	}
	sel, ok := stmt.(*ast.Select)
	if !ok || len(sch.Values) == 0 {
		return nil
	}
	words := sync.OnceValue(func() map[string]bool { return wordsOf(print.Stmt(sel)) })
	return func(value string) bool {
		lastPart := value[strings.LastIndexByte(value, '.')+1:]
		return !words()[value] && !words()[lastPart]
	}
}

func wordsOf(text string) map[string]bool {
	words := map[string]bool{}
	tokens, _ := lex.All(text) // a printed tree has only valid tokens
	for _, t := range tokens {
		word := text[t.Start:t.End]
		if strings.HasPrefix(word, `"`) {
			word = lex.Unquote(word)
		}
		words[word] = true
	}
	return words
}

// Failure says whether an error is that of a value which cannot be computed, and why.
func Failure(err error) (why string, ok bool) {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Code != diag.Overflow && known.Code != diag.Invalid && known.Code != diag.Type {
		return "", false
	}
	return known.Msg, true
}

// Reader finds the forms in which named values can be read.
type Reader struct {
	Warn func(string)
}

// Value calls read with the expression of a named value. If that fails for some contacts, it calls it with one that is null for those,
// which is slower. If that fails too, as a rank by such a value does, it calls it with null.
func (r Reader) Value(name string, x plan.Expr, read func(plan.Expr) error) error {
	err := read(x)
	why, failed := Failure(err)
	if !failed {
		return err
	}
	err = read(plan.NamedTry.Call(x.Type(), x))
	if err == nil {
		r.Warn(phrase.Name(name) + " is null where it cannot be computed: " + why)
	}
	if _, failed = Failure(err); !failed {
		return err
	}
	err = read(&plan.Const{T: x.Type()})
	if err == nil {
		r.Warn(phrase.Name(name) + " is null, because it cannot be computed: " + why)
	}
	return err
}

// Columns returns a plan in which some columns, which are named values, do not fail. probe runs a plan and drops its rows. The plan that
// is given stays as it is.
func (r Reader) Columns(q *plan.Query, columns []int, probe func(*plan.Query) error) (*plan.Query, error) {
	err := probe(narrowed(q, columns...))
	if _, failed := Failure(err); !failed {
		return q, err
	}
	out := *q
	out.Items = slices.Clone(q.Items)
	for _, i := range columns {
		item := &out.Items[i]
		err := r.Value(item.Name, item.X, func(x plan.Expr) error {
			item.X = x
			return probe(narrowed(&out, i))
		})
		if err != nil {
			return nil, err
		}
	}
	out.DropUnusedRelatives()
	return &out, nil
}

// narrowed returns a plan of the same rows with only some of the columns.
func narrowed(q *plan.Query, columns ...int) *plan.Query {
	out := *q
	out.Items = nil
	out.Order = nil
	out.Visible = len(columns)
	for _, i := range columns {
		out.Items = append(out.Items, q.Items[i])
	}
	for _, term := range q.Order {
		out.Order = append(out.Order, plan.Order{Item: len(out.Items), Desc: term.Desc})
		out.Items = append(out.Items, q.Items[term.Item])
	}
	out.DropUnusedRelatives()
	return &out
}
