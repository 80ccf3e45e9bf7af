package storage

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Caster returns how a value changes its type in a base. The language says it; storage knows no rules.
type Caster func(sch *schema.Schema, c schema.Conversion) column.Cast

// CastWith tells the shard how values change their types. Without it a schema with new conversions is refused.
func (s *Shard) CastWith(c Caster) { s.caster = c }

// convertStep adds the columns of attributes whose values get another type.
type convertStep struct {
	cols    []attrColumn
	misfits []*change.Misfits // of properties too
}

func (st *convertStep) misfitsOf(event schema.EventID, to uint32) *change.Misfits {
	m := &change.Misfits{Event: event, To: to}
	st.misfits = append(st.misfits, m)
	return m
}

// convert makes the values of those new ids that conversions fill, next to the values that are there: readers and what
// they read are left alone. It takes the shard as it is, so it stands first in its change.
func (p *Prepared) convert(was *schema.Schema) error {
	st := &convertStep{}
	have := typesByAttr(was)
	for _, a := range p.schema.StoredAttributes() {
		if _, ok := have[a.ID]; ok {
			continue
		}
		from, steps := origin(p.schema, 0, uint32(a.ID), func(id uint32) bool { _, ok := have[schema.AttrID(id)]; return ok })
		if steps == nil {
			continue
		}
		v, err := p.converter(have[schema.AttrID(from)], steps)
		if err != nil {
			return err
		}
		if k, ok := p.s.findColumn(schema.AttrID(from)); ok {
			st.cols = append(st.cols, p.convertColumn(a.ID, &p.s.cols[k], v, st.misfitsOf(0, uint32(a.ID))))
		}
		for _, hidden := range []schema.AttrID{hiddenColumn, positionsColumn, formerGroupColumn} {
			if k, ok := p.s.findColumn(schema.AttrID(from) | hidden); ok {
				st.cols = append(st.cols, cloneColumn(&p.s.cols[k], a.ID|hidden))
			}
		}
	}
	props, err := p.conversions(was, st)
	if err != nil {
		return err
	}
	if len(st.cols)+len(props) > 0 {
		p.tx.Convert(props)
		p.steps = append(p.steps, st)
	}
	return nil
}

// origin follows the conversions that led to an id back to one that the shard has. There are none if the id is new.
func origin(sch *schema.Schema, event schema.EventID, id uint32, has func(id uint32) bool) (from uint32, steps []schema.Conversion) {
	for i := len(sch.Conversions) - 1; i >= 0; i-- {
		c := sch.Conversions[i]
		if c.Event != event || c.To != id {
			continue
		}
		steps = append(steps, c)
		if id = c.From; has(id) {
			slices.Reverse(steps)
			return id, steps
		}
	}
	return 0, nil
}

func (p *Prepared) converter(from schema.Type, steps []schema.Conversion) (*column.Converter, error) {
	if p.s.caster == nil || len(p.steps) > 0 {
		return nil, errors.New("a change of types stands first in its change, and the shard has to know how to cast")
	}
	casts := make([]column.Cast, len(steps))
	for i, c := range steps {
		casts[i] = p.s.caster(p.schema, c)
	}
	return column.NewConverter(from, steps[len(steps)-1].Type, casts), nil
}

// convertColumn makes the column of an attribute from that of another type.
func (p *Prepared) convertColumn(to schema.AttrID, from *attrColumn, v *column.Converter, misfits *change.Misfits) attrColumn {
	out := attrColumn{id: to, typ: v.To(), chunks: make([]column.AttrChunk, len(from.chunks))}
	if k := v.To().Kind; k == schema.KindText || k == schema.KindSet {
		p.serve = p.s.alive
		out.dict = p.dictOf(to)
	}
	var expansion column.Expansion
	for c := range from.chunks {
		chunk := from.chunks[c].Dense(p.s.ChunkLen(c), &expansion)
		if chunk == nil {
			continue
		}
		out.chunks[c] = column.DenseChunk(chunk.Convert(v, out.dict, func(i int) {
			misfits.Add(p.s.ID(uint32(c<<16|i)), chunk.Value(i))
		}))
		p.s.settleChunk(&out, c)
	}
	return out
}

// cloneColumn returns a copy of a column without a dictionary, under another id.
func cloneColumn(col *attrColumn, id schema.AttrID) attrColumn {
	out := attrColumn{id: id, typ: col.typ, chunks: make([]column.AttrChunk, len(col.chunks))}
	for c := range col.chunks {
		out.chunks[c] = col.chunks[c].Clone()
	}
	return out
}

// conversions returns those of properties that are new to the shard.
func (p *Prepared) conversions(was *schema.Schema, st *convertStep) (list []tile.Conversion, err error) {
	for i := range was.Events {
		ev, ok := p.schema.EventByID(was.Events[i].ID)
		if !ok {
			continue
		}
		have := map[uint32]schema.Type{}
		for _, prop := range was.StoredProperties(&was.Events[i]) {
			have[uint32(prop.ID)] = prop.Type
		}
		for _, prop := range p.schema.StoredProperties(ev) {
			if _, ok := have[uint32(prop.ID)]; ok {
				continue
			}
			from, steps := origin(p.schema, ev.ID, uint32(prop.ID), func(id uint32) bool { _, ok := have[id]; return ok })
			if steps == nil {
				continue
			}
			v, err := p.converter(have[from], steps)
			if err != nil {
				return nil, err
			}
			misfits := st.misfitsOf(ev.ID, uint32(prop.ID))
			list = append(list, tile.Conversion{Event: ev.ID, From: schema.PropID(from), To: prop.ID, Values: v,
				Misfit: func(row uint32, v schema.Value) {
					if p.s.Alive(row) { // else its events wait for a sweep
						misfits.Add(p.s.ID(row), v)
					}
				}})
		}
	}
	return list, nil
}

func (st *convertStep) commit(s *Shard, r *change.Result) {
	for _, made := range st.cols {
		col := s.column(made.id, made.typ, made.dict)
		col.chunks = made.chunks
		for c := range col.chunks {
			col.changed = mark(col.changed, c, s.commit)
		}
	}
	for _, m := range st.misfits {
		if m.N > 0 {
			r.Misfits = append(r.Misfits, *m)
		}
	}
}

// abort gives back what was prepared; the dictionaries are the change's.
func (st *convertStep) abort() {
	for _, col := range st.cols {
		for _, c := range col.chunks {
			c.Free()
		}
	}
}
