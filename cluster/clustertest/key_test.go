package clustertest

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
)

// TestKeyIsKnownToAllNodes uses so many keys that the node which is lost has led the groups of some.
func TestKeyIsKnownToAllNodes(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3})
		send := func(through, key int, contact string) error {
			_, err := c.Service(through).Local().Ingest(t.Context(), intake.Request{
				Base: "shop", Target: "seen", Event: true, BatchKey: fmt.Sprint(key), Options: tabular.Options{Format: tabular.CSV},
				Body: strings.NewReader("contact,time,n\n" + contact + ",2026-01-01,1\n"),
			})
			return err
		}
		const keys = 12
		for key := range keys {
			if err := send(0, key, "a"); err != nil {
				t.Fatal(err)
			}
		}
		c.Stop(0)
		for key := range keys {
			if known, ok := errors.AsType[*diag.Error](send(1, key, "b")); !ok || known.Reason != intake.KeyReused {
				t.Errorf("other rows under the key %d: %v", key, known)
			}
			if err := send(2, key, "a"); err != nil {
				t.Error(err)
			}
		}
		c.want(1, "SELECT count(*) FROM seen", fmt.Sprint(keys))
	})
}
