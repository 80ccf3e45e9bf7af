package source

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/tabular"
)

// optionIDs takes the value exactIDs, under which a tracking source reads each userId as it stands.
const (
	optionIDs = "ids"
	exactIDs  = "exact"
)

// MendUsers reads the users' ids of messages as COPY reads ids: without blanks around them, and 17.0 as 17. It changes senders in
// place, says whether it has changed any, and may be called again for a retry.
//
// An id stays as it is written if the base has a contact of exactly that id, as older programs made them. It also stays if that
// contact was erased after the message was made, or is suppressed: under another id the message would bring the person back.
func (w *Writer) MendUsers(ctx context.Context, src *catalog.Source, senders []Sender) (mended bool, _ error) {
	if src.Options[optionIDs] == exactIDs {
		return false, nil
	}
	// These three are parallel, and empty for nearly every batch.
	var places []int
	var written []string
	var refs []identity.Ref
	for i, s := range senders {
		if plainUser(s.User) != s.User {
			places = append(places, i)
			written = append(written, s.User)
			refs = append(refs, identity.Ref{ID: s.User, Earliest: s.Earliest})
		}
	}
	if len(places) == 0 {
		return false, nil
	}
	base, _, err := w.schemasOf(src)
	if err != nil {
		return false, err
	}
	// Existence is read first. In the other order a contact that is erased in between would be neither known nor erased.
	known, err := w.node.Known(ctx, base, written)
	if err != nil {
		return false, err
	}
	erased, err := identity.Of(w.node, base).WereErased(ctx, refs)
	if err != nil {
		return false, err
	}
	for k, i := range places {
		if !known[k] && !erased[k] {
			senders[i].User = plainUser(written[k])
			mended = true
		}
	}
	return mended, nil
}

// plainUser returns the id that a userId means. Mending never makes it that of a visitor or a lead, which no sender may name.
func plainUser(written string) string {
	if !tabular.MayMend([]byte(written)) {
		return written
	}
	plain, _, err := tabular.PlainID([]byte(written))
	if id := string(plain); err == nil && id != "" && !catalog.IsVisitor(id) && !identity.IsLead(id) {
		return id
	}
	return written
}
