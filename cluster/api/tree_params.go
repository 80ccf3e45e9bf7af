package api

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// insertTrees gives the execution a statement that has a condition in the place of each JSON $name, and takes these parameters out of
// its request. It must come before the access check, which then sees the conditions as if they had been written.
func insertTrees(x *execution, memory *planMemory) error {
	if len(x.req.Params) == 0 {
		return nil
	}
	params := ast.TreeParams(x.tree.stmt)
	if len(params) == 0 {
		return nil
	}
	trees := map[string]string{}
	bytes := 0
	for _, p := range params {
		value, given := x.req.Params[p.Name]
		bytes += len(value.S)
		switch {
		case !given:
			return phrase.NoValue(p.At, p.Name)
		case value.Kind != schema.KindText:
			return diag.New(diag.Type, p.At, "JSON takes a tree as a text, and the value of $%s is none", phrase.Short(p.Name)).
				WithHint("send the tree as a string")
		case len(x.req.Text)+bytes > schema.MaxStatementBytes:
			return diag.New(diag.Limit, p.At, "with its JSON trees a statement is at most %d bytes long", schema.MaxStatementBytes).
				WithHint("save a tree as a segment, and write IN SEGMENT")
		}
		trees[p.Name] = value.S
	}
	// In a list of digits each byte is a token.
	if err := memory.add(int64(bytes) * parsedTokenBytes); err != nil {
		return err
	}
	reread, err := parseAgain(x, trees)
	if err != nil {
		return err
	}
	x.tree = reread

	remaining := slices.Sorted(slices.Values(bind.Parameters(reread.stmt)))
	x.req.Params = maps.Clone(x.req.Params)
	for name := range trees {
		if _, isValueToo := slices.BinarySearch(remaining, name); !isValueToo {
			delete(x.req.Params, name)
		}
	}
	return nil
}

// parseAgain returns a syntax tree of the statement that no other execution shares.
func parseAgain(x *execution, trees map[string]string) (*parsed, error) {
	if x.tree.converted {
		return &parsed{stmt: x.tree.stmt, trees: trees, converted: true}, nil
	}
	stmt, dialect, err := parse.WithTrees(x.req.Text, x.req.Dialect, trees)
	if err == nil {
		stmt, err = withLiterals(stmt, dialect, x.req.Literals)
	}
	return &parsed{stmt: stmt, dialect: dialect, trees: trees}, err
}

// asPostgreSQL returns what the expressions of a definition would be in a query of the dialect postgresql. The result must not be run.
func asPostgreSQL(x *execution) (ast.Stmt, error) {
	stmt, err := parse.AsPostgreSQL(x.req.Text, x.tree.trees)
	if err != nil {
		return nil, err
	}
	return withLiterals(stmt, ast.PostgreSQL, x.req.Literals)
}
