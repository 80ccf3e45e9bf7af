package relational

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

var rewrite = flag.Bool("rewrite", false, "write the plans of testdata/plans.txt again; read them before they are committed")

func shopSchema() *schema.Schema {
	text, integer := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindInt}
	s := schema.New(1, "shop", schema.BaseOptions{})
	s.Attrs = append(s.Attrs,
		schema.Attribute{ID: schema.FirstAttrID, Name: "city", Type: text},
		schema.Attribute{ID: schema.FirstAttrID + 1, Name: "age", Type: integer})
	s.Events = []schema.EventType{{ID: 1, Name: "buy", Props: []schema.Property{
		{ID: schema.FirstPropID, Name: "store", Type: text},
		{ID: schema.FirstPropID + 1, Name: "qty", Type: integer},
	}}}
	return s
}

// TestGoldenPlans compares plans with a file of paragraphs. Each has a comment, a statement, and the statement's plan.
func TestGoldenPlans(t *testing.T) {
	const golden = "testdata/plans.txt"
	text, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	var paragraphs []string
	for want := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		lines := strings.Split(want, "\n")[:2]
		stmt, dialect, err := parse.StatementIn(lines[1], ast.PostgreSQL)
		if err != nil {
			t.Fatalf("%s: %v", lines[1], err)
		}
		p, err := PlanSelect(t.Context(), stmt.(*ast.Select), shopSchema(), bind.Options{Dialect: dialect})
		if err != nil {
			t.Fatalf("%s: %v", lines[1], err)
		}
		got := withNames(p, strings.Join(appendTree(lines, p, p.Root, "  "), "\n"))
		if got != want && !*rewrite {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		// The rules of access see only the pieces that are listed.
		if scans := strings.Count(got, " Scan "); scans != len(p.Pieces) {
			t.Errorf("%s has %d scans, and lists %d pieces", lines[1], scans, len(p.Pieces))
		}
		paragraphs = append(paragraphs, got)
	}
	if *rewrite {
		if err := os.WriteFile(golden, []byte(strings.Join(paragraphs, "\n\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// withNames writes what is stored by its name, and the column 3 of the statement as #3.
func withNames(p *Plan, text string) string {
	pairs := []string{"clock 0 ", "", "attr16", "city", "attr17", "age", "attr1", "id", "event1", "buy", "prop1.16", "store", "prop1.17", "qty"}
	for id, column := range p.Columns {
		pairs = append(pairs, plan.String(column.Ref), fmt.Sprint("#", id))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

func appendTree(lines []string, p *Plan, op Operator, indent string) []string {
	lines = append(lines, indent+describeOperator(op))
	for _, input := range Inputs(op) {
		lines = appendTree(lines, p, input, indent+"  ")
	}
	for _, sub := range p.Subqueries(op) {
		lines = append(lines, fmt.Sprintf("%s  Subquery outer=%v", indent, sub.Outer))
		lines = appendTree(lines, p, sub.Input, indent+"    ")
	}
	return lines
}

func describeOperator(op Operator) string {
	words := []string{strings.TrimPrefix(fmt.Sprintf("%T", op), "*relational.")}
	switch op := op.(type) {
	case *Scan:
		words = append(words, strings.Fields(op.Query.String())...)
	case *Join:
		words = append(words, fmt.Sprintf("keepLeft=%t keepRight=%t", op.KeepLeft, op.KeepRight))
	case *LateralJoin:
		words = append(words, fmt.Sprintf("keepLeft=%t", op.KeepLeft))
	case *Sort:
		words = append(words, fmt.Sprintf("limit=%d", op.Limit))
	case *Limit:
		words = append(words, fmt.Sprintf("count=%d offset=%d", op.Count, op.Offset))
	}
	_, exprs, writes := op.parts()
	for _, x := range exprs {
		words = append(words, plan.String(x))
	}
	if len(writes) > 0 {
		words = append(words, fmt.Sprint("-> ", writes))
	}
	return strings.Join(words, " ")
}
