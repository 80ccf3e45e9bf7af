package campaign

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// AddressGroup is the property of PlanEvent that ties a recipient to its duplicates, through merges and changes of address. It is a
// keyed hash, so that an erased recipient leaves no id behind, and null for an address that nobody shares.
const AddressGroup = "address_group"

// Edit returns what is stored of a batch of a send's events, or nil. Several goroutines call it at once.
type Edit func(*change.Track) *change.Track

// onlyRecipients returns the edit for the send of the first plan.
func (p *Plan) onlyRecipients(census *Census) Edit {
	return func(part *change.Track) *change.Track {
		return writeback.WithoutContacts(p.withGroups(part, census), census.IsDuplicate)
	}
}

func (p *Plan) withGroups(part *change.Track, census *Census) *change.Track {
	if len(census.recipientOf) == 0 {
		return part
	}
	p.setColumn(part, AddressGroup, func(row int) schema.Value {
		recipient, isShared := census.recipientOf[contactHash(part.Contact(row))]
		if !isShared {
			return schema.Value{}
		}
		const exactInJSON = 1<<53 - 1
		hash := xxh3.HashSeed(binary.LittleEndian.AppendUint64(nil, recipient), p.Campaign.Claims)
		return schema.Value{Kind: schema.KindInt, I: int64(hash & exactInJSON)}
	})
	return part
}

// likeRecipients returns the edit that gives duplicates the variant and the time that are stored for their recipients. Those whose
// recipient is gone keep their own.
func (w *worker) likeRecipients(ctx context.Context) (Edit, error) {
	p, err := w.readUncounted(ctx)
	if err != nil {
		return nil, err
	}
	q, err := p.Query(fmt.Sprintf("SELECT %s, variant, due FROM %s WHERE %s AND %[1]s IS NOT NULL", AddressGroup, PlanEvent, p.inPlan(w.stage.plan)))
	if err != nil {
		return nil, err
	}
	byGroup := map[int64][]schema.Value{}
	err = p.each(ctx, q, func(row []schema.Value) error {
		byGroup[row[0].I] = slices.Clone(row[1:])
		return nil
	})
	return func(part *change.Track) *change.Track {
		group := p.column(part, AddressGroup)
		for i, name := range []string{"variant", "due"} {
			own := p.column(part, name)
			p.setColumn(part, name, func(row int) schema.Value {
				if values, has := byGroup[group(row).I]; has {
					return values[i]
				}
				return own(row)
			})
		}
		return part
	}, err
}

// column returns the values that some events of the plan now have in a property.
func (p *Plan) column(part *change.Track, name string) func(row int) schema.Value {
	prop, _ := p.property(name)
	for _, c := range part.Props {
		if c.ID == uint32(prop.ID) {
			return c.Stored
		}
	}
	return func(int) schema.Value { return schema.Value{} }
}

// setColumn replaces the values of a property, if the plan has it.
func (p *Plan) setColumn(part *change.Track, name string, value func(row int) schema.Value) {
	prop, has := p.property(name)
	if !has {
		return
	}
	var rows change.Rows
	for row := range part.Rows() {
		rows.Begin()
		rows.Put(uint32(prop.ID), prop.Type, change.OpSet, value(row))
	}
	part.Props = slices.DeleteFunc(part.Props, func(c change.Column) bool { return c.ID == uint32(prop.ID) })
	part.Props = append(part.Props, rows.Columns()...)
}
