package report

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// The planner reads all of WITH again for each subquery, which would take longer than the query if the rows of a table were in the text.
// So the text has a placeholder of VALUES for each table, and the rows are put into the finished plan.

// table is rows that a statement brings along. It must not be read while it is empty, as nothing then tells the types of its columns.
type table struct {
	name    string
	columns []string
	rows    [][]schema.Value
}

// instant is a TIMESTAMP in a table, ms.
type instant int64

// beforeAllEvents is earlier than the time of any event.
const beforeAllEvents = -1

func (s *statement) table(name string, columns ...string) *table {
	t := &table{name: name, columns: columns}
	s.tables = append(s.tables, t)
	return t
}

func (t *table) isEmpty() bool { return len(t.rows) == 0 }

// add takes a string, bool, instant, int or int64 for each column.
func (t *table) add(values ...any) {
	row := make([]schema.Value, len(values))
	for i, value := range values {
		row[i] = valueOf(value)
	}
	t.rows = append(t.rows, row)
}

func valueOf(value any) schema.Value {
	switch value := value.(type) {
	case string:
		return schema.Value{Kind: schema.KindText, S: value}
	case bool:
		if value {
			return schema.Value{Kind: schema.KindBool, I: 1}
		}
		return schema.Value{Kind: schema.KindBool}
	case instant:
		return schema.Value{Kind: schema.KindTimestamp, I: int64(value)}
	case int:
		return valueOf(int64(value))
	}
	return schema.Value{Kind: schema.KindInt, I: value.(int64)}
}

var placeholderOf = map[schema.Kind]string{schema.KindText: "''", schema.KindBool: "FALSE", schema.KindTimestamp: never, schema.KindInt: "0"}

// fewestPlaceholderRows keeps the planner from relying on a table having one row.
const fewestPlaceholderRows = 2

func (s *statement) tablesWithRows() []*table {
	return slices.DeleteFunc(slices.Clone(s.tables), (*table).isEmpty)
}

// placeholders returns a definition for each table. Each has one row more than the one before, by which fillTables tells them apart:
// a plan has no names of tables.
func (s *statement) placeholders() (definitions []string) {
	for i, t := range s.tablesWithRows() {
		values := make([]string, len(t.columns))
		for column, value := range t.rows[0] {
			values[column] = placeholderOf[value.Kind]
		}
		rows := slices.Repeat([]string{"(" + strings.Join(values, ", ") + ")"}, fewestPlaceholderRows+i)
		definitions = append(definitions, fmt.Sprintf("%s (%s) AS (VALUES %s)", t.name, strings.Join(t.columns, ", "), strings.Join(rows, ", ")))
	}
	return definitions
}

// fillTables replaces the placeholders in a plan.
func (s *statement) fillTables(tree *relational.Plan) error {
	tables := s.tablesWithRows()
	for _, op := range valuesIn(tree) {
		i := len(op.Rows) - fewestPlaceholderRows
		if i < 0 || i >= len(tables) || len(op.Columns) != len(tables[i].columns) {
			return errors.New("the plan of the report has VALUES that stand for none of its tables")
		}
		op.Rows = nil
		for _, row := range tables[i].rows {
			constants := make([]plan.Expr, len(row))
			for column, value := range row {
				constants[column] = &plan.Const{Value: value, T: plan.Of(value.Kind)}
			}
			op.Rows = append(op.Rows, constants)
		}
	}
	return nil
}

// valuesIn returns each VALUES of a plan once, with those in its CTEs and subqueries.
func valuesIn(tree *relational.Plan) (all []*relational.Values) {
	visited := map[relational.Operator]bool{}
	var visit func(relational.Operator)
	visit = func(op relational.Operator) {
		if visited[op] {
			return
		}
		visited[op] = true
		switch op := op.(type) {
		case *relational.Values:
			all = append(all, op)
		case *relational.CTEScan:
			visit(op.CTE.Input)
		}
		for _, input := range relational.Inputs(op) {
			visit(input)
		}
		for _, subquery := range tree.Subqueries(op) {
			visit(subquery.Input)
		}
	}
	visit(tree.Root)
	return all
}
