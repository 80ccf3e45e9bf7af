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

// messageTime returns 0 for a row of a statement or a file.
func (w writtenRow) messageTime() int64 {
	if w.part.Messages.Times == nil {
		return 0
	}
	return w.part.Messages.Times[w.row]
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

// mayChangeAny is writesAny, but includes the traits that the shard clears if the row changes its contact's group.
func (w writtenRow) mayChangeAny(attrs []plan.Attr) bool {
	return w.writesAny(attrs) || slices.ContainsFunc(attrs, w.mayClear)
}

func (w writtenRow) mayClear(a plan.Attr) bool {
	return w.part.Messages.Groups.MayClear(w.row, uint32(a.ID))
}

// wroteAny is writesAny after the write. A trait counts as cleared only if the answer has changed, or each group message would repeat
// its consent.
func (w writtenRow) wroteAny(attrs []plan.Attr, was, is contact) bool {
	return w.writesAny(attrs) || was.answer != is.answer && w.mayChangeAny(attrs)
}

// setsAll is false for the traits of a group, since a late row for a former group clears even those that it sets.
func (w writtenRow) setsAll(attrs []plan.Attr) bool {
	set := 0
	for i := range w.part.Cols {
		if c := &w.part.Cols[i]; slices.Contains(attrs, plan.Attr{ID: schema.AttrID(c.ID), T: plan.Type{Type: c.Type}}) && c.Op(w.row) == change.OpSet {
			set++
		}
	}
	return set == len(attrs) && !slices.ContainsFunc(attrs, w.mayClear)
}

// rowsThatWrite returns the rows of some parts that may change any of some attributes.
func rowsThatWrite(parts []change.Part, attrs []plan.Attr) (rows []writtenRow) {
	for _, part := range parts {
		upsert, ok := part.(*change.Upsert)
		for i := 0; ok && i < upsert.Rows(); i++ {
			row := writtenRow{part: upsert, row: i}
			switch {
			case !row.mayChangeAny(attrs):
				continue
			case upsert.IntegerIDs != nil:
				row.id = strconv.FormatInt(upsert.IntegerIDs[i], 10)
			default:
				row.id = string(upsert.IDs.At(i))
			}
			if rows == nil {
				rows = make([]writtenRow, 0, change.RowCount(&change.Change{Parts: parts}))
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

// rowReader evaluates a channel for the rows of a write, as if their contacts had no values but those in stored.
type rowReader struct {
	scalar.NoRow
	writtenRow
	address, isYes, isNo *scalar.Expr // address is nil unless it is stored
	ofAddress, ofConsent []plan.Attr
	stored               map[schema.AttrID]schema.Value // nil except in a dry run
}

func (ch *channel) newRowReader() (*rowReader, error) {
	r := &rowReader{ofAddress: ch.addressAttributes(), ofConsent: ch.consentAttributes()}
	var errs [3]error
	r.isYes, errs[0] = scalar.Compile(ch.consent.Yes, ch.address.Env)
	r.isNo, errs[1] = scalar.Compile(ch.consent.No, ch.address.Env)
	if ch.address.IsStored {
		r.address, errs[2] = scalar.Compile(ch.address.Text, ch.address.Env)
	}
	return r, cmp.Or(errs[:]...)
}

// attributes returns those of the address and the consent.
func (ch *channel) attributes() []plan.Attr {
	return append(ch.addressAttributes(), ch.consentAttributes()...)
}

func (ch *channel) addressAttributes() []plan.Attr { return channelplan.Attributes(ch.address.Text) }

func (ch *channel) consentAttributes() []plan.Attr { return channelplan.Attributes(ch.consent.No) }

func (r *rowReader) read(row writtenRow) contact {
	address := r.readAddress(row)
	isYes := r.holds(r.isYes)
	return contact{scalar.RecipientOf(row.id, address), channelplan.AnswerOf(isYes, !isYes && r.holds(r.isNo))}
}

func (r *rowReader) readAddress(row writtenRow) string {
	r.writtenRow = row
	var address scalar.Value
	if r.address != nil {
		address, _ = r.address.Value(r) // what cannot be computed is blank
	}
	return address.S
}

func (r *rowReader) holds(x *scalar.Expr) bool {
	truth, err := x.Test(r)
	return err == nil && truth == scalar.True
}

// keeps says whether the row that was read last leaves a contact as it was, whether it takes effect or not.
func (r *rowReader) keeps(was, written contact) bool {
	keepsAddress := r.address != nil && written.Address == was.Address && r.setsAll(r.ofAddress) || !r.mayChangeAny(r.ofAddress)
	keepsAnswer := written.answer == was.answer && r.setsAll(r.ofConsent) || !r.mayChangeAny(r.ofConsent)
	return was.exists() && keepsAddress && keepsAnswer
}

func (r *rowReader) ID() []byte { return []byte(r.id) }

func (r *rowReader) Attr(id schema.AttrID) schema.Value {
	if id == schema.AttrIDOf {
		return schema.Value{Kind: schema.KindText, S: r.id}
	}
	for i := range r.part.Cols {
		c := &r.part.Cols[i]
		if c.ID != uint32(id) {
			continue
		}
		// A column of another type is the shard's to convert or to refuse.
		if attr := (plan.Attr{ID: id, T: plan.Type{Type: c.Type}}); slices.Contains(r.ofAddress, attr) || slices.Contains(r.ofConsent, attr) {
			return r.valueAfter(c, r.stored[id])
		}
	}
	return r.stored[id]
}

// valueAfter returns what a column of the row makes of a stored value. Without stored values, only a plain assignment is known.
func (r *rowReader) valueAfter(c *change.Column, old schema.Value) schema.Value {
	switch op := c.Op(r.row); {
	case r.stored == nil, op == change.OpSet, op == change.OpNull:
		return c.Stored(r.row)
	case op == change.OpFill && old.Null():
		return c.Value(r.row)
	case op == change.OpAdd && c.Type.Kind == schema.KindSet:
		added := c.Value(r.row)
		added.Set = slices.Compact(slices.Sorted(slices.Values(slices.Concat(old.Set, added.Set))))
		return added
	}
	return old
}
