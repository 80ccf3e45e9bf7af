//go:build !quick

package node_test

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest"
)

// TestContactSetsWithoutTheirCall: what a node makes of the calls of the release before leaves all conditions open, and has the same
// static segments and instants.
func TestContactSetsWithoutTheirCall(t *testing.T) {
	c := clustertest.Start(t, clustertest.Options{Nodes: 1})
	c.Ask(0, "", "CREATE BASE shop")
	for _, text := range []string{
		"CREATE ATTRIBUTE n INT", "CREATE SEGMENT low AS n < 1", "CREATE LIVE SEGMENT high AS n > 1", "UPSERT CONTACT 'a' SET n = 5",
		"CREATE STATIC SEGMENT few ('a')", "CREATE STATIC SEGMENT others ('b')",
	} {
		c.Ask(0, "shop", text)
	}
	n, ids := c.Node(0), []string{"nobody", "a"}
	sch, _ := n.Schema("shop")
	groupStates, err := n.ContactSets(t.Context(), sch, ids, n.Clock(sch), 0)
	if err != nil || len(groupStates[1].In) != 2 || groupStates[1].In[0].Since == 0 {
		t.Fatal(groupStates, err)
	}
	stored, err := n.StoredContactSets(t.Context(), sch, ids, n.Clock(sch))
	want := fmt.Sprintf("[{false []} {true [{0 true 0} {1 true %d} {2 false %d}]}]", groupStates[1].In[0].Since, groupStates[1].In[1].Since)
	if got := fmt.Sprint(stored); err != nil || got != want {
		t.Errorf("%s, want %s: %v", got, want, err)
	}
}
