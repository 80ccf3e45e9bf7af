package delivery

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

const (
	claimsCall      rpc.GroupCall[claimsRequest, []byte]                   = "guard-claims"
	recentMailsCall rpc.GroupCall[recentMailsRequest, []guard.RecentMails] = "guard-recent-mails"
)

const (
	claimsPerCall   = 1 << 16
	contactsPerCall = 4096
	// addressesPerScan bounds the memory of the search for shared addresses to 64 MB.
	addressesPerScan = 8 << 20
)

type claimsRequest struct {
	Base schema.BaseID
	Set  uint64
	Skip int
}

type recentMailsRequest struct {
	Base     schema.BaseID
	Channel  string
	Event    string // the type that the cap counts instead of the channel's mails
	Period   int64
	Contacts []string
}

// Claims calls use with each claim of a set.
func (d *Manager) Claims(ctx context.Context, base schema.BaseID, set uint64, use func(guard.Claim)) error {
	sch := d.cat.BaseByID(base)
	if sch == nil {
		return fsm.ErrBaseDropped
	}
	for _, group := range rpc.GroupsOfBase(sch) {
		for skip, more := 0, true; more; skip += claimsPerCall {
			page, err := claimsCall.Call(ctx, d.router, group, claimsRequest{base, set, skip})
			if err != nil {
				return err
			}
			for claim := range slices.Chunk(page, guard.ClaimBytes) {
				use(guard.Claim(claim))
			}
			more = len(page) == claimsPerCall*guard.ClaimBytes
		}
	}
	return nil
}

func claimsHere(ctx context.Context, g fsm.Replica, q claimsRequest) ([]byte, error) {
	l, err := changeLedger(ctx, g, ledgerRequest{Base: q.Base})
	return l.Claims(q.Set, q.Skip, claimsPerCall), err
}

// channelAddresses implements trigger.Addresses.
type channelAddresses struct {
	d       *Manager
	trigger *catalog.Trigger
}

// Addresses implements trigger.Host.
func (h senderHost) Addresses(t *catalog.Trigger) trigger.Addresses { return channelAddresses{h.d, t} }

func (a channelAddresses) Claims(ctx context.Context, set uint64, use func(guard.Claim)) error {
	if set != 0 {
		return a.d.Claims(ctx, a.trigger.Base, set, use)
	}
	return a.each(ctx, a.trigger.Guards.Channel, a.trigger.Campaign.Mailed, func(_ string, address int64) { use(guard.ClaimOf(0, address, guard.Key{})) })
}

func (a channelAddresses) Shared(ctx context.Context, channel string) (map[int64][]string, error) {
	repeated, err := repeatedAmong(addressesPerScan, func(use func(int64)) error {
		return a.each(ctx, channel, "TRUE", func(_ string, address int64) { use(address) })
	})
	if err != nil || len(repeated) == 0 {
		return nil, err
	}
	sharers := map[int64][]string{}
	err = a.each(ctx, channel, "TRUE", func(contact string, address int64) {
		if repeated[address] {
			sharers[address] = append(sharers[address], strings.Clone(contact))
		}
	})
	for address, contacts := range sharers {
		slices.Sort(contacts)
		sharers[address] = slices.Compact(contacts)
	}
	return sharers, err
}

// repeatedAmong returns the keys that a scan yields more than once. None is negative. It holds at most limit of them, and repeats the scan for
// the greater ones that it had to drop.
func repeatedAmong(limit int, scan func(use func(int64)) error) (map[int64]bool, error) {
	repeated := map[int64]bool{}
	var keys []int64
	noteRepeats := func() {
		slices.Sort(keys)
		for i := 1; i < len(keys); i++ {
			if keys[i] == keys[i-1] {
				repeated[keys[i]] = true
			}
		}
	}
	for done := int64(-1); done < math.MaxInt64; {
		last := int64(math.MaxInt64)
		keys = keys[:0]
		err := scan(func(key int64) {
			if key > done && key <= last {
				keys = append(keys, key)
			}
			if len(keys) == limit {
				noteRepeats()
				keys = keys[:limit/2]
				last = keys[len(keys)-1]
			}
		})
		if err != nil {
			return nil, err
		}
		noteRepeats()
		done = last
	}
	return repeated, nil
}

