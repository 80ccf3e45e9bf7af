package membership

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// Replicas compare hashes of their state, and one that differs from the majority is rebuilt. But it may be the only one that is right:
// after another node's folder was rolled back, it can hold acknowledged writes that the rest has lost. So its directory is moved aside,
// not deleted, and stays until an operator clears the alarm. Only the first of each group is kept. That bounds the disk space, and the
// first is the one with those writes.

const asideName = "aside"

// asideDir returns where the replica of a group is kept.
func (me *identity) asideDir(id groupID) string {
	return filepath.Join(me.node.cfg.Dir, asideName, id.String())
}

// keptAside returns the groups that have a directory aside.
func (me *identity) keptAside() []groupID {
	if me.node.cfg.Dir == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(rpc.AllGroups[:]), func(id groupID) bool {
		_, err := os.Stat(me.asideDir(id))
		return errors.Is(err, fs.ErrNotExist)
	})
}

// noteDifferences raises the alarm for replicas that have stopped because they differ.
func (me *identity) noteDifferences() {
	for _, id := range rpc.AllGroups {
		if g := me.node.host.Replica(id); g != nil && errors.Is(g.Err(), replica.ErrDiverged) {
			me.noteDiffered(id)
		}
	}
}

func (me *identity) noteDiffered(id groupID) {
	if slices.Contains(me.record.read().Differed, id) {
		return
	}
	me.node.logUnrecorded(me.record.update(func(r *record) {
		r.Differed = slices.Compact(slices.Sorted(slices.Values(append(r.Differed, id))))
	}))
}

// NoteDiffered remembers that the node's replica of a group differs from the majority, so that Discard keeps it.
func (n *Member) NoteDiffered(id groupID) { n.identity.noteDiffered(id) }

// Discard deletes the directory of a replica that is closed, or moves it aside.
func (n *Member) Discard(id groupID) error {
	me := &n.identity
	dir := datadir.GroupDir(n.cfg.Dir, int(id))
	aside := me.asideDir(id)
	// Delete it, unless it is the first replica of its group that differed.
	if _, err := os.Stat(dir); err != nil || !slices.Contains(me.record.read().Differed, id) || slices.Contains(me.keptAside(), id) {
		return os.RemoveAll(dir)
	}
	if err := replica.MakeDir(filepath.Dir(aside)); err != nil {
		return err
	}
	if err := os.Rename(dir, aside); err != nil {
		return err
	}
	n.cfg.Logger.Warn("a replica that differed from the others is kept aside", "group", id.String(), "dir", aside)
	// The rename must be durable before a new replica is created under the old name.
	return errors.Join(durable.Sync(filepath.Dir(aside)), durable.Sync(n.cfg.Dir))
}

func (me *identity) differedAlarm(groups []groupID) string {
	alarm := fmt.Sprintf("replicas differed from the majority: %s. Another node was started from an older copy of its folder, which can lose writes, or this machine's memory has failed",
		listing.Names(namesOfGroups(groups)))
	if me.node.cfg.Dir != "" {
		alarm += ". Those that are rebuilt are kept in " + filepath.Join(me.node.cfg.Dir, asideName)
	}
	return alarm
}

func namesOfGroups(ids []groupID) (names []string) {
	for _, id := range ids {
		names = append(names, id.String())
	}
	return names
}
