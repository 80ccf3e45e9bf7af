package write_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

func edit(t *testing.T, text string, sch *schema.Schema) (*schema.Schema, error) {
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatal(err)
	}
	switch s := stmt.(type) {
	case *ast.CreateAttribute:
		return write.CreateAttribute(s, sch)
	case *ast.CreateEvent:
		return write.CreateEvent(s, sch)
	case *ast.Rename:
		return write.Rename(s, sch)
	case *ast.Drop:
		return write.Drop(s, sch)
	case *ast.Upsert:
		p, err := write.Upsert(s, sch, bind.Options{})
		if err != nil {
			return nil, err
		}
		return write.AddAttributes(sch, p.NewAttrs)
	}
	t.Fatalf("%s edits no schema", text)
	return nil, nil
}

// declared lists the attributes and types of events that users have made, each with its id.
func declared(sch *schema.Schema) string {
	var parts []string
	for _, a := range sch.Attrs[len(schema.New(1, "", schema.BaseOptions{}).Attrs):] {
		parts = append(parts, fmt.Sprint(a.ID, " ", a.Name, " ", a.Type))
	}
	for _, e := range sch.Events {
		parts = append(parts, fmt.Sprint("event ", e.ID, " ", e.Name))
	}
	return strings.Join(parts, ", ")
}

// TestSchemaEdits holds that an id follows its name and is never given again, and that an edit leaves the schema before it
// alone, which running statements still read. The plans and errors of single statements are in query/bind/testdata/writes.txt.
func TestSchemaEdits(t *testing.T) {
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	for _, c := range [][2]string{
		{"CREATE ATTRIBUTE age INT", "16 age INT"},
		{"CREATE ATTRIBUTE age TEXT", "refused"},
		{"RENAME ATTRIBUTE age TO years", "16 years INT"},
		{"UPSERT CONTACT 'a' SET years = 3, city = 'Ulm'", "16 years INT, 17 city TEXT"},
		{"UPSERT CONTACT 'a' SET years = TRUE", "refused"},
		{"RENAME ATTRIBUTE years TO city", "refused"},
		{"DROP ATTRIBUTE city", "16 years INT"},
		{"CREATE ATTRIBUTE city TEXT", "16 years INT, 18 city TEXT"},
		{"DROP ATTRIBUTE id", "refused"},
		{"DROP ATTRIBUTE city", "16 years INT"},
		{"CREATE EVENT open (url TEXT)", "16 years INT, event 1 open"},
		{"DROP EVENT open", "16 years INT"},
		{"CREATE EVENT open (url TEXT)", "16 years INT, event 2 open"},
	} {
		old, before, got := sch, declared(sch), "refused"
		next, err := edit(t, c[0], sch)
		if err == nil {
			sch, got = next, declared(next)
		}
		if got != c[1] {
			t.Errorf("%s: %s (%v), want %s", c[0], got, err, c[1])
		}
		if declared(old) != before {
			t.Errorf("%s has changed the schema that it was given", c[0])
		}
	}
}
