package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/consent"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/intake/source/preset"
)

// A subscriber can change their address at a mail provider, while their contact keeps the old one. The record of identities notes whose
// the new address is, so that a later choice about it also counts for the address at which the contact is mailed.

// followMoves notes the changes of addresses, and extends the choices of those who have moved.
func (w *presetWrite) followMoves(ctx context.Context) error {
	if !w.ReportsMoves {
		return nil
	}
	for _, msg := range w.messages { // such a provider posts one at a time
		step := w.extendChoices
		if msg.FormerEmail != "" {
			step = w.noteMove
			msg.drop(&w.counts.Skipped)
		}
		if !w.remembers {
			continue
		}
		if err := step(ctx, msg); err != nil {
			return err
		}
	}
	return nil
}

func (w *presetWrite) movedKey(address string) []identity.Key {
	return []identity.Key{identity.Record(w.src.Options[optionPreset]+" member", string(identity.Address(w.sch.OriginID(), finder.Folded(address))))}
}

// whoMovedTo returns a contact, or "".
func (w *presetWrite) whoMovedTo(ctx context.Context, address string) (string, error) {
	entries, err := w.registry.Entries(ctx, w.movedKey(address))
	if err != nil {
		return "", err
	}
	current, err := w.registry.Current(ctx, []string{entries[0].Owner})
	if err != nil {
		return "", err
	}
	return current[0], nil
}

func (w *presetWrite) noteMove(ctx context.Context, msg *providerMessage) error {
	owner, err := w.whoMovedTo(ctx, msg.FormerEmail)
	if err != nil {
		return err
	}
	former := &providerMessage{}
	former.Message = &preset.Message{Person: preset.Person{Email: msg.FormerEmail}}
	holders, err := w.holdersOfAddresses(ctx, []*providerMessage{former})
	owner = cmp.Or(append(slices.Concat(holders...), owner)...)
	if err != nil || owner == "" {
		return err
	}
	_, err = w.registry.Update(ctx, w.movedKey(msg.Email), func(_ int, stored identity.Entry) identity.Entry {
		if stored.Time > msg.Version {
			return stored
		}
		return identity.Entry{Owner: owner, Time: msg.Version}
	})
	if err != nil {
		return err
	}
	return w.carryChoices(ctx, msg.Email)
}

// carryChoices gives the stored choices about an address to the contact who has moved there, if any. They may have overtaken the move.
func (w *presetWrite) carryChoices(ctx context.Context, address string) error {
	entries, err := w.registry.Entries(ctx, w.movedKey(address))
	if err != nil || entries[0].Owner == "" {
		return err
	}
	return consent.Of(w.node, w.sch).FollowMove(ctx, w.src, entries[0].Owner, address, entries[0].Time)
}

// followConcurrentMoves comes after the choices are stored. So of a move and a choice that arrive together, one sees the other.
func (w *presetWrite) followConcurrentMoves(ctx context.Context) (err error) {
	for _, msg := range w.choosing {
		if w.ReportsMoves && w.remembers && !msg.followsMove {
			err = cmp.Or(err, w.carryChoices(ctx, msg.Email))
		}
	}
	return err
}

func (w *presetWrite) extendChoices(ctx context.Context, msg *providerMessage) error {
	owner, err := w.whoMovedTo(ctx, msg.Email)
	attr, _ := w.sch.Attr(w.addressAttribute())
	if err != nil || owner == "" || attr.Type != textType {
		return err
	}
	msg.Owner = owner
	msg.followsMove = true
	rows, err := w.queryBase(ctx, w.sch, "SELECT "+quotedName(attr.Name)+" FROM contacts WHERE id = $1", textValue(owner))
	if err != nil {
		return unreadable(err) // no record is to blame
	}
	for _, choice := range msg.Choices {
		if len(rows) > 0 && choice.Reason != preset.Bounced {
			choice.Address = rows[0][0].S
			msg.Choices = append(msg.Choices, choice)
		}
	}
	return nil
}
