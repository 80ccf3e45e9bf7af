package source

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A shard orders a row by the time of its record, but the opt-in in a record may be much older than that. So a dated opt-in is compared
// with the stored answer first, and replaces it only if that is known to be older. At equal times the stored answer stays.

// keepLaterAnswers takes a dated opt-in out of the report's row, for each attribute whose answer may be later.
func (w *presetWrite) keepLaterAnswers(ctx context.Context, r *profileReport, attributes []customerAttribute, upsert *change.Upsert, row int) error {
	optIns := slices.DeleteFunc(slices.Clone(attributes), func(a customerAttribute) bool {
		field, _ := r.fieldOf(a)
		column := a.column(w.sch, upsert)
		isDatedOptIn := field.GivenAt != 0 && field.Consent.Reason == preset.Subscribed
		return !isDatedOptIn || column < 0 || upsert.Cols[column].Op(row) == change.OpSkip
	})
	if len(optIns) == 0 {
		return nil
	}
	contact, _, err := w.node.Contact(ctx, w.sch, r.msg.Owner, w.block.Clock, 0)
	if err != nil {
		return unreadable(err) // no record is to blame
	}
	for _, a := range optIns {
		field, _ := r.fieldOf(a)
		column := a.column(w.sch, upsert)
		attr := schema.AttrID(upsert.Cols[column].ID)
		givenAt := min(field.GivenAt, r.version)
		if hasOtherAnswer(&contact, attr, upsert.Cols[column].Stored(row)) && !w.wasAnsweredBefore(&contact, attr, r.known[field.Name], givenAt) {
			upsert.SetOp(column, row, change.OpSkip)
		}
	}
	return nil
}

// hasOtherAnswer says whether an attribute may hold an opt-out. Only a channel knows which values are such, so any other answer may be one.
func hasOtherAnswer(contact *eval.Contact, attr schema.AttrID, optIn schema.Value) bool {
	i := slices.IndexFunc(contact.Attrs, func(a eval.ContactAttr) bool { return a.ID == attr })
	if i < 0 {
		return false
	}
	stored := contact.Attrs[i].Value
	if stored.Kind == schema.KindText {
		return !preset.IsNeverAsked(stored.S) && !strings.EqualFold(stored.S, optIn.S)
	}
	return !reflect.DeepEqual(stored, optIn)
}

// wasAnsweredBefore says whether the answer in an attribute is known to be older than an instant in ms.
func (w *presetWrite) wasAnsweredBefore(contact *eval.Contact, attr schema.AttrID, known knownField, instant int64) bool {
	position := contact.Positions[attr]
	isByProvider := change.SameAuthor(position, change.Authorship(w.author(), 0)) && !change.IsWithdrawn(position)
	// The customer's own opt-out is written again with each record, so only the provider's date tells its age. The order of the records
	// decides within that date's second. What the provider has written since the customer's last record is another customer's opt-out.
	if isByProvider && change.AuthoredAt(position) <= known.FormerSeen {
		return known.RefusedAt <= instant
	}
	if written := contact.Written[attr]; written > identity.OldestWriteTime {
		return written < instant
	}
	// The age is unknown. The value was there when the shard began to note write times, so an opt-in since then is later.
	return contact.OrderedSince != 0 && contact.OrderedSince < instant
}
