package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
)

// UnrecordedWithdrawals returns the places of those among some contacts whose consent says no, while the record still has their yes. A
// write was cut off between the two. Only its repetition records the no, so a load must not leave these rows out as unchanged.
func (r Record) UnrecordedWithdrawals(ctx context.Context, ids *change.Strings) (places []int, _ error) {
	channels, err := r.channels()
	if err != nil {
		return nil, err
	}
	for _, ch := range channels {
		e := r.newEdit(ch.definition.Name)
		var consenting []string
		var placeOf []int
		for i := range ids.Len() {
			person := scalar.PersonKey(ids.At(i))
			// A shop's opt-out stands for the withdrawal.
			if e.recordedAnswer(person, person) == yes && !slices.ContainsFunc(e.choices(person).All, r.isOptOutAtShop) {
				consenting = append(consenting, string(ids.At(i)))
				placeOf = append(placeOf, i)
			}
		}
		contacts, err := ch.read(ctx, consenting)
		if err != nil {
			return nil, err
		}
		for i, c := range contacts {
			if c.answer == no {
				places = append(places, placeOf[i])
			}
		}
	}
	return places, nil
}

func (r Record) isOptOutAtShop(c tables.Choice) bool {
	return c.Kind == tables.Unsubscribe && r.isShop(c.Origin)
}
