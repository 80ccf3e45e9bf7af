package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// RefusalList is one kind of refusal for many addresses.
type RefusalList struct {
	Kind tables.ChoiceKind
	// Times has, by the key of each address, the time in ms of its latest refusal.
	Times map[int64]int64
}

// holding is a person who has an address of a medium.
type holding struct {
	person int64
	medium scalar.Medium
}

// Losses counts for some channels the reachable contacts whom a list would refuse. It stores nothing. bindText is as for HeldBack.
func (r Record) Losses(ctx context.Context, list RefusalList, channels []schema.Segment, bindText func(string) (*plan.Query, error)) ([]protocol.Loss, error) {
	followed, err := r.holdersOfListed(ctx, list, channels, bindText)
	if err != nil {
		return nil, err
	}
	losses := make([]protocol.Loss, len(channels))
	for i := range channels {
		ch, loss := &channels[i], &losses[i]
		loss.Channel = ch.Name
		err := r.eachRecipient(ctx, ch, "REACHABLE BY "+phrase.WholeName(ch.Name), bindText, func(to scalar.Recipient) {
			loss.Reachable++
			time, isListed := list.Times[to.Address.Key]
			if !isListed {
				time, isListed = followed[holding{to.Person, to.Address.Medium}]
			}
			if isListed && !list.isLiftedBy(r.LatestLifter(ch.Name, to), time) {
				loss.Lost++
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return losses, nil
}

// holdersOfListed returns the times of the refusals that follow their people to an address on another channel.
func (r Record) holdersOfListed(ctx context.Context, list RefusalList, channels []schema.Segment, bindText func(string) (*plan.Query, error)) (map[holding]int64, error) {
	times := map[holding]int64{}
	hasOtherAddress := func(ch schema.Segment) bool { return ch.Address != channels[0].Address }
	if list.Kind == tables.Block || !slices.ContainsFunc(channels, hasOtherAddress) {
		return times, nil
	}
	for i := range channels {
		err := r.eachRecipient(ctx, &channels[i], "TRUE", bindText, func(to scalar.Recipient) {
			if time, isListed := list.Times[to.Address.Key]; isListed {
				holder := holding{to.Person, to.Address.Medium}
				times[holder] = max(times[holder], time)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return times, nil
}

// isLiftedBy says whether a stored choice overrules a refusal of the list that was made at a time.
func (list RefusalList) isLiftedBy(lifter tables.Choice, time int64) bool {
	switch {
	case lifter.Time <= time:
		return false
	case lifter.IsOptIn():
		return list.Kind == tables.Unsubscribe && lifter.Topic == "" && lifter.Kind != tables.Return
	}
	return lifter.Kind == tables.Subscribe
}
