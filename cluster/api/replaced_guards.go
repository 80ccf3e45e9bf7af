package api

import (
	"strings"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// refuseLostGuards refuses a CREATE OR REPLACE of a trigger or a channel that does not repeat all its guards. Whoever has forgotten one would
// send mails that it holds back, and whoever means to remove one can say so. Either rules may be nil.
func refuseLostGuards(kind string, name ast.Ident, old, next *guardrules.Rules) error {
	lost := old.Without(next)
	if len(lost) == 0 {
		return nil
	}
	options := make([]string, len(lost))
	for i, guard := range lost {
		options[i], _, _ = strings.Cut(guard, " = ")
	}
	return diag.New(diag.Conflict, name.At, "the %s %s has %s, which the statement does not repeat", kind, phrase.Name(name.Name), strings.Join(lost, ", ")).
		WithHint("add that to WITH (…), or first run ALTER %s %s UNSET (%s)", strings.ToUpper(kind), phrase.WholeName(name.Name), strings.Join(options, ", "))
}
