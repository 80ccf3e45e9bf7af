package membership

import (
	"testing"

	"github.com/musterdb/muster/cluster/catalog/placement"
)

// TestMoveSentAgain: a move whose answer was lost with the catalog's leader does not fail on its own effect.
func TestMoveSentAgain(t *testing.T) {
	table := placement.New("c", 3, placement.Node{ID: "a", Address: "a:1"})
	if err := table.Join(placement.Node{ID: "b", Address: "b:1"}); err != nil {
		t.Fatal(err)
	}
	seen := &placement.Observation{Up: map[string]bool{"a": true, "b": true}}
	move := Operation{Op: "move", Group: "d00", Node: "n1", To: "n2"}
	for attempt, again := range []bool{true, true, false} {
		if _, err := (operateRequest{move, again}).apply(table, seen); (err == nil) != again {
			t.Errorf("attempt %d, again = %v: %v", attempt, again, err)
		}
	}
}
