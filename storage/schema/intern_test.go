package schema

import (
	"fmt"
	"reflect"
	"runtime"
	"testing"
)

func tenantSchema(base BaseID) *Schema {
	s := New(base, fmt.Sprint("t", base), BaseOptions{})
	s.Attrs = []Attribute{{ID: 16, Name: "email"}}
	s.Events = []EventType{{ID: 1, Name: "open", Props: []Property{{ID: 16, Name: "agent"}}}}
	return s
}

func TestInternedSharesOnlyWhatIsEqual(t *testing.T) {
	draft := tenantSchema(1)
	first := draft.Interned()
	second := tenantSchema(2).Interned()
	if &first.Attrs[0] != &second.Attrs[0] || &first.Events[0] != &second.Events[0] {
		t.Error("equal lists are in memory twice")
	}
	for i, edit := range []func(){
		func() { draft.Events[0].HasID = true }, // the hash does not cover this
		func() { draft.Events[0].Props[0].Form.Marks = "," },
		func() { draft.Attrs[0].Personal = true },
	} {
		edit()
		if got := draft.Interned(); !reflect.DeepEqual(got, draft) {
			t.Errorf("edit %d: got %+v, want %+v", i, got, draft)
		}
		if !reflect.DeepEqual(first, tenantSchema(1)) {
			t.Errorf("edit %d has reached an interned schema", i)
		}
	}
}

func TestListsThatNobodyHoldsAreForgotten(t *testing.T) {
	pool := listPool[Attribute]{hash: attributeLists.hash, equal: attributeLists.equal}
	for id := range AttrID(1000) {
		pool.intern([]Attribute{{ID: id}})
		if id%50 == 0 {
			runtime.GC()
		}
	}
	if len(pool.lists) > 200 {
		t.Errorf("%d entries are left", len(pool.lists))
	}
}
