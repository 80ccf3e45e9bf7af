package policy

import (
	"testing"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

func TestASourceThatMayDeleteContactsNeedsErase(t *testing.T) {
	for rest, want := range map[string]bool{
		"contacts":                                               false,
		"contacts WITH (on_delete = delete)":                     true,
		"contacts WITH (on_delete = $1)":                         true,
		"contacts WITH (envelope = debezium)":                    true,
		"contacts WITH (envelope = debezium, on_delete = clear)": false,
		"contacts WITH (envelope = debezium, on_delete = ignore, on_key_change = merge)": true,
		"subs WITH (envelope = debezium, on_delete = delete)":                            false,
	} {
		stmt, err := parse.Statement("CREATE SOURCE s FROM $2 INTO " + rest)
		if err != nil {
			t.Fatal(err)
		}
		if got := OfCreateSource(stmt.(*ast.CreateSource)).Roles.Has(auth.Erase); got != want {
			t.Errorf("%s needs erase: %v", rest, got)
		}
	}
}
