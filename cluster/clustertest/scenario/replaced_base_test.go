package scenario_test

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
)

// The base goes away between the read and the write of a statement. ExplainDropped must recognise the error that the shards then give.
func TestOnlyAReplacedBaseAsksForARetry(t *testing.T) {
	for want, remove := range map[diag.Code]func(*restoring){
		diag.Unavailable: func(f *restoring) { f.restore(node.OnlineRestore{Backup: f.backUpBase("shop"), Replace: true}) },
		diag.Name:        func(f *restoring) { f.do("DROP BASE shop") },
	} {
		t.Run(string(want), func(t *testing.T) {
			f := newRestoring(t)
			sch, err := f.node.Schema("shop")
			f.check(err)
			condition, err := parse.Condition("id = 'a'")
			f.check(err)
			rows, err := bind.Rows(bind.ContactsTable, condition, sch, bind.Options{})
			f.check(err)
			_, err = f.node.DeleteContacts(t.Context(), rows, sch, func(arrow.Record) (*change.Delete, error) {
				remove(f)
				deletion := &change.Delete{}
				deletion.IDs.Append([]byte("a"))
				return deletion, nil
			})
			if got, message := code(node.ExplainDropped(t.Context(), f.node, sch, err)); got != want {
				t.Errorf("the statement ends with %s (%s); want %s", got, message, want)
			}
		})
	}
}
