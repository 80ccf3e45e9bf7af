package bind

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Parameters returns the names of a statement's parameters, without $, each once, in the order in which they
// are first written.
func Parameters(stmt ast.Stmt) []string {
	var out []string
	seen := map[string]bool{}
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			if name, ok := ast.ParamName(x); ok && !seen[name] {
				seen[name] = true
				out = append(out, name)
			}
			return true
		})
	}
	return out
}

// UsedParameters returns the subset of values that stmt uses, for a statement nested in another.
func UsedParameters(stmt ast.Stmt, values map[string]schema.Value) map[string]schema.Value {
	out := map[string]schema.Value{}
	for _, name := range Parameters(stmt) {
		if v, ok := values[name]; ok {
			out[name] = v
		}
	}
	return out
}

// CheckParameters rejects values for parameters that a statement does not have: a mistyped name would
// otherwise go unseen.
func CheckParameters(stmt ast.Stmt, values map[string]schema.Value) error {
	if len(values) == 0 {
		return nil
	}
	names := Parameters(stmt)
	unused := maps.Clone(values)
	for _, name := range names {
		delete(unused, name)
	}
	if len(unused) > 0 {
		return unusedParameterError(slices.Min(slices.Collect(maps.Keys(unused))), names, values)
	}
	return nil
}

func unusedParameterError(name string, names []string, values map[string]schema.Value) error {
	e := diag.New(diag.Invalid, diag.Span{}, "a value is given for $%s, which the statement does not have", phrase.Short(name))
	var missing []string
	for _, n := range names {
		if _, ok := values[n]; !ok {
			missing = append(missing, "$"+phrase.Short(n))
		}
	}
	switch {
	case len(missing) > 0:
		return e.WithHint("the statement waits for %s", missing[0])
	case len(names) == 0:
		return e.WithHint("it has no parameters; they are written $1 or $name")
	}
	return e.WithHint("leave it out")
}

// unknownTree binds a JSON $name that parse.WithTrees has not replaced. That serves only to describe a statement, with null as a sample.
func unknownTree(param *ast.Param, values map[string]schema.Value) (plan.Expr, error) {
	v, err := valueOf(param, values)
	if err == nil && v.S != "" {
		err = diag.New(diag.Invalid, param.At, "a JSON tree cannot be a parameter here").WithHint("write the tree in the place of $%s", phrase.Short(param.Name))
	}
	return typing.Unknown(), err
}
