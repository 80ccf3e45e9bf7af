package session

import (
	"errors"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
)

// NamingDialect adds a hint to the syntax error of a statement that the dialect postgresql can parse. The server, which gives that hint
// for other errors, never gets such a statement.
func NamingDialect(text string, err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	stmt, _, refusal := parse.StatementIn(text, ast.PostgreSQL)
	if _, isCount := stmt.(*ast.Count); isCount || refusal != nil { // who writes COUNT does not mean PostgreSQL's SQL
		return err
	}
	return new(*known).WithHint("%s", phrase.JoinHints(known.Hint, "use the dialect postgresql, which has this syntax: "+diag.ChoosingDialect))
}
