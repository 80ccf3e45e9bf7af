package replica

import "errors"

// A replica on a node that is out of memory or disk withdraws: it takes no entries and no image, and is no candidate. Its leader, of
// whichever release, takes it for down, and goes on with the others. It still votes and knows who leads. Raft is safe
// with any messages lost, so a replica may withdraw and come back at any time.

var errWithdrawn = errors.New("replica: the replica takes no entries while its node is out of memory or disk space")

// Withdraw has the replica withdraw, or come back. One that leads goes on leading until Transfer.
func (g *Group) Withdraw(away bool) { g.transport.withdrawn.Store(away) }

// Withdrawn says whether the replica takes no entries, so that its state may be of any age.
func (g *Group) Withdrawn() bool { return g.transport.withdrawn.Load() }
