package diag

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"testing"
)

// TestStatuses: every code and reason of the package has a status for each protocol, and no SQLSTATE stands for two.
func TestStatuses(t *testing.T) {
	states := map[string]string{}
	check := func(name string, s Status, ok bool) {
		if !ok || s.HTTP < 400 || s.HTTP > 599 || s.GRPC == 0 || s.GRPC > 16 || len(s.SQLState) != 5 {
			t.Errorf("%s is %+v", name, s)
		}
		if other := states[s.SQLState]; other != "" {
			t.Errorf("%s and %s are both SQLSTATE %s", name, other, s.SQLState)
		}
		states[s.SQLState] = name
	}
	for _, file := range []string{"diag.go", "status.go"} {
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(tree, func(n ast.Node) bool {
			v, ok := n.(*ast.ValueSpec)
			if !ok || v.Type == nil || len(v.Values) != 1 {
				return true
			}
			lit, ok := v.Values[0].(*ast.BasicLit)
			if !ok {
				return true
			}
			text, _ := strconv.Unquote(lit.Value)
			switch v.Type.(*ast.Ident).Name {
			case "Code":
				s, ok := statuses[Code(text)]
				check(text, s, ok)
			case "Reason":
				if slices.Contains([]Reason{Recovering, NotOnePlan, StaleVersion, NoContact, NoTime, BelowMinimum}, Reason(text)) {
					break // PostgreSQL's state for these is that of their code
				}
				if slices.Contains([]Reason{ConsentApart, ConsentToCopy, RefusedElsewhere}, Reason(text)) {
					break // a warning has no status
				}
				s, ok := reasons[Reason(text)]
				check(text, s, ok)
			}
			return true
		})
	}
	if len(states) != len(statuses)+len(reasons) || len(states) < 15 {
		t.Errorf("%d codes and reasons, %d have a status", len(states), len(statuses)+len(reasons))
	}
	if got := StatusOf(Unavailable, "NEW"); got != statuses[Unavailable] {
		t.Errorf("an unknown reason is %+v, not what its code is", got)
	}
}
