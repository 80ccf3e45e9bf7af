package node

import (
	"context"
	"log/slog"
	"reflect"
	"testing"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

func TestEachPartOfABundleHasItsOwnOutcome(t *testing.T) {
	outcomes := []error{nil, replica.ErrNotLeader, replica.ErrOutcomeUnknown} // of a fourth group the handler panics
	n := &Node{id: "n1", cfg: Config{Logger: slog.New(slog.DiscardHandler)}, router: rpc.NewRouter(rpc.Config{Node: "n1"}, nil)}
	nodeCall[forGroup[writeRequest], writeAnswer](writeCall).Handle(n.router, func(_ context.Context, part forGroup[writeRequest]) (writeAnswer, error) {
		return writeAnswer{}, outcomes[part.Group]
	})
	got, err := n.writeBundleHere(t.Context(), []forGroup[writeRequest]{{Group: 0}, {Group: 1}, {Group: 2}, {Group: 3}})
	if want := []bundledAnswer{{Answered: true}, {}, {Unknown: true}, {Unknown: true}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
