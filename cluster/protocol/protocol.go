// Package protocol owns the JSON types that a server and its Go client share, so that the client links nothing of the server. It
// only encodes and words them. Nodes also send these types to each other by gob, so the names of their fields must not change.
package protocol

// Status is the cluster as one node sees it. It needs no quorum, and may be a second old.
type Status struct {
	Cluster string        `json:"cluster"` // empty for a node that is alone
	Version uint64        `json:"version"`
	Settled bool          `json:"settled"` // Placed, and every voter is up, has room and has caught up
	Removed bool          `json:"removed"` // the node that was asked has left, and the rest is what it knew last
	Nodes   []NodeStatus  `json:"nodes"`
	Groups  []GroupStatus `json:"groups"`
	Alarms  []string      `json:"alarms"`

	Placed     bool           `json:"placed"`                // every group has a leader, and nothing is left to move among the nodes that are well
	AlarmKinds map[string]int `json:"alarm_kinds,omitempty"` // how many of the alarms are of each kind
	Warnings   []string       `json:"warnings,omitempty"`    // of what will be an alarm if nobody acts
	CutLinks   []CutLink      `json:"cut_links,omitempty"`
}

// CutLink says that one node cannot call another, though both run. It names nodes by their names.
type CutLink struct {
	From    string `json:"from"`
	To      string `json:"to"`
	Through string `json:"through,omitempty"` // the node that relays the calls, if any does
}

// StopAnswer says whether all groups would go on if a node stopped now.
type StopAnswer struct {
	Node    string `json:"node"` // its name
	MayStop bool   `json:"may_stop"`
	Reason  string `json:"reason,omitempty"` // why not
}

// NodeStatus describes one node.
type NodeStatus struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Address  string `json:"address"`
	State    string `json:"state"`
	Up       bool   `json:"up"`
	Self     bool   `json:"self"` // it is the node that was asked
	Release  string `json:"release"`
	Knows    uint64 `json:"knows"`    // the newest version of the cluster
	Replicas int    `json:"replicas"` // of data groups
	Leads    int    `json:"leads"`    // data groups
	Skew     int64  `json:"skew_ms"`  // its machine's clock minus that of the cluster

	Short string `json:"short,omitempty"` // what it has too little of to store more: "disk", "memory" or "disk and memory"

	Zone  string `json:"zone,omitempty"`
	Error string `json:"error,omitempty"` // why it does not answer the node that was asked
}

// GroupStatus describes one group.
type GroupStatus struct {
	Name     string          `json:"name"`
	Leader   string          `json:"leader"` // a node's name; empty if none is known
	Term     uint64          `json:"term"`
	Applied  uint64          `json:"applied"` // the highest log index of any replica
	Replicas []ReplicaStatus `json:"replicas"`
	Pending  string          `json:"pending"` // what keeps it from being settled
}

// ReplicaStatus describes one replica, as it last reported.
type ReplicaStatus struct {
	Node      string `json:"node"` // its name
	Voter     bool   `json:"voter"`
	Lag       uint64 `json:"lag"` // entries behind Applied
	Elections uint64 `json:"elections"`
	Problem   string `json:"problem,omitempty"`
	Behind    bool   `json:"behind,omitempty"` // its leader does not see it keep up
}

// Operation is an operator's change of the cluster.
type Operation struct {
	Op     string `json:"op"`               // init, join, drain, remove, move, transfer, finalize or clear
	Node   string `json:"node,omitempty"`   // a name, an id or a peer address; of a move, where the replica is
	To     string `json:"to,omitempty"`     // of a move
	Group  string `json:"group,omitempty"`  // of a move or a transfer
	Voters int    `json:"voters,omitempty"` // of init; default 3
	Force  bool   `json:"force,omitempty"`  // of init and clear: do it although it may lose writes
}
