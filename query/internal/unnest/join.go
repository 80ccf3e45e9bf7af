package unnest

import "github.com/musterdb/muster/query/ast"

// joined returns a SELECT over a join as one over a table.
func (f *flattener) joined(s *ast.Select) (*ast.Select, error) {
	return nil, f.noJoin(s.Source.Join)
}
