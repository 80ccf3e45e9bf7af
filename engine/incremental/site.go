package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/incremental/internal/membership"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
)

// site is a network in one shard. It is valid until the schema changes, or texts get other codes.
type site struct {
	net     *network
	view    *storage.View
	index   *eventcache.Index
	logs    membership.Logs
	cells   [][]column.Cells // by slot and property of the layout
	sheets  [][]truth        // of tables; 0 where a text was not met yet
	numbers [][]int32        // by place of an attribute and code: the number of the text in the network; 0 where it was not met yet

	undecided *undecided // where steps are taken
}

func newSite(net *network, view *storage.View, index *eventcache.Index, logs membership.Logs) site {
	s := site{
		net: net, view: view, index: index, logs: logs,
		sheets: make([][]truth, len(net.widths)), numbers: make([][]int32, len(net.attrs)),
	}
	s.findCells()
	return s
}

// findCells takes the dictionaries that the properties have now.
func (s *site) findCells() {
	s.cells = make([][]column.Cells, len(s.net.layout))
	for slot, t := range s.net.layout {
		for _, prop := range t.Props {
			s.cells[slot] = append(s.cells[slot], s.view.Events.Cells(t.Event, prop))
		}
	}
}
