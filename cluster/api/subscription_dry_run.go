package api

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// dryRunOfUnsubscribe counts the reachable contacts whom UNSUBSCRIBE ADDRESS would refuse.
func (x *execution) dryRunOfUnsubscribe(ctx context.Context, stmt *ast.Subscription, s *write.BoundSubscription, sch *schema.Schema) error {
	channels := sch.Channels
	if s.Channel != nil {
		channels = []schema.Segment{*s.Channel}
	}
	var names []string
	var hasNumbers bool
	for i := range channels {
		names = append(names, channels[i].Name)
		isOfNumbers, err := x.hasNumbers(&channels[i], sch)
		if err != nil {
			return err
		}
		hasNumbers = hasNumbers || isOfNumbers
	}
	// The counts would test a guess of an address.
	if err := x.policy(sch).PermitChoices(names); err != nil {
		return err
	}
	losses, err := consent.Of(x.node, sch).Losses(ctx, refusalListOf(stmt, s, hasNumbers), channels, campaignCaller{x}.Base(sch).Query)
	if err != nil {
		return err
	}
	x.told.Losses = &losses
	clauses := []string{"dry run: nothing was changed"}
	for _, loss := range losses {
		clauses = append(clauses, fmt.Sprintf("%s would lose %d of %s", phrase.Name(loss.Channel), loss.Lost, phrase.Counted(loss.Reachable, "reachable contact")))
	}
	return x.to.Message(strings.Join(clauses, "; "))
}

// refusalListOf has each address as it is written, and with hasNumbers also as an INT has it.
func refusalListOf(stmt *ast.Subscription, s *write.BoundSubscription, hasNumbers bool) consent.RefusalList {
	list := consent.RefusalList{Kind: tables.KindOfRefusal(s.Reason), Times: make(map[int64]int64, len(s.Addresses))}
	add := func(address string, time int64) {
		key := scalar.AddressOf([]byte(address)).Key
		list.Times[key] = max(list.Times[key], time)
	}
	for i, address := range s.Addresses {
		time := s.Times[i]
		if stmt.Time == nil || s.IsUndated {
			time = math.MaxInt64 // it overrules all stored choices
		}
		add(address, time)
		if number, fits := asNumber(address); hasNumbers && fits {
			add(number, time)
		}
	}
	delete(list.Times, 0) // a blank
	return list
}
