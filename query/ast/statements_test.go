package ast

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"
)

// TestEveryStatementHasARow reads the sources, as Go cannot list the types that implement Stmt.
func TestEveryStatementHasARow(t *testing.T) {
	listed, names := map[string]bool{}, map[string]bool{}
	for name, stmt := range Statements() {
		typ := reflect.TypeOf(stmt).Elem().Name()
		if listed[typ] || names[name] {
			t.Errorf("%s, or its name %s, has two rows", typ, name)
		}
		listed[typ], names[name] = true, true
	}
	marker := regexp.MustCompile(`(?m)^func \(\*(\w+)\) stmt\(\)`)
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range marker.FindAllStringSubmatch(string(text), -1) {
			if !listed[m[1]] {
				t.Errorf("%s needs a row in statementTable", m[1])
			}
			delete(listed, m[1])
		}
	}
	for typ := range listed {
		t.Errorf("the sources were not searched well: %s was not found", typ)
	}
}

func TestTraitsFitTogether(t *testing.T) {
	for name, stmt := range Statements() {
		switch traits := TraitsOf(stmt); {
		case traits.Kind == StmtNone:
			t.Errorf("%s has no kind", name)
		case traits.ReadOnly && (traits.Changes() || traits.Repeat != RepeatFreely):
			t.Errorf("%s only reads, so it changes nothing and may be repeated freely", name)
		case (traits.Query || traits.Kind == StmtShow) && !traits.ReadOnly:
			t.Errorf("%s is a query or a SHOW, so it only reads", name)
		}
	}
	if got := TraitsOf(nil); got != (Traits{}) {
		t.Errorf("no statement has the traits %+v", got)
	}
}
