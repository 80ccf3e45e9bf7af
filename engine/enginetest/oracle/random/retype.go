package random

import "github.com/musterdb/muster/storage/schema"

// changeTypes gives attributes and properties other types, some of which hold few of the values that are there. The change
// comes in two versions of the schema, as the catalog makes it, or at once, as a shard sees it that missed the first; now
// and then it is taken back in between.
func (run *Run) changeTypes() {
	s := run.schema.Clone()
	for range 1 + run.r.IntN(3) {
		run.changeType(s)
	}
	if !s.Converting() {
		return
	}
	if undone := run.chance(0.15); undone || run.chance(0.6) {
		s.Version++
		run.publish(s)
		s = s.Clone()
		if undone {
			s.UndoConversions()
		}
	}
	s.FinishConversions()
	s.Version++
	run.publish(s)
}

// changeType begins one change. A KEY stays, as its text is not known, and so does the ID of events.
func (run *Run) changeType(s *schema.Schema) {
	c := schema.Conversion{Type: run.typ(pick(run, kinds)), Lossy: run.chance(0.5), Declares: true}
	var was schema.Type
	if run.chance(0.5) {
		a := pick(run, s.Attrs)
		c.From, was = uint32(a.ID), a.Type
	} else {
		et := pick(run, s.Events)
		if len(et.Props) == 0 { // a long walk drops them all
			return
		}
		p := pick(run, et.Props)
		if p.ID == et.IDProp || et.Object && p.Name == schema.ObjectID {
			return
		}
		c.Event, c.From, was = et.ID, uint32(p.ID), p.Type
	}
	if _, again := s.Conversion(c.Event, c.From); again || was == c.Type || was.Kind == schema.KindKey {
		return
	}
	s.Convert(c)
}
