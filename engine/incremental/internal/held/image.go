package held

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/section"
)

// Encode writes what Decode reads. Equal states give equal bytes.
func (m *Moves) Encode(e *section.Encoder) {
	e.Uint(uint64(len(m.operations)))
	for _, o := range m.operations {
		e.Fixed64(o.id)
		e.Byte(byte(o.origin))
		e.Int(o.stamp)
		o.rows.Encode(e)
	}
	var lanes []lane
	for _, of := range m.lanes {
		lanes = append(lanes, of...)
	}
	slices.SortFunc(lanes, func(a, b lane) int {
		if a.Unconfirmed == b.Unconfirmed {
			return cmp.Or(cmp.Compare(a.Move, b.Move), cmp.Compare(a.Origin, b.Origin))
		} else if a.Unconfirmed {
			return 1
		}
		return -1
	})
	e.Uint(uint64(len(lanes)))
	for _, l := range lanes {
		e.Uint(uint64(l.Move))
		e.Byte(byte(l.Origin))
		e.Bool(l.Unconfirmed)
		l.rows.Encode(e)
	}
	if e.Fixed64(m.round); m.round != 0 {
		m.written.Encode(e)
	}
}

// Decode reads waiting transitions.
func Decode(d *section.Decoder) *Moves {
	m := &Moves{}
	for range d.Count(d.Left()) {
		m.operations = append(m.operations, &operation{d.Fixed64(), transition.Origin(d.Byte()), d.Int(), rowset.Decode(d)})
	}
	for range d.Count(d.Left()) {
		rows := m.lane(Kind{transition.Move(d.Uint()), transition.Origin(d.Byte()), d.Bool()})
		for word, bits := range rowset.Decode(d) {
			rows[word] = bits
		}
	}
	if m.round = d.Fixed64(); m.round != 0 {
		m.written = rowset.Decode(d)
	}
	return m
}
