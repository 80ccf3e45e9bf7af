package consent

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Reading addresses and consents from the rows of a write.

// writtenRow is a row of contacts in a write.
type writtenRow struct {
	part *change.Upsert
	row  int
	id   string
}

func (w writtenRow) writesAny(attrs []plan.Attr) bool {
	for i := range w.part.Cols {
		c := &w.part.Cols[i]
		if slices.ContainsFunc(attrs, func(a plan.Attr) bool { return uint32(a.ID) == c.ID }) && c.Op(w.row) != change.OpSkip {
			return true
		}
	}
	return false
}

// rowsThatWrite returns the rows of some parts that write any of some attributes.
func rowsThatWrite(parts []change.Part, attrs []plan.Attr) (rows []writtenRow) {
	for _, part := range parts {
		upsert, ok := part.(*change.Upsert)
		for i := 0; ok && i < upsert.Rows(); i++ {
			row := writtenRow{part: upsert, row: i}
			switch {
			case !row.writesAny(attrs):
				continue
			case upsert.IntegerIDs != nil:
				row.id = strconv.FormatInt(upsert.IntegerIDs[i], 10)
			default:
				row.id = string(upsert.IDs.At(i))
			}
			rows = append(rows, row)
		}
	}
	return rows
}

func idsOf(rows []writtenRow) []string {
	ids := make([]string, len(rows))
	for i := range rows {
		ids[i] = rows[i].id
	}
	return ids
}

// rowReader evaluates a channel for the rows of a write, as if their contacts had no other values.
type rowReader struct {
	scalar.NoRow
	writtenRow
	address, isYes, isNo *scalar.Expr // address is nil unless it is stored
	types                map[schema.AttrID]schema.Type
}

func (ch *channel) newRowReader() (*rowReader, error) {
	r := &rowReader{}
	var errs [3]error
	r.isYes, errs[0] = scalar.Compile(ch.consent.Yes, ch.address.Env)
	r.isNo, errs[1] = scalar.Compile(ch.consent.No, ch.address.Env)
	if ch.address.IsStored {
		r.address, errs[2] = scalar.Compile(ch.address.Text, ch.address.Env)
	}
	r.types = map[schema.AttrID]schema.Type{}
	for _, attr := range ch.attributes() {
		r.types[attr.ID] = attr.T.Type
	}
	return r, cmp.Or(errs[:]...)
}

// attributes returns those of the address and the consent.
func (ch *channel) attributes() []plan.Attr {
	return append(channelplan.Attributes(ch.address.Text), channelplan.Attributes(ch.consent.No)...)
}

func (r *rowReader) read(row writtenRow) contact {
	r.writtenRow = row
	return contact{scalar.RecipientOf(row.id, r.value(r.address).S), answerOf(r.value(r.isYes).I != 0, r.value(r.isNo).I != 0)}
}

func (r *rowReader) value(x *scalar.Expr) (v scalar.Value) {
	if x != nil {
		v, _ = x.Value(r) // what cannot be computed says nothing
	}
	return v
}

func (r *rowReader) ID() []byte { return []byte(r.id) }

func (r *rowReader) Attr(id schema.AttrID) schema.Value {
	if id == schema.AttrIDOf {
		return schema.Value{Kind: schema.KindText, S: r.id}
	}
	for i := range r.part.Cols {
		if c := &r.part.Cols[i]; c.ID == uint32(id) && c.Type == r.types[id] {
			return c.Stored(r.row)
		}
	}
	return schema.Value{}
}
