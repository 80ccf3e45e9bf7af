package catalog

// migrateOwnCaps is called before the cluster reaches VersionOfSafeDefaults. It restarts the senders of the triggers on a channel that
// have their own cap of events. Only from that version on does a sender tell its ledgers that the cap is not the channel's.
func (c *Catalog) migrateOwnCaps() {
	if c.st.Cluster >= VersionOfSafeDefaults {
		return
	}
	for base, all := range c.st.Triggers {
		for i, t := range all {
			if own := t.Written().Rules(); own.CapOf == "" || own.Channel == "" {
				continue
			}
			next := *t
			next.Revision++
			all[i] = &next
			c.signalRevised(base)
		}
	}
}
