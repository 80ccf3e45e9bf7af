package campaign

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"runtime"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Of the contacts who share an address, the plan has the one whose id has the least hash. So the choice is the same in every run, also
// after a restore, and an address is either mailed or held out.

// Census is what is known of a plan before it is stored.
type Census struct {
	Recipients int64
	of         stage
	duplicates []uint64 // the contactHash of those who are left out, sorted
}

// IsDuplicate says whether another contact gets the mail to a contact's address.
func (c *Census) IsDuplicate(id []byte) bool {
	if len(c.duplicates) == 0 {
		return false
	}
	_, found := slices.BinarySearch(c.duplicates, contactHash(id))
	return found
}

// heldBit is free in a contactHash.
const heldBit = 1

// contactHash is never 0.
func contactHash(id []byte) uint64 { return max(xxh3.Hash(id)&^heldBit, 2) }

// holder is a slot of a hash table with open addressing. It is free while contact is 0.
type holder struct{ address, contact uint64 }

const (
	holderBytes = 16
	// A table takes at most maxTableBytes, and at most the memory limit by memoryDivisor. More addresses take several passes.
	maxTableBytes = 1 << 30
	memoryDivisor = 8
)

// Census reads the addresses of those who can be reached.
func (p *Plan) Census(ctx context.Context) (*Census, error) {
	c := &Census{of: stageOf(p.Campaign)}
	budget := min(cmp.Or(p.Node.MemoryLimit()/memoryDivisor, maxTableBytes), maxTableBytes)
	audience := p.audience()
	for _, channel := range p.Campaign.Channels {
		if err := p.censusOf(ctx, c, channel, audience, budget); err != nil {
			return nil, err
		}
		audience = AllOf(audience, "NOT "+reachableBy(channel))
	}
	slices.Sort(c.duplicates)
	return c, nil
}

// beforePlan binds a statement that reads the base as the plan's send does.
func (p *Plan) beforePlan(text string) (*plan.Query, error) {
	q, err := p.atClock().Query(text)
	if err != nil {
		return nil, err
	}
	send := write.SendPlan{Rows: q}
	send.Time = p.Campaign.PlanClock
	send.HideEffects(nil)
	return q, nil
}

func (p *Plan) censusOf(ctx context.Context, c *Census, channel, audience string, budget int64) error {
	counted, err := p.beforePlan("COUNT " + audience)
	if err != nil {
		return err
	}
	contacts, err := p.Node.Count(ctx, counted, p.Schema)
	if err != nil {
		return err
	}
	declared, exists := p.Schema.Channel(channel)
	if !exists {
		return diag.New(diag.Name, diag.Span{}, "there is no channel %s", phrase.Name(channel))
	}
	address := print.Expr(bind.ChannelAddress(declared))
	if stored, _ := p.Schema.Attr(declared.Address); stored.Type.Kind == schema.KindText {
		address = Name(stored.Name) // which is not copied
	}
	q, err := p.beforePlan(fmt.Sprintf("SELECT id, %s AS address, %s AS held FROM contacts WHERE %s",
		address, p.held(), AllOf(audience, reachableBy(channel))))
	if err != nil {
		return err
	}
	q.Items[1].X = plan.NamedAddressKey.Call(plan.Of(schema.KindInt), q.Items[1].X)
	account, release := p.Node.NewAccountOf(p.Schema.Base)
	defer release()
	return c.add(int64(contacts), budget, account, func(use func([]holder) error) error {
		var batch []holder
		return p.Node.SelectLent(ctx, q, p.Schema, func(rec arrow.Record) error {
			batch = holdersOf(batch[:0], rec)
			return use(batch)
		})
	})
}

func holdersOf(dst []holder, rec arrow.Record) []holder {
	ids, addresses, held := rec.Column(0).(*array.String), rec.Column(1).(*array.Int64), rec.Column(2).(*array.Boolean)
	for i := range ids.Len() {
		h := holder{address: uint64(addresses.Value(i)), contact: contactHash([]byte(ids.Value(i)))}
		if held.Value(i) {
			h.contact |= heldBit
		}
		dst = append(dst, h)
	}
	return dst
}

// add counts the contacts of one channel, of whom there are about so many. scan reads them, once for each part of the addresses that
// fits into a budget of bytes. The account may be nil.
func (c *Census) add(contacts, budget int64, account reserve.Account, scan func(use func([]holder) error) error) error {
	const spareSlots = 1024
	slots := contacts + contacts/4
	parts := slots*holderBytes/budget + 1
	slots = slots/parts + spareSlots
	if account != nil {
		if err := account.Reserve(slots * holderBytes); err != nil {
			return err
		}
	}
	table := make([]holder, slots)
	for part := range uint64(parts) {
		clear(table)
		free := len(table)
		err := scan(func(batch []holder) error {
			if parts > 1 {
				batch = slices.DeleteFunc(batch, func(h holder) bool { return h.address%uint64(parts) != part })
			}
			free = c.placeAll(table, batch, free)
			if free == 0 {
				return diag.New(diag.Conflict, diag.Span{}, "the audience has grown by a quarter while it was counted").WithHint("try again when the load is done")
			}
			return nil
		})
		if err != nil {
			return err
		}
		for _, h := range table {
			if h.contact != 0 && h.contact&heldBit == 0 {
				c.Recipients++
			}
		}
	}
	return nil
}

func slotOf(table []holder, h holder) uint64 {
	const mix = 0x9e3779b97f4a7c15 // a key may not use all bits
	i, _ := bits.Mul64(h.address*mix, uint64(len(table)))
	return i
}

// placeAll puts contacts into a table until it is full, and returns how many slots are still free.
func (c *Census) placeAll(table, batch []holder, free int) int {
	for some := range slices.Chunk(batch, 128) {
		// Nearly every slot misses the cache. In a loop without branches these misses overlap.
		var touched uint64
		for _, h := range some {
			touched += table[slotOf(table, h)].contact
		}
		runtime.KeepAlive(touched)
		for _, h := range some {
			if free > 0 && c.place(table, h) {
				free--
			}
		}
	}
	return free
}

// place puts a contact into a table that has a free slot, and says whether its address is new.
func (c *Census) place(table []holder, h holder) bool {
	i := slotOf(table, h)
	for table[i].contact != 0 && table[i].address != h.address {
		i++
		if i == uint64(len(table)) {
			i = 0
		}
	}
	other := table[i].contact
	if other == 0 {
		table[i] = h
		return true
	}
	table[i].contact = min(other, h.contact)
	c.duplicates = append(c.duplicates, max(other, h.contact)&^heldBit)
	return false
}
