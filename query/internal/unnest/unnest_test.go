package unnest_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/flat.txt anew")

func shop(t *testing.T) *schema.Schema {
	t.Helper()
	text, whole := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindInt}
	sch, err := write.AddAttributes(schema.New(1, "shop", schema.BaseOptions{}), []schema.Attribute{{Name: "plan", Type: text}, {Name: "age", Type: whole}})
	for _, event := range []string{"buy", "refund"} {
		if err == nil {
			sch, err = write.AddEvent(sch, event, []schema.Property{{Name: "sku", Type: text}, {Name: "amount", Type: whole}})
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	sch.Tables = []schema.Table{{ID: 1, Name: "products", Key: "sku", Columns: []schema.Column{{Name: "brand", Type: text}, {Name: "price", Type: whole}}}}
	return sch
}

func mustParse(t *testing.T, text string) ast.Stmt {
	t.Helper()
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatalf("%.200s: %v", text, err)
	}
	return stmt
}

// TestFlat holds each statement of testdata/flat.txt to what it becomes, or to its refusal. What it becomes must bind and stay as it is
// when it is rewritten again, and the tree that was passed in must not change. The answers are compared with SQLite's in engine/enginetest.
func TestFlat(t *testing.T) {
	const file = "testdata/flat.txt"
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	sch := shop(t)
	blocks := strings.Split(strings.TrimSpace(string(raw)), "\n\n")
	for i, block := range blocks {
		if strings.HasPrefix(block, "#") {
			continue
		}
		text, want, _ := strings.Cut(block, "\n")
		got := outcome(t, text, sch)
		if got != want && !*rewrite {
			t.Errorf("%s\n   is %s\n want %s", text, got, want)
		}
		blocks[i] = text + "\n" + got
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(strings.Join(blocks, "\n\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func outcome(t *testing.T, text string, sch *schema.Schema) string {
	t.Helper()
	stmt := mustParse(t, text)
	flat, err := unnest.Statement(stmt, sch)
	if after := print.Stmt(stmt); after != print.Stmt(mustParse(t, text)) {
		t.Errorf("%s was changed to %s", text, after)
	}
	if refusal, ok := errors.AsType[*diag.Error](err); ok {
		return strings.TrimSpace(fmt.Sprintf("%s %s", refusal.Code, refusal.Reason)) + ": " + refusal.Error()
	}
	if _, err := bind.Query(flat, sch, bind.Options{}); err != nil && ast.TraitsOf(flat).Query {
		t.Errorf("%s does not bind as %s: %v", text, print.Stmt(flat), err)
	}
	if again, err := unnest.Statement(flat, sch); err != nil || print.Stmt(again) != print.Stmt(flat) {
		t.Errorf("%s does not stay %s: %v", text, print.Stmt(flat), err)
	}
	return print.Stmt(flat)
}

// TestLimits sends names of WITH that double a statement, that are too many, and that nest too deeply together.
func TestLimits(t *testing.T) {
	chain := func(n int, next string) string {
		var text strings.Builder
		text.WriteString("WITH t0 AS (SELECT * FROM contacts WHERE age > 1)")
		for i := range n {
			fmt.Fprintf(&text, ", t%d AS (%s)", i+1, strings.ReplaceAll(next, "@", fmt.Sprint("t", i)))
		}
		return fmt.Sprintf("%s SELECT * FROM t%d", &text, n)
	}
	for name, text := range map[string]string{
		"doubling": chain(60, "SELECT id FROM contacts WHERE id IN (SELECT id FROM @) OR id IN (SELECT id FROM @)"),
		"many":     chain(1000, "SELECT * FROM @"),
		"deep":     chain(500, strings.Repeat("SELECT * FROM (", 50)+"SELECT * FROM @"+strings.Repeat(")", 50)),
	} {
		_, err := unnest.Statement(mustParse(t, text), shop(t))
		if refusal, ok := errors.AsType[*diag.Error](err); !ok || refusal.Code != diag.Limit {
			t.Errorf("%s: %v, want LIMIT", name, err)
		}
	}
}
