package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
)

// What merges and erasures do to the choices of a person.

// mergeOld gives the choices of a contact to its merge target, while both exist. It returns on how many channels the target refuses by
// that. The source keeps its row, because a restore may bring it back.
func (r Record) mergeOld(ctx context.Context, source, target string, dropped channelplan.Dropped) (refusing uint64, _ error) {
	if err := r.awaitHistoryOf(ctx, source); err != nil {
		return 0, err
	}
	hasAddress := false
	err := r.editAll(ctx, func(e *edit) error {
		ch, err := r.declared(e.name)
		if err != nil || ch == nil {
			e.carry(source, target)
			return err
		}
		both, err := ch.read(ctx, []string{source, target})
		if err != nil {
			return err
		}
		hasAddress = hasAddress || both[0].Address.Key != 0
		refuses, err := ch.merge(ctx, e, source, target, both, dropped)
		if refuses {
			refusing++
		}
		return err
	})
	// Most sources are visitors, whom nobody could mail if a restore brought them back.
	if err != nil || !hasAddress || r.node.Catalog().Backups().Salt == "" {
		return refusing, err
	}
	return refusing, r.edit(ctx, commonTable, func(e *edit) error {
		e.noteMerger(source, target)
		return nil
	})
}

func (e *edit) noteMerger(source, target string) {
	e.add(personKey(source), e.choices(personKey(source)).NewMerger(personKey(target), e.clock))
}

// carry copies the choices of one person to another. A SUBSCRIBE stays behind with what it has lifted, since it was not about the target.
func (e *edit) carry(source, target string) {
	choices := e.choices(personKey(source)).WithoutMergers()
	var carried []tables.Choice
	for _, c := range choices.All {
		isLifted := c.Refuses() && slices.ContainsFunc(choices.All, func(later tables.Choice) bool {
			return later.Kind == tables.Subscribe && later.Time > c.MadeAt()
		})
		if c.Kind != tables.Subscribe && !isLifted && !c.IsIntent() {
			carried = append(carried, c)
		}
	}
	e.add(personKey(target), carried...)
}

// merge returns whether the target refuses now, and has not before.
func (ch *channel) merge(ctx context.Context, e *edit, sourceID, targetID string, both []contact, dropped channelplan.Dropped) (bool, error) {
	source, target := both[0], both[1]
	if ch.isSettledNo(e, source, target) {
		dropped = ch.withoutAnswer(dropped)
	}
	isOverruled, err := ch.overrules(ctx, sourceID, targetID, dropped)
	if err != nil {
		return false, err
	}
	hasRefused := ch.holdsBack(e, target)
	e.linkOldRefusals(source)
	e.link(source.Recipient)
	e.carry(sourceID, targetID)
	ch.noteFormerConsent(e, source, target.Person)
	switch {
	case isOverruled:
		c := e.withdrawAs(source.Person, target.Recipient, tables.ReasonMerged)
		e.record(c, scalar.Recipient{Person: target.Person, Address: source.Address})
	case source.answer != no:
	case target.answer == yes: // at a login, the later message has decided
		if e.recordedAnswer(target.Person, source.Person) == no {
			e.consentAs(source.Person, target.Person, "")
		}
	case e.recordedAnswer(target.Person, source.Person) != no: // later rows under the source's id then only repeat it
		e.withdrawAs(source.Person, target.Recipient, tables.ReasonWithdrawn)
	}
	e.readdress(target.Recipient)
	return !hasRefused && ch.holdsBack(e, target), nil
}

// holdsBack says whether a refusal stands against the target of a merge that its own consent does not show.
func (ch *channel) holdsBack(e *edit, target contact) bool {
	// In the scope of the address, the source's withdrawal shows as one with tables.ReasonMerged.
	countsWithdrawals := ch.definition.ConsentOfContact && target.answer == yes
	return e.standing(target.Recipient).InScopeOf(ch.definition).Deciding(countsWithdrawals).Refuses()
}

// isSettledNo says whether the record knows the no of a merge's source, and still lets the target be mailed at the same address. Then
// that no has been lifted, or was only a missing confirmation.
func (ch *channel) isSettledNo(e *edit, source, target contact) bool {
	isWholeAnswer := source.answer == no && (ch.consent.IsOneTerm || ch.consent.IsConfirmation)
	isAtSameAddress := source.Address.Key == target.Address.Key && source.Address.Key != 0
	isKnown := slices.ContainsFunc(e.choices(source.Person).All, tables.Choice.Refuses)
	return isWholeAnswer && isAtSameAddress && isKnown && e.standing(target.Recipient).Refusals() == nil
}

// endOldMerge copies the choices that the source of a merge has made before it was deleted.
func (r Record) endOldMerge(ctx context.Context, source, target string) error {
	return r.editAll(ctx, func(e *edit) error {
		e.carry(source, target)
		return nil
	})
}

// followDeletions leaves the refusals of deleted contacts to their addresses, where they may come back under other ids.
func (r Record) followDeletions(ctx context.Context, parts []change.Part) error {
	if node.WriterOf(ctx) == change.ByMerge || oldTableNames(r.base) == nil {
		return nil
	}
	var ids [][]byte
	for _, part := range parts {
		deletion, ok := part.(*change.Delete)
		for i := 0; ok && i < deletion.IDs.Len(); i++ {
			if id := deletion.IDs.At(i); !deletion.Precondition.Skips(string(id)) {
				ids = append(ids, id)
			}
		}
	}
	return r.leaveToAddresses(ctx, ids, false)
}

// leaveToAddresses takes some persons out of the rows of addresses. With erases, their own rows go too.
func (r Record) leaveToAddresses(ctx context.Context, ids [][]byte, erases bool) error {
	for _, name := range oldTableNames(r.schema()) {
		table := r.table(name)
		var rows []tables.Row
		for _, id := range ids {
			person := scalar.PersonKey(id)
			choices := table.Choices(person).Stored()
			for _, c := range choices {
				if c.Address != 0 && c.Person != 0 {
					rows = append(rows, tables.ErasureRow(c.Address, c.Person))
				}
			}
			// This row goes last, since a repeated erasure finds the others by it.
			if erases && choices != nil {
				rows = append(rows, tables.ErasureRow(person, person))
			}
		}
		if err := r.store(ctx, name, rows); err != nil {
			return err
		}
	}
	return nil
}
