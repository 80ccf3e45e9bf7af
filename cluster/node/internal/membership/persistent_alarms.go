package membership

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
)

// Most alarms describe the present, and end by themselves. A persistent alarm reports something that has happened and may have lost
// data, such as a rolled-back folder. It is kept in the node's record, and survives restarts until an operator clears it.

const clearCall rpc.NodeCall[clearRequest, none] = "clear"

type clearRequest struct {
	Force  bool
	DryRun bool
}

// raisePersistentAlarm logs and records an alarm that survives restarts, once for each key.
func (me *identity) raisePersistentAlarm(key, alarm string) {
	if _, raised := me.record.read().Alarms[key]; raised {
		return
	}
	me.node.cfg.Logger.Error(alarm)
	me.node.logUnrecorded(me.record.update(func(r *record) { r.raise(key, alarm) }))
}

// NoteForgetful raises the alarm for a replica that has lost entries which it had acknowledged (replica.Config.Forgetful).
func (n *Member) NoteForgetful(id groupID, forgetful string, acknowledged, has uint64) {
	node := replica.NodeOf(forgetful)
	n.identity.raisePersistentAlarm("forgetful "+node, fmt.Sprintf("%s had confirmed the log of %s up to entry %d, and then had only %d: its disk was rolled back, or does not keep what is synced",
		n.NameOf(node), id, acknowledged, has))
}

// localAlarms returns the alarms about this node's identity, and its persistent ones.
func (me *identity) localAlarms() (alarms []string) {
	if err := me.node.Outsider(); err != nil {
		alarms = append(alarms, err.Error())
	} else if call := me.misdialled.Load(); call != nil && call.cluster != me.node.marker.ClusterID() && time.Since(call.at) < calledWithin {
		alarms = append(alarms, fmt.Sprintf("%s looks for one of its members at this address, and this node is none of them; if both serve the same clients, stop one", call))
	}
	r := me.record.read()
	if r.Behind {
		alarms = append(alarms, "the node does not vote until it has caught up with a leader that the others have elected; start all nodes")
	}
	var persistent []string
	for _, key := range slices.Sorted(maps.Keys(r.Alarms)) {
		persistent = append(persistent, r.Alarms[key])
	}
	if len(r.Differed) > 0 {
		persistent = append(persistent, me.differedAlarm(r.Differed))
	}
	for _, alarm := range persistent {
		alarms = append(alarms, alarm+"; `muster admin clear` ends this alarm")
	}
	return alarms
}

// clearAlarms clears the persistent alarms of one node, or of all. It needs no quorum, and clears none if any node refuses.
func (me *identity) clearAlarms(ctx context.Context, op Operation) (string, error) {
	n := me.node
	nodes := slices.Sorted(maps.Keys(n.members()))
	if t := n.cat.Placement(); t != nil && op.Node != "" {
		m, err := t.Find(op.Node)
		if err != nil {
			return "", err
		}
		nodes = []string{m.ID}
	} else if op.Node != "" && op.Node != me.ownName() {
		return "", diag.New(diag.Name, diag.Span{}, "this node knows no node %q", op.Node).WithHint("ask that node itself, or name none")
	} else if op.Node != "" || len(nodes) == 0 {
		nodes = []string{n.id}
	}
	// The first pass only checks that no node refuses, and the second clears.
	for _, dryRun := range []bool{true, false} {
		for _, node := range nodes {
			switch _, err := clearCall.Call(ctx, n.router, node, clearRequest{op.Force, dryRun}); {
			case rpc.Misrouted(err):
				return "", diag.New(diag.Unavailable, diag.Span{}, "%s does not answer, so its alarms cannot be cleared", n.NameOf(node)).
					WithHint("start it, or name the node whose alarms are to be cleared")
			case err != nil:
				return "", err
			}
		}
	}
	n.ProbeNow(ctx)
	return "the alarms that waited for an operator are cleared", nil
}

func (me *identity) clearHere(_ context.Context, req clearRequest) (none, error) {
	kept := me.keptAside()
	aside := filepath.Join(me.node.cfg.Dir, asideName)
	// Clearing lets the node vote again and deletes the replicas that are kept aside. Either may lose writes, so it takes --force.
	switch {
	case req.Force:
	case me.record.read().Behind:
		return none{}, diag.New(diag.Invalid, diag.Span{}, "%s was rolled back and has not caught up; if it votes now, writes that only another node has are lost", me.ownName()).
			WithHint("start all nodes and wait; if the others are lost for good or were rolled back too, add --force")
	case len(kept) > 0:
		return none{}, diag.New(diag.Invalid, diag.Span{}, "%s keeps replicas in %s, which may have writes that the cluster has lost", me.ownName(), aside).
			WithHint("copy what you need, then add --force, which deletes them")
	}
	if req.DryRun {
		return none{}, nil
	}
	if len(kept) > 0 {
		if err := os.RemoveAll(aside); err != nil {
			return none{}, err
		}
	}
	me.node.cfg.Logger.Info("an operator has cleared the persistent alarms", "deleted", namesOfGroups(kept))
	return none{}, me.record.update(func(r *record) {
		for id := range me.abstaining {
			me.abstaining[id].Store(false)
		}
		r.Behind, r.Differed = false, nil
		clear(r.Alarms)
	})
}

// NotErasedAside names a node that keeps a replica of one of some groups aside, which no erasure reaches.
func (n *Member) NotErasedAside(ctx context.Context, groups []groupID) error {
	n.ProbeNow(ctx)
	for _, node := range append(slices.Sorted(maps.Keys(n.members())), n.id) {
		if h := n.health.stateOf(node); h.up && slices.ContainsFunc(h.Aside, func(id groupID) bool { return slices.Contains(groups, id) }) {
			return diag.New(diag.Unavailable, diag.Span{}, "the contacts are deleted, but not erased from the disk of %s, which keeps a replica that differed aside", n.NameOf(node)).
				WithHint("`muster admin clear --force` deletes that replica")
		}
	}
	return nil
}

// alarms returns the alarms that the nodes have reported of themselves, and those about zones.
func (me *identity) alarms(t *placement.Table) (alarms []string) {
	var zoneless []string
	t = t.Clone() // with the zones as they are reported, which the catalog follows a moment later
	for i, m := range t.Nodes {
		h := me.node.health.stateOf(m.ID)
		t.Nodes[i].Zone = h.zone(m)
		if h.up && h.Zone == "" {
			zoneless = append(zoneless, m.Name)
		}
		if h.report != nil {
			for _, alarm := range h.Alarms {
				alarms = append(alarms, fmt.Sprintf("on %s: %s", m.Name, alarm))
			}
		}
	}
	if !t.HasZones() {
		return alarms
	}
	if len(zoneless) > 0 {
		alarms = append(alarms, "these nodes have no --zone, though others have: "+listing.Names(zoneless))
	}
	critical := map[string][]string{}
	for group := range t.Groups {
		if zone := t.CriticalZone(group); zone != "" {
			critical[zone] = append(critical[zone], placement.GroupName(group))
		}
	}
	for _, zone := range slices.Sorted(maps.Keys(critical)) {
		alarms = append(alarms, fmt.Sprintf("these groups have most of their voters in the zone %s, and stop if it fails: %s; they spread once enough nodes are up in three zones",
			zone, listing.Names(critical[zone])))
	}
	return alarms
}

// zone returns the zone of a member: what it has said last, or else what the placement has.
func (h peerState) zone(m placement.Node) string {
	if h.report != nil {
		return h.Zone
	}
	return m.Zone
}
