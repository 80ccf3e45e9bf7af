package eval

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// compiledPart is an expression that a Builder has added to a program. It may use the program's memo slots, so it works only with
// that program and its copies.
type compiledPart struct {
	form   partForm
	x      plan.Expr
	result any
}

// partForm tells apart the ways in which one expression can be compiled.
type partForm uint8

const (
	asExpr partForm = iota
	asValues
	asCondition
	asNegatedCondition
	asMember
)

// errLacksPart ends the use of a builder that reuses parts. It never reaches the caller of Build.
var errLacksPart = errors.New("the first shard has not compiled this expression")

// part compiles x, or returns what the first shard has made of it if the builder reuses parts.
func part[T any](b *Builder, form partForm, x plan.Expr, compile func() (T, error)) (result T, err error) {
	if !b.reuses {
		result, err = compile()
		b.parts = append(b.parts, compiledPart{form, x, result})
		return result, err
	}
	// All shards ask in the same order, so the search nearly always ends at once.
	at := slices.IndexFunc(b.parts, func(p compiledPart) bool { return p.form == form && p.x == x })
	if at < 0 {
		b.lacksPart = true
		return result, errLacksPart
	}
	result = b.parts[at].result.(T)
	b.parts = b.parts[at+1:]
	return result, nil
}
