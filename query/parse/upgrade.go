package parse

import "github.com/musterdb/muster/query/ast"

// OlderStatement is Statement for a text of data format 18 or earlier, which may have an AND or OR directly after the condition of AMONG.
func OlderStatement(text string) (ast.Stmt, error) {
	s, err := scanText(text)
	if err != nil {
		return nil, err
	}
	s.isOlder = true
	return s.statement(ast.Muster)
}
