package parse

import (
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
)

const insertShape = "INSERT INTO table (column, …) VALUES (value, …), … | SELECT … [ON CONFLICT [(id)] DO NOTHING | DO UPDATE SET column = value, …] [RETURNING column, …]"

var (
	insertForm = &form{insertShape,
		[]clause{{words: "INSERT"}, {words: "INTO", need: true}, {words: "VALUES", joins: ","}, {words: "ON CONFLICT"}, returningClause},
		production[insertStmt](), nil}
	insertedSelect  = &form{shape: insertShape, clauses: selectClauses}
	returningClause = clause{words: "RETURNING", joins: ",", silent: true}
)

type insertStmt struct {
	Into       insertedTableHook `parser:"'INSERT' 'INTO' @@"`
	Rows       insertedRowsHook  `parser:"( 'VALUES' @@"`
	Query      insertedQueryHook `parser:"| @@ )"`
	OnConflict onConflictHook    `parser:"( 'ON' 'CONFLICT' @@ )?"`
	Returning  itemsHook         `parser:"( 'RETURNING' @@ )?"`
}

func (s *insertStmt) node() (ast.Stmt, error) {
	return &ast.Insert{
		Base: s.Into.base, Table: s.Into.table, As: s.Into.alias, Columns: s.Into.columns, Rows: append(s.Rows.rows, s.Query.rows...), Query: s.Query.query,
		OnConflict: s.OnConflict.clause, Returning: returningOf(s.Returning),
	}, nil
}

func returningOf(items itemsHook) *ast.Returning {
	if len(items.L) == 0 {
		return nil
	}
	return &ast.Returning{Items: items.L}
}

// insertedQueryHook is a query, or the rows that it stands for.
type insertedQueryHook struct {
	query *ast.Select
	rows  []ast.ValuesRow
}

func (h *insertedQueryHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, h, func(p *parser) (source insertedQueryHook, err error) {
		switch {
		case p.unnestedRowsAhead():
			source.rows, err = p.unnestedRows()
		case p.is("SELECT"), p.is("WITH"), p.bracketsAroundQuery(0):
			source.query, err = p.query(insertedSelect)
			if err == nil && source.query.AsOf != nil {
				err = syntax(source.query.AsOf.Span(), "a write reads the present").hint("leave AS OF out")
			}
		default:
			err = p.expected("VALUES or SELECT").suggest("VALUES", "SELECT").or("the form is " + insertShape)
		}
		return source, err
	})
}

// insertedTableHook is a table with a list of its columns.
type insertedTableHook struct {
	base    *ast.Ident
	table   ast.Ident
	alias   *ast.Ident
	columns []ast.Ident
}

func (h *insertedTableHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, h, func(p *parser) (into insertedTableHook, err error) {
		into.base, into.table, err = p.writtenTableName("contacts or the name of an event")
		if err == nil && p.takeWords("AS") {
			into.alias = new(ast.Ident)
			*into.alias, err = p.ident("a name after AS")
		}
		if err == nil {
			into.columns, err = p.columnNames()
		}
		return into, err
	})
}

type insertedRowsHook struct{ rows []ast.ValuesRow }

func (h *insertedRowsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.rows, listOf((*parser).valuesRow))
}

// onConflictHook is what follows ON CONFLICT.
type onConflictHook struct{ clause *ast.OnConflict }

func (h *onConflictHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.clause, (*parser).onConflict)
}

func (p *parser) onConflict() (_ *ast.OnConflict, err error) {
	clause := &ast.OnConflict{}
	if p.punct("(") {
		clause.Key, err = p.columnNames()
	} else if p.takeWords("ON", "CONSTRAINT") {
		clause.Constraint = new(ast.Ident)
		*clause.Constraint, err = p.ident("the name of a constraint")
	}
	switch {
	case err != nil, p.takeWords("DO", "NOTHING"):
	case p.takeWords("DO", "UPDATE", "SET"):
		clause.Set, err = listOf((*parser).assign)(p)
		if err == nil && p.takeWords("WHERE") {
			clause.Where, err = p.condition()
		}
	default:
		err = p.expected("DO NOTHING or DO UPDATE SET").hint("write ON CONFLICT (id) DO UPDATE SET age = excluded.age")
	}
	return clause, err
}
