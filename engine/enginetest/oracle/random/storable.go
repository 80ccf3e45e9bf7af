package random

import (
	"errors"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// storableCondition returns a random condition that a segment can have.
func (run *Run) storableCondition(depth int) string {
	for {
		if condition := run.Condition(depth); !run.isUnsupported(condition) {
			return condition
		}
	}
}

// isUnsupported reports whether the binder refuses an expression with NOT_YET, as limits.md says it may. No base can store such a
// definition. If a run stored it all the same, every statement that reads it would go uncompared.
func (run *Run) isUnsupported(expression string) bool {
	x, err := parse.Condition(expression)
	if err == nil {
		_, err = bind.StoredValue(x, run.schema, bind.Options{Clock: run.now, Tables: emptyTables{}, PastRetention: true})
	}
	refusal, ok := errors.AsType[*diag.Error](err)
	return ok && refusal.Code == diag.NotYet
}

// emptyTables gives the binder every look-up and list, without rows.
type emptyTables struct{}

func (t emptyTables) Lookup(schema.TableID) plan.LookupRows { return t }
func (t emptyTables) List(schema.TableID) bind.ListRows     { return t }
func (emptyTables) Version() uint64                         { return 0 }
func (emptyTables) Len() int                                { return 0 }
func (emptyTables) Value(string, int) schema.Value          { return schema.Value{} }
func (emptyTables) ValueByHash(uint64, int) schema.Value    { return schema.Value{} }
func (emptyTables) Values(schema.Type) []schema.Value       { return nil }
