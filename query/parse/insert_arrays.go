package parse

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// Django sends many rows as one array for each column: SELECT * FROM UNNEST(('{a,b}')::text[], ('{1,2}')::bigint[]). Plans have no
// arrays, so the tree has the rows of VALUES that this stands for. If an array is a parameter, it has the single row
// (unnest($1), unnest($2)), which is expanded when the statement is bound.

func (p *parser) unnestedRowsAhead() bool {
	return p.is("SELECT") && isPunct(p.ahead(1), "*") && isWord(p.ahead(2), "FROM") && isWord(p.ahead(3), "UNNEST") && isPunct(p.ahead(4), "(")
}

func (p *parser) unnestedRows() ([]ast.ValuesRow, error) {
	p.back(p.at + 4)
	open := spanOf(p.advance())
	arrays, err := listOf((*parser).sum)(p)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(arrays, isParameter) {
		return []ast.ValuesRow{rowOfArrays(arrays)}, p.close(")", open)
	}
	var rows []ast.ValuesRow
	for _, array := range arrays {
		column := writtenArray(array)
		if column == nil || len(column.Args) == 0 || rows != nil && len(column.Args) != len(rows) {
			return nil, syntax(array.Span(), "UNNEST takes arrays of equal length that are written out").hint("write VALUES (…), (…)")
		}
		if rows == nil {
			rows = make([]ast.ValuesRow, len(column.Args))
		}
		for i, x := range column.Args {
			rows[i].Values = append(rows[i].Values, x)
		}
	}
	return rows, p.close(")", open)
}

func isParameter(x ast.Expr) bool {
	_, ok := ast.Bare(x).(*ast.Param)
	return ok
}

func rowOfArrays(arrays []ast.Expr) (row ast.ValuesRow) {
	for _, array := range arrays {
		at := array.Span()
		array = ast.Bare(array)
		if written := writtenArray(array); written != nil {
			array = written
		}
		row.Values = append(row.Values, &ast.Call{Fn: ast.Ident{Name: "unnest", At: at}, Args: []ast.Expr{array}, At: at})
	}
	return row
}

// writtenArray returns ARRAY[…] or '{…}' as the former, and nil for anything else.
func writtenArray(x ast.Expr) *ast.Call {
	text := textLiteral(ast.Bare(x))
	if text == nil {
		return ast.CallOf(ast.Bare(x), "array", "set")
	}
	elements, ok := arrayElements(text.Text, text.At)
	if !ok || len(elements) > schema.MaxListValues {
		return nil
	}
	return &ast.Call{Fn: ast.Ident{Name: "array", At: text.At}, Args: elements, At: text.At}
}
