package rpc

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// fakeHost is a node "a" that knows one leader for all groups.
type fakeHost struct {
	leader      string
	late        bool
	unreachable error
	refreshed   func()
}

var errNoLeader = errors.New("no leader")

func (*fakeHost) IsOpen() bool                                   { return true }
func (*fakeHost) Removed() bool                                  { return false }
func (*fakeHost) Replica(GroupID) *replica.Group                 { return nil }
func (h *fakeHost) LeaderOf(GroupID) string                      { return h.leader }
func (h *fakeHost) IsLate(string) bool                           { return h.late }
func (h *fakeHost) RefreshLeaders()                              { h.refreshed() }
func (h *fakeHost) CannotReach(GroupID) error                    { return h.unreachable }
func (*fakeHost) NoLeader(context.Context, GroupID, error) error { return errNoLeader }

type fakeReplica struct{ leads bool }

func (g *fakeReplica) Leads() bool { return g.leads }

// TestGroupCallWaitsForALeader: the handler runs only on a replica that leads, and the call is repeated until there is one.
func TestGroupCallWaitsForALeader(t *testing.T) {
	const call GroupCall[int, int] = "double"
	errRemoved := errors.New("removed")
	for name, c := range map[string]struct {
		leaderWait  time.Duration
		unreachable error
		want        error
		refreshes   int
	}{
		"an election ends":     {leaderWait: time.Hour, refreshes: 3},
		"the wait has run out": {leaderWait: -time.Second, want: errNoLeader},
		"waiting is of no use": {leaderWait: time.Hour, unreachable: errRemoved, want: errRemoved},
	} {
		network := peer.New(peer.Config{Node: "a"})
		defer network.Close()
		var local *fakeReplica
		refreshes := 0
		host := &fakeHost{unreachable: c.unreachable}
		host.refreshed = func() {
			refreshes++
			host.leader = "a"
			if refreshes > 1 {
				local = &fakeReplica{leads: refreshes > 2}
			}
		}
		r := NewRouter(Config{Node: "a", Network: network, LeaderWait: c.leaderWait, Running: t.Context()}, host)
		HandleGroup(r, call, func(GroupID) *fakeReplica { return local }, func(_ context.Context, _ *fakeReplica, q int) (int, error) { return 2 * q, nil })

		got, err := call.Call(t.Context(), r, 3, 21)
		if !errors.Is(err, c.want) || refreshes != c.refreshes || err == nil && got != 42 {
			t.Errorf("%s: got %d, %v after %d refreshes; want 42 or %v after %d", name, got, err, refreshes, c.want, c.refreshes)
		}
	}
}
