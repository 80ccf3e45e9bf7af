package scenario_test

import (
	"context"
	"net"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/webhook"
)

// The tests of migrations begin with a server that an older data format has left (fixture.Recording). Each says what that has.
//
// In those of format 10, the base shop has the attribute age and the live segment adult. In most of format 15, it has the event type
// open, the channel mail with the address email and the consent ok, and the reachable contacts a and b.

// upgrade replaces the server by a recorded one, which upgrades itself as it starts. Its triggers post to the test's receiver.
func (f *clocked) upgrade(name string) fixture.Recording {
	f.Helper()
	old := fixture.Unpack(f.T, name)
	guard, err := webhook.NewGuard([]string{old.Receiver, f.receiver.Address})
	if err != nil {
		f.Fatal(err)
	}
	f.close()
	f.cfg.TriggerGuard = guard.WithDialer(func(ctx context.Context, network, _ string) (net.Conn, error) {
		return f.receiver.Guard.Dial(ctx, network, f.receiver.Address)
	})
	f.cfg.Dir = old.Dir
	f.now.Store(old.Clock)
	f.open()
	return old
}

// newUpgraded is newRestoring on a recorded server and its store. It returns the recording's notes.
func newUpgraded(t *testing.T, name string) (*restoring, map[string]string) {
	f := newRestoring(t)
	old := f.upgrade(name)
	f.store = old.Store
	return f, old.Notes
}
