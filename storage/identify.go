package storage

import (
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// identify changes the ids of stored events, in those types whose ID was dropped or added since the schema was. A shard
// may see both at once.
func (p *Prepared) identify(was *schema.Schema) {
	for i := range p.schema.Events {
		ev := &p.schema.Events[i]
		old, ok := was.EventByID(ev.ID)
		if !ok {
			continue
		}
		dropped := old.IDProp != 0 && old.IDProp != ev.IDProp && !isRetyped(was, old)
		added := ev.IDAdded && (!old.IDAdded || dropped)

		// Ids of the old property would make repeats of events that have the same value in a later one.
		if _, kept := ev.PropByID(old.IDProp); dropped && kept {
			p.tx.Unidentify(ev.ID, old.IDProp)
		}
		if added {
			p.tx.Identify(ev.ID, ev.IDProp)
		}
		if dropped || added {
			p.steps = append(p.steps, identifyStep{ev.ID})
		}
	}
}

// isRetyped says whether the ID of a type is getting another type, with which its property gets another number.
func isRetyped(sch *schema.Schema, ev *schema.EventType) bool {
	return slices.ContainsFunc(sch.Conversions, func(c schema.Conversion) bool { return c.Event == ev.ID && c.From == uint32(ev.IDProp) })
}

// identifyStep tells those who keep answers that any event of a type may have another event_id.
type identifyStep struct{ event schema.EventID }

func (st identifyStep) commit(s *Shard, _ *change.Result) {
	for c := range s.store.Chunks(st.event) {
		s.touchAll(st.event, c)
	}
}

// eventIDs returns the ids of the events of a part. It may have been made before their type got its ID.
func eventIDs(ev *schema.EventType, c *change.Track) ([]uint64, error) {
	at := -1
	if ev.IDAdded {
		at = slices.IndexFunc(c.Props, func(col change.Column) bool { return col.ID == uint32(ev.IDProp) && col.Type.Identifies() })
	}
	if at < 0 {
		return c.EventIDs, nil
	}
	col := &c.Props[at]
	if err := col.Check(c.Rows()); err != nil {
		return nil, err
	}
	ids := make([]uint64, c.Rows())
	copy(ids, c.EventIDs)
	for i := range ids {
		switch {
		case col.Op(i) != change.OpSet:
		case col.Type.Kind == schema.KindText:
			ids[i] = xxh3.Hash(col.Text(i))
		default:
			ids[i] = tile.IDOfNumber(col.Type.Kind, col.Ints[i])
		}
	}
	return ids, nil
}
