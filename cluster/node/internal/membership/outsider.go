package membership

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/query/diag"
)

// A node that is in no cluster serves alone. Suppose that a member of a cluster with the same certificates dials its address, and
// expects another node there. Then this node was most likely meant to be that one, and has started on an empty or a wrong volume. If it
// went on, clients would see an empty database and write into it. So it stops serving, also across restarts, until it joins or an
// operator makes it a cluster of its own.

// NotAMember is the reason why a node refuses a request that is meant for a cluster to which it does not belong.
const NotAMember diag.Reason = "NOT_A_MEMBER"

// calledWithin is for how long after its last call a cluster counts as running. Members call twice a second.
const calledWithin = 5 * time.Second

// misdial is the call of a member of a cluster that was meant for another node.
type misdial struct {
	cluster string
	caller  nodeCard // empty if only the marker remembers the call
	at      time.Time
}

// String names the cluster, and the caller if that is known.
func (m *misdial) String() string {
	if m.caller.Address == "" {
		return "the cluster " + m.cluster
	}
	return fmt.Sprintf("the cluster %s (%s at %s)", m.cluster, m.caller.Name, m.caller.Address)
}

// noteMisdial is peer.Config.Misdialled.
func (me *identity) noteMisdial(cluster, encodedCard string) {
	n := me.node
	call := &misdial{cluster: cluster, at: time.Now()}
	_ = json.Unmarshal([]byte(encodedCard), &call.caller) // it only adds to the message
	first := me.misdialled.Swap(call) == nil
	if m := n.marker.Read(); m.Member != nil || m.CalledBy != "" || m.RecoveredFrom == cluster {
		return
	}
	// The call is recorded in the marker, so that a restart does not let the node serve. It also cancels a founding.
	err := n.marker.Update(func(m *datadir.Marker) {
		if m.Member == nil {
			m.CalledBy, m.Founding = cluster, 0
		}
	})
	if refusal := me.node.Outsider(); first && refusal != nil && n.host.IsOpen() {
		n.cfg.Logger.Error(refusal.Error())
	}
	if first && err != nil {
		n.cfg.Logger.Warn("it cannot be written down that a cluster has called", "err", err)
	}
}

// calledBy returns the last call of a cluster to a node that is in none, nil if there was none.
func (me *identity) calledBy() *misdial {
	m := me.node.marker.Read()
	call := me.misdialled.Load()
	switch {
	case m.Member != nil || me.node.cfg.Cluster == nil:
		return nil
	case call != nil && call.cluster != m.RecoveredFrom && (m.Founding == 0 || time.Since(call.at) < calledWithin):
		return call
	case m.CalledBy != "":
		return &misdial{cluster: m.CalledBy}
	}
	return nil
}

// Outsider returns why this node must not serve at all, or nil.
func (n *Member) Outsider() error {
	if n.identity.isCopy.Load() {
		return ErrCopy
	}
	if call := n.identity.calledBy(); call != nil {
		return errCalled(call)
	}
	return nil
}

func errCalled(call *misdial) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, "this node is in no cluster, but %s looks for one of its members at this address: the data folder is empty or not that member's, so the node serves nothing", call).
		WithHint("mount the member's volume and start again; if that is lost, start with an empty folder, the member's --name, --replace and --join %s; if that cluster is gone for good, stop its nodes and run `muster admin init --force`",
			cmp.Or(call.caller.Address, "HOST:PORT")).Because(NotAMember)
}

// mayLeaveCaller refuses to begin a second cluster beside one that has called.
func (me *identity) mayLeaveCaller(force bool) error {
	switch call := me.calledBy(); {
	case call == nil:
		return nil
	case time.Since(call.at) < calledWithin:
		return diag.New(diag.Exists, diag.Span{}, "%s is running and looks for one of its members at this address, so there would be two clusters", call).
			WithHint("join it, with --join and --replace; or stop all its nodes, and add --force")
	case !force:
		return diag.New(diag.Exists, diag.Span{}, "%s has looked for one of its members at this address, so there may be two clusters", call).
			WithHint("join it, with --join and --replace; or add --force if it is gone for good")
	}
	return nil
}
