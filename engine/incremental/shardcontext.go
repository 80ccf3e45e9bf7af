package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/internal/membership"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
)

// shardContext binds a network to one shard, with caches by dictionary code. It is valid until the schema changes or texts
// are recoded.
type shardContext struct {
	net         *network
	view        *storage.View
	index       *eventcache.Index
	logs        membership.Logs
	cells       [][]column.Cells // by slot and property of the layout
	truthTables [][]truth        // by text column: memoised results of its tests; see truthColumn
	textIDs     [][]int32        // by attribute index and code: the network's text id, or 0 until it is needed

	undecided *undecided // nil outside a Tracker's steps
}

func newShardContext(net *network, view *storage.View, index *eventcache.Index, logs membership.Logs) shardContext {
	s := shardContext{
		net:         net,
		view:        view,
		index:       index,
		logs:        logs,
		truthTables: make([][]truth, len(net.widths)),
		textIDs:     make([][]int32, len(net.attrs)),
	}
	s.findCells()
	return s
}

// findCells refreshes the properties' dictionaries.
func (s *shardContext) findCells() {
	s.cells = make([][]column.Cells, len(s.net.layout))
	for slot, t := range s.net.layout {
		for _, prop := range t.Props {
			s.cells[slot] = append(s.cells[slot], s.view.Events.Cells(t.Event, prop))
		}
	}
}
