package node

import (
	"strings"

	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
)

// logChangedDefinitions names the definitions whose members may change with catalog.VersionOfSafeDefaults.
func (n *Node) logChangedDefinitions() {
	for _, sch := range n.cat.Bases() {
		if changed := write.ChangedByPassiveEvents(sch); changed != nil {
			n.cfg.Logger.Warn("ANY EVENT now leaves out passive events, so these definitions may have other members; WATCH reports them, and no trigger fires",
				"base", sch.Name, "definitions", strings.Join(changed, ", "), "passive", strings.Join(names.NewlyPassive(sch), ", "))
		}
	}
}
