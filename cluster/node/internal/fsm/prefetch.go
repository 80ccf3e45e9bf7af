package fsm

import (
	"encoding/binary"
	"iter"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

var _ replica.Prefetcher = (*Machine)(nil)

// Prefetch has the shards with live segments cache the events of the contacts that a replay is about to evaluate.
func (m *Machine) Prefetch(cmds iter.Seq[*command.Command]) {
	lives := m.AllLive()
	if len(lives) == 0 {
		return
	}
	mem := memories.Get().(*change.Memory)
	defer memories.Put(mem)
	// Collect, for each base, the rows that the commands touch, and the latest stamp up to which time will move.
	rows := map[schema.BaseID][]uint32{}
	until := map[schema.BaseID]int64{}
	for cmd := range cmds {
		namesBase := cmd.Kind == KindData || cmd.Kind == KindLive || cmd.Kind == KindPart
		if !namesBase || len(cmd.Payload) < 4 {
			continue
		}
		base := schema.BaseID(binary.LittleEndian.Uint32(cmd.Payload))
		if lives[base] == nil {
			continue
		}
		until[base] = max(until[base], cmd.Stamp)
		if cmd.Kind == KindLive {
			continue
		}
		mem.Reset()
		if d, err := decodeData(mem, cmd); err == nil {
			rows[base] = lives[base].AppendRows(rows[base], d.change)
		}
	}
	for base, clock := range until {
		lives[base].Prefetch(rows[base], clock)
	}
}
