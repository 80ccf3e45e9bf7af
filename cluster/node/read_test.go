package node

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func TestABatchOfATriggerReadsOnlyTheGroupsOfItsContacts(t *testing.T) {
	sch := schema.New(1, "b", schema.BaseOptions{Spread: 16})
	batch := &plan.In{
		X:      &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)},
		Values: []schema.Value{{Kind: schema.KindText, S: "anna"}}, Rows: []uint32{0},
	}
	ofEvents := &plan.Query{From: 1, Where: &plan.And{Terms: []plan.Expr{plan.IntConst(schema.KindBool, 1), batch}}}
	for _, q := range []*plan.Query{{Where: batch}, ofEvents} {
		if got := targetGroups(q, sch); !slices.Equal(got, []groupID{groupOfContact([]byte("anna"), sch)}) {
			t.Errorf("a batch over the type %d reads %v", q.From, got)
		}
	}
}
