package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
)

// consentWrite follows the rows of one write that set the address or the consent of a channel. Only the shard knows which of them take
// effect, so their contacts are read before and after.
type consentWrite struct {
	*channel
	rows   []writtenRow
	before []contact // by row
	open   []int     // the rows that may change their contacts
	writer change.Writer
	isLoad bool    // no trigger fires before the write is acknowledged
	lifted []int64 // the persons whose withdrawals the rows have lifted
}

// begin runs before the write. taken has the keys of the addresses that further rows give to new contacts, as far as others have them
// already.
func (w *consentWrite) begin(ctx context.Context, taken []int64) error {
	reader, err := w.newRowReader()
	if err != nil {
		return err
	}
	w.before, err = w.read(ctx, idsOf(w.rows))
	if err != nil {
		return err
	}
	if err := w.linkAhead(ctx, w.before); err != nil {
		return err
	}
	var decliners []string
	err = w.edit(ctx, w.definition.Name, func(e *edit) (err error) {
		entered := slices.Clone(taken)
		for i, row := range w.rows {
			was := w.before[i]
			if w.isLoad && !was.exists() {
				w.open = append(w.open, i)
				continue
			}
			written := reader.read(row)
			if reader.keeps(was, written) {
				continue
			}
			w.open = append(w.open, i)
			w.noteIntents(e, row, was, written)
			if !w.isLoad && written.Address.Key != was.Address.Key {
				entered = append(entered, written.Address.Key)
			}
		}
		// The write may fire a trigger at once, which must find the no of whoever has the address already.
		decliners, err = w.withdrawAt(ctx, e, entered, 1)
		return err
	})
	return cmp.Or(err, w.checkDeclines(ctx, decliners))
}

// noteIntents records what the repetition of a row would need to know if its write were cut off: see intent.go.
func (w *consentWrite) noteIntents(e *edit, row writtenRow, was, written contact) {
	switch recorded := e.recordedAnswer(was.Person, was.Person); {
	case was.answer == yes && written.answer == no && recorded == neverAsked:
		e.noteEarlierConsent(was.Person) // so the no is a withdrawal
	// Only a load leaves unchanged rows out. Any other yes lifts the withdrawal when it is repeated.
	// A row that is only for a new contact writes no yes.
	case w.isLoad && !row.part.OnlyNew && recorded == no && was.answer != yes && written.answer == yes:
		e.intendToConsent(was.Person)
	}
	if w.writer != change.ByMerge && written.Address.Key != was.Address.Key && e.has(was.Person) && row.mayChangeAny(w.addressAttributes()) {
		e.intendToMove(was.Recipient)
	}
}

// addNew adds a row whose contact did not exist before the write.
func (w *consentWrite) addNew(row writtenRow) {
	w.open = append(w.open, len(w.rows))
	w.rows = append(w.rows, row)
	w.before = append(w.before, contact{})
}

// readAfter returns the contact of each row, once the write is done.
func (w *consentWrite) readAfter(ctx context.Context) ([]contact, error) {
	if w.open == nil {
		return w.before, nil
	}
	ids := make([]string, len(w.open))
	for k, i := range w.open {
		ids[k] = w.rows[i].id
	}
	found, err := w.read(ctx, ids)
	after := found
	if len(found) < len(w.rows) {
		// A contact may have several rows, of which only some change it.
		changed := make(map[int64]contact, len(found))
		after = slices.Clone(w.before)
		for k, i := range w.open {
			after[i] = found[k]
			changed[found[k].Person] = found[k]
		}
		for i := range after {
			after[i] = cmp.Or(changed[after[i].Person], after[i])
		}
	}
	// A yes must find the withdrawal that another node has recorded.
	return after, cmp.Or(err, w.node.SyncCatalog(ctx))
}

// end runs after the write.
func (w *consentWrite) end(ctx context.Context) error {
	after, err := w.readAfter(ctx)
	if err != nil {
		return err
	}
	var departed []writtenRow
	var recorded, decliners []string
	ofConsent := w.consentAttributes()
	ofAddress := w.addressAttributes()
	ofAnswer := slices.DeleteFunc(slices.Clone(ofConsent), func(a plan.Attr) bool { return slices.Contains(ofAddress, a) })
	err = w.edit(ctx, w.definition.Name, func(e *edit) error {
		var maybeShared []int64
		for i, row := range w.rows {
			if row.part.Precondition.Skips(row.id) {
				continue
			}
			was, is := w.before[i], after[i]
			if !is.exists() {
				departed = append(departed, row)
				continue
			}
			e.messageTime = row.messageTime()
			w.follow(e, was, is, row.wroteAny(ofConsent, was, is), row.wroteAny(ofAnswer, was, is))
			e.messageTime = 0
			// A load does not look at the addresses that it enters beforehand, so its repetition must do that.
			if is.answer == no || is.Address.Key != was.Address.Key || w.isLoad && row.writesAny(ofAddress) {
				maybeShared = append(maybeShared, is.Address.Key)
			}
			if e.changed[is.Person].All != nil {
				recorded = append(recorded, row.id)
			}
		}
		holders, err := w.withdrawAt(ctx, e, maybeShared, 2)
		decliners = append(e.changedDecliners(recorded), holders...)
		return err
	})
	if err != nil {
		return err
	}
	liftsOf(ctx).add(w.lifted)
	// The rows of messages follow a merge as values, and are then a write of their own.
	departed = slices.DeleteFunc(departed, func(row writtenRow) bool { return row.part.Messages.Times != nil || row.part.Existing })
	return cmp.Or(w.checkDeclines(ctx, decliners), w.followMerges(ctx, recorded), w.storeFormerRows(ctx, departed))
}

// follow records what a write has done to one contact. The answer is what the consent reads apart from the address.
func (w *consentWrite) follow(e *edit, was, is contact, writesConsent, writesAnswer bool) {
	// Most contacts have no choices, and get none.
	isWithdrawal := was.answer == yes && is.answer == no
	if !isWithdrawal && !e.has(is.Person) && (was == is || !e.has(is.Address.Key) && is.Address.Key == is.Address.Spelled) {
		return
	}
	if was.Address.Key == 0 || e.hasUnfinishedLink(is.Recipient) {
		e.link(is.Recipient)
	}
	e.liftOutdatedDecline(is)
	switch {
	case !writesConsent:
	// A restore forgets when values were written, so the shard may take a message that is older than the no.
	case is.answer == yes && was.answer != no && e.predatesWithdrawal(is.Person):
	// A merge only repeats the target's yes, which a restore may have brought back after its withdrawal.
	case is.answer == yes && was.answer == yes && w.writer == change.ByMerge:
	case is.answer == yes && w.writer != change.ByProvider:
		w.consentAndCount(e, is, was.answer != yes && w.writer != change.ByMerge)
	case isWithdrawal && (!writesAnswer || w.consent.IsConfirmation && is.Address.Key != was.Address.Key):
		w.noteUnconfirmed(e, is.Person)
	case is.answer == no && (was.answer == yes || e.recordedAnswer(is.Person, is.Person) == yes):
		w.withdraw(e, is.Recipient, was.answer == yes)
	}
	if is.Address.Key != 0 && w.writer != change.ByMerge {
		if is.Address.Key != was.Address.Key {
			e.depart(was.Address, is.Recipient)
		}
		e.finishDepartures(is.Recipient)
	}
	e.bringRefusals(is.Recipient, w.writer != change.ByMerge)
}
