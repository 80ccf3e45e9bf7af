package membership

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// ClusterConfig connects a node to others.
type ClusterConfig struct {
	// Listener accepts the other nodes, and is closed with the node. They reach it at Address, by default its own.
	Listener net.Listener
	Address  string
	// ServerTLS and ClientTLS are mutual. DoorTLS is for clients that come to this port by mistake. Dial is for tests.
	ServerTLS, ClientTLS *tls.Config
	DoorTLS              *tls.Config
	Dial                 func(ctx context.Context, address string) (net.Conn, error)
	// Name is what people call the node, from the time when it becomes a member; default n1, n2 …
	Name string
	// Release is the program's version, for the status.
	Release string
	// Zone names the nodes that may fail together with this one. The voters of a group are spread over the zones.
	Zone string
	// ClusterID, if not empty, is the only cluster in which the node runs. It then never serves alone.
	ClusterID string
	// Join are addresses of members, which a node with an empty folder asks to take it in. With Standby it waits to be invited instead.
	// Closing GiveUp ends either. A member looks at these addresses for the others, if they do not answer.
	Join    []string
	Standby bool
	GiveUp  <-chan struct{}
	// Replace lets a node that joins take the place of the member with its Name, if that is down.
	Replace bool
	// Listen is how long a node with an empty folder waits for the call of a cluster before it serves alone or begins one.
	Listen time.Duration
	// Lobby, if not nil, says why the node waits and can end the wait.
	Lobby *Lobby
	// ReplaceAfter is how long a node may be away before its replicas are made elsewhere; default 30 minutes.
	ReplaceAfter time.Duration
	// LeaderWait is how long a request waits for a group to get a leader; default 10 seconds.
	LeaderWait time.Duration
	// Silence is how long another node may be silent before it counts as down; default peer.DefaultSilence.
	Silence time.Duration
	// LeaderReads sends every linearizable read to the leaders, as those of a large base are. It is for tests.
	LeaderReads bool
}

// WithDefaults returns a copy of a configuration in which the defaults stand for what it leaves out.
func WithDefaults(c ClusterConfig) *ClusterConfig {
	c.Address = cmp.Or(c.Address, c.Listener.Addr().String())
	c.Lobby = cmp.Or(c.Lobby, new(Lobby))
	c.ReplaceAfter = cmp.Or(c.ReplaceAfter, 30*time.Minute)
	c.LeaderWait = cmp.Or(c.LeaderWait, 10*time.Second)
	c.Silence = cmp.Or(c.Silence, peer.DefaultSilence)
	return &c
}
