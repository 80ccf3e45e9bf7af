package fsm

import (
	"encoding/binary"

	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/schema"
)

// lastChange says when the two parts of a shard's image last changed, as log indexes. It is zero after a Restore.
type lastChange struct {
	data, live uint64
	changes    uint64 // engine.Shard.Changes at data
}

// noteChange is called after every command, also one that was refused: that may have moved the shard's clock.
func (m *Machine) noteChange(index uint64, cmd *command.Command) {
	if len(cmd.Payload) < 4 {
		return
	}
	base := schema.BaseID(binary.LittleEndian.Uint32(cmd.Payload))
	s := m.Shard(base)
	if s == nil {
		delete(m.changed, base)
		return
	}
	last := m.changed[base]
	last.live = index
	// Ticks and most steps of triggers leave the data alone.
	if changes := s.Changes(); changes != last.changes {
		last.data = index
		last.changes = changes
	}
	m.changed[base] = last
	m.announce(base)
}

func (m *Machine) announce(base schema.BaseID) {
	if m.cfg.Changed != nil {
		m.cfg.Changed(base, m.Live(base) != nil)
	}
}
