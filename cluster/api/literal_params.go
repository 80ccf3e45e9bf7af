package api

import (
	"cmp"
	"maps"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// insertLiterals gives the execution a statement that has Request.Literals in the place of their parameters. A parameter keeps its value
// if it also stands where the grammar takes no expression, as in WITHIN $1.
func insertLiterals(x *execution) error {
	if len(x.req.Literals) == 0 {
		return nil
	}
	if x.tree.dialect == ast.Muster { // there a parameter without months is a duration, as 1d is
		x.req.Literals = maps.Clone(x.req.Literals)
		maps.DeleteFunc(x.req.Literals, func(name, _ string) bool { return x.req.Params[name].Kind == schema.KindDuration })
	}
	stmt, err := withLiterals(x.tree.stmt, x.tree.dialect, x.req.Literals)
	if err != nil {
		return err
	}
	x.tree = &parsed{stmt: stmt, dialect: x.tree.dialect, trees: x.tree.trees}
	used := bind.UsedParameters(stmt, x.req.Params)
	x.req.Params = maps.Clone(x.req.Params)
	for name := range x.req.Literals {
		if _, isUsed := used[name]; !isUsed {
			delete(x.req.Params, name)
		}
	}
	return nil
}

// withLiterals returns a statement with literals, which it reads in a dialect, in the place of some parameters.
func withLiterals(stmt ast.Stmt, dialect ast.Dialect, literals map[string]string) (_ ast.Stmt, err error) {
	if len(literals) == 0 {
		return stmt, nil
	}
	stmt = ast.Rewrite(stmt, func(x ast.Expr) ast.Expr {
		param, isParam := x.(*ast.Param)
		if !isParam || literals[param.Name] == "" {
			return nil
		}
		literal, refusal := parse.ConditionAtIn(literals[param.Name], param.At, dialect)
		err = cmp.Or(err, refusal)
		if refusal != nil {
			return nil
		}
		return &ast.Paren{X: literal, At: param.At}
	})
	return stmt, err
}
