package eval

import "github.com/musterdb/muster/storage/kernel"

// Determinants are the stored parts of an event that decide some expressions.
type Determinants struct {
	Contact, Time bool
	Properties    []*Column
}

// Add adds those of an expression over events. It returns false if they are not known.
func (d *Determinants) Add(v *Values) bool {
	for _, in := range v.inputs {
		switch in := in.(type) {
		case *broadcastInput:
			d.Contact = true
		case timeInput:
			d.Time = true
		case *columnInput:
			d.Properties = append(d.Properties, &in.Column)
		case *matchInput:
			d.Properties = append(d.Properties, &in.leaf.Column)
		default:
			return false
		}
	}
	return true
}

// MarkChanges sets the bit of each event of a block that may differ from the one before it.
func (d *Determinants) MarkChanges(w *Worker, s *Source, starts []uint64) {
	defer w.Release(w.Mark())
	if d.Contact {
		kernel.MarkChanges(starts, s.block.Rows())
	}
	if d.Time {
		narrow, wide := s.block.Res()
		kernel.MarkChanges(starts, s.block.T())
		kernel.MarkChanges(starts, narrow)
		kernel.MarkChanges(starts, wide)
	}
	for _, property := range d.Properties {
		w.OfColumn(w.Column(s, property), s.n).MarkChanges(starts)
	}
}