// each calls use with the contacts who meet a condition and have an address, perhaps twice. The id is valid during the call.
func (a channelAddresses) each(ctx context.Context, channel, condition string, use func(contact string, address int64)) error {
	addresses := func(sch *schema.Schema) (*plan.Query, error) {
		if err := a.d.refuseRewritten(a.trigger); err != nil {
			return nil, err
		}
		ch, declared := sch.Channel(channel)
		if !declared {
			return nil, catalog.ErrRevised
		}
		stmt, err := parse.Statement(fmt.Sprintf("SELECT id, %s AS address FROM contacts WHERE %s", print.Expr(bind.ChannelAddress(ch)), condition))
		if err != nil {
			return nil, err
		}
		return bind.Query(stmt, sch, bind.Options{Clock: a.d.host.Clock(sch), Tables: a.d.cat.Tables(sch)})
	}
	return a.d.host.SelectFresh(ctx, a.trigger.Base, addresses, func(rec arrow.Record) error {
		ids, texts := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
		for i := range texts.Len() {
			if key := guard.AddressKey(texts.Value(i)); key != 0 && texts.IsValid(i) {
				use(ids.Value(i), key)
			}
		}
		return nil
	})
}

func (a channelAddresses) Reacted(ctx context.Context, contacts []string) (reacted []bool, _ error) {
	for some := range slices.Chunk(contacts, contactsPerCall) {
		part := make([]catalog.Transition, len(some))
		for i, contact := range some {
			part[i].Contact = contact
		}
		all, err := senderHost{a.d}.computeCondition(ctx, a.trigger, part, a.trigger.Campaign.Reacted)
		if err != nil {
			return nil, err
		}
		for _, v := range all {
			reacted = append(reacted, v.Values[0].I != 0)
		}
	}
	return reacted, nil
}

func (a channelAddresses) RecentMails(ctx context.Context, contacts []string) ([]guard.RecentMails, error) {
	sch := a.d.cat.BaseByID(a.trigger.Base)
	if sch == nil {
		return nil, fsm.ErrBaseDropped
	}
	places := map[groupID][]int{} // indexes into contacts
	for i, contact := range contacts {
		group := rpc.GroupOfContact([]byte(contact), sch)
		places[group] = append(places[group], i)
	}
	all := make([]guard.RecentMails, len(contacts))
	return all, rpc.ForGroups(slices.Collect(maps.Keys(places)), func(_ int, group groupID) error {
		for some := range slices.Chunk(places[group], contactsPerCall) {
			q := recentMailsRequest{Base: sch.Base, Channel: a.trigger.Guards.Channel, Event: a.trigger.Guards.CapOf, Period: a.trigger.Guards.Cap.Per}
			for _, i := range some {
				q.Contacts = append(q.Contacts, contacts[i])
			}
			found, err := recentMailsCall.Call(ctx, a.d.router, group, q)
			if err != nil {
				return err
			}
			for k, mails := range found {
				all[some[k]] = mails
			}
		}
		return nil
	})
}

func (d *Manager) recentMailsHere(ctx context.Context, g fsm.Replica, q recentMailsRequest) ([]guard.RecentMails, error) {
	l, err := changeLedger(ctx, g, ledgerRequest{Base: q.Base})
	if err != nil {
		return nil, err
	}
	all := make([]guard.RecentMails, len(q.Contacts))
	for i, contact := range q.Contacts {
		row, exists, err := rowOf(g, q.Base, contact)
		if err != nil {
			return nil, err
		}
		switch now := d.cfg.Member.Clock(); {
		case !exists:
		case q.Event == "":
			all[i] = l.RecentMails(row, q.Channel, q.Period, now)
		default:
			all[i], err = recentEvents(g, l, q, row, now)
			if err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// recentEvents counts a row's mails for a cap of events. An attempt becomes an event when it ends, so the attempts are read first: a mail
// that ends in between is then counted twice instead of never, and as it was open, the sender asks again.
func recentEvents(g fsm.Replica, l *guard.Ledger, q recentMailsRequest, row uint32, now int64) (guard.RecentMails, error) {
	recent := l.UnrecordedMails(row, q.Event, q.Channel, q.Period, now)
	shard := g.State.Shard(q.Base)
	if shard == nil {
		return recent, fsm.ErrBaseDropped
	}
	err := shard.Read(func(v *storage.View) error {
		recent.Count += len(live.AppendCountedTimes(nil, v, row, q.Event, q.Channel, now-q.Period+1))
		return nil
	})
	return recent, err
}
