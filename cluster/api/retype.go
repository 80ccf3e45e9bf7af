package api

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// retype runs ALTER … TYPE of the attribute or property n. begin returns a schema in which the conversion is begun.
func retype[S ast.Stmt](ctx context.Context, x *execution, stmt S, n ast.Ident, begin func(S, *schema.Schema) (*schema.Schema, error)) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	sch, followers, err := x.redefine(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, *follow.Renaming, error) {
		// The error about values that do not fit quotes them, so the mask is checked under exactly the schema that is converted.
		if err := x.policy(now).Mask.CheckStatement(stmt); err != nil {
			return nil, nil, err
		}
		next, err := begin(stmt, now)
		return next, nil, err
	})
	var misfit *node.MisfitError
	if errors.As(err, &misfit) {
		return misfitError(misfit, n)
	}
	if err != nil {
		return err
	}
	return x.to.Message(fmt.Sprintf("%s is %s now%s", phrase.Name(n.Name), typeNow(stmt, sch, n.Name), followers))
}

// checksRetype returns the check of ALTER … TYPE.
func checksRetype[S ast.Stmt](begin func(S, *schema.Schema) (*schema.Schema, error)) func(*execution, S, *schema.Schema, bind.Options) error {
	return func(x *execution, stmt S, sch *schema.Schema, _ bind.Options) error {
		next, err := begin(stmt, sch)
		if err != nil {
			return err
		}
		return x.checkFollowers(sch, next, nil)
	}
}

func typeNow(stmt ast.Stmt, sch *schema.Schema, name string) schema.Type {
	if s, ok := stmt.(*ast.AlterEvent); ok {
		if ev, ok := sch.Event(s.Name.Name); ok {
			p, _ := ev.Prop(name)
			return p.Type
		}
	}
	a, _ := sch.Attr(name)
	return a.Type
}

// misfitError says how many values do not fit the new type, shows some of them, and says what can be done.
func misfitError(e *node.MisfitError, n ast.Ident) error {
	m := e.Misfits[0]
	var to schema.Type
	for _, c := range e.Schema.Conversions {
		if c.Event == m.Event && c.To == m.To {
			to = c.Type
		}
	}
	count := fmt.Sprintf("%d values of %s do", m.N, phrase.Name(n.Name))
	some := make([]string, len(m.Shown))
	if m.N == 1 {
		count = "1 value of " + phrase.Name(n.Name) + " does"
	}
	for i, v := range m.Shown {
		some[i] = shownMisfit(v)
	}
	more := ""
	if m.N > uint64(len(some)) {
		more = ", …"
	}
	return diag.New(diag.Invalid, n.At, "%s not fit %s: %s%s; nothing was changed", count, to, strings.Join(some, ", "), more).
		WithHint("correct them, or add ON ERROR NULL: numbers are rounded then, and every other value that does not fit is lost")
}

func shownMisfit(v change.Misfit) string {
	return phrase.Text(string(scalar.AppendText(nil, v.Value))) + " of " + phrase.Text(v.Contact)
}
