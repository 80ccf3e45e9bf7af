package node

// logPausedTriggers names the triggers that the raise to catalog.VersionOfSafeDefaults has paused.
func (n *Node) logPausedTriggers() {
	for _, sch := range n.cat.Bases() {
		for _, t := range n.cat.Triggers(sch.Base) {
			if t.IsPausedForCopiedOptOuts() {
				n.cfg.Logger.Warn("a trigger is paused", "base", sch.Name, "trigger", t.Name, "reason", t.Reason)
			}
		}
	}
}
