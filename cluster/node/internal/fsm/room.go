package fsm

// makeRoom closes large shards before an image replaces them, since one group may have most of a node's memory. Nothing is lost: the
// image is on disk, and a replica that cannot read it stops anyway. The closed shards stay listed, so that no reader finds a base empty.
func (m *Machine) makeRoom() {
	if m.cfg.MaxKeptBytes > 0 && m.ShardBytes() > m.cfg.MaxKeptBytes {
		m.isEmptied.Store(true)
		m.Close()
	}
}

// IsEmptied says whether the shards are closed for an image that is being read. Another replica has to answer meanwhile.
func (m *Machine) IsEmptied() bool { return m.isEmptied.Load() }

// ShardBytes returns the memory of the group's shards, without that of live segments.
func (m *Machine) ShardBytes() (bytes int64) {
	for _, base := range m.Bases() {
		bytes += m.Shard(base).Totals().Bytes
	}
	return bytes
}
