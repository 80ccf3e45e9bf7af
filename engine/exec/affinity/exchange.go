package affinity

import (
	"math"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// messageBytes is the size at which a message ends after the entry at hand. Tests change it.
var messageBytes = 1 << 20

// exchange sends so many entries to the other shares, in as many rounds as the share with the most needs. write appends one entry,
// and read takes one of another share; a nil read drops them. A message begins with whether its sender has more.
func (r *run) exchange(entries int, write func(*section.Encoder, int), read func(*section.Decoder) error) error {
	for sent, more := 0, true; more; {
		e := &section.Encoder{B: []byte{0}}
		for ; sent < entries && len(e.B) <= messageBytes; sent++ {
			write(e, sent)
		}
		if more = sent < entries; more {
			e.B[0] = 1
		}
		others, err := r.Exchange(r.ctx, e.B)
		if err != nil {
			return err
		}
		for _, message := range others {
			d := section.NewDecoder(message)
			more = d.Bool() || more
			for read != nil && d.Err() == nil && d.Left() > 0 {
				if err := read(d); err != nil {
					return err
				}
			}
			if err := d.Err(); err != nil {
				return diag.New(diag.Internal, diag.Span{}, "what another node says of an AFFINITY cannot be read: %v; are all nodes of one version?", err)
			}
		}
	}
	return nil
}

// joinItems adds the units and the values of the other shares.
func (r *run) joinItems() error {
	if r.Exchange == nil {
		return nil
	}
	t := &r.items
	units, own := t.units, append([]itemCount(nil), t.itemCounts...) // the table takes those of others while these are sent
	err := r.exchange(1, func(e *section.Encoder, _ int) { e.Uint(units) }, func(d *section.Decoder) error {
		t.units += d.Uint()
		return nil
	})
	if err != nil {
		return err
	}
	return r.exchange(len(own), func(e *section.Encoder, n int) {
		e.Bytes(t.at(uint32(n)))
		e.Uint(own[n].units)
		e.Uint(own[n].partners)
	}, func(d *section.Decoder) error {
		value := d.Bytes(schema.MaxTextBytes)
		return t.add(value, itemCount{units: d.Uint(), partners: d.Uint()})
	})
}

// joinPairs adds the tables of the other shares to that of the first. An entry is a row: its number, each count with the distance
// of its partner from the one before, and a 0.
func (r *run) joinPairs(table *pairs) error {
	switch {
	case r.Exchange == nil:
		return nil
	case r.First:
		return r.exchange(0, nil, table.readRow)
	}
	return r.exchange(len(table.rows), table.writeRow, nil)
}

func (p *pairs) writeRow(e *section.Encoder, row int) {
	e.Uint(uint64(row))
	last := uint32(0)
	p.each(row, func(partner, n uint32) {
		e.Uint(uint64(n))
		e.Uint(uint64(partner - last))
		last = partner
	})
	e.Uint(0)
}

func (p *pairs) readRow(d *section.Decoder) error {
	row, partner := d.Count(len(p.rows)-1), 0
	for n := d.Count(math.MaxInt); n > 0; n = d.Count(math.MaxInt) {
		partner += d.Count(p.items - 1 - partner)
		if d.Err() == nil && !p.add(row, uint32(partner), uint32(n)) {
			return errChanged()
		}
	}
	return nil
}
