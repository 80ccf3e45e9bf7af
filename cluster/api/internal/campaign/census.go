package campaign

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"runtime"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Of the contacts who share an address, the recipient is the one whose id has the least hash. So the choice is the same in every run,
// also after a restore. Its draws are those of the address, and the others are its duplicates.

// Census is what is known of a plan before it is stored.
type Census struct {
	Recipients int64
	of         stage
	duplicates []uint64 // the contactHash of each, with the lot of its address; sorted
	displaced  []holder // the duplicates of the pass under way
}

// lot is what was drawn for a contact: twice the number of its share of the split, plus 1 if it is held out. Share 0 is the rest.
type lot uint8

func (l lot) share() int   { return int(l >> 1) }
func (l lot) isHeld() bool { return l&1 != 0 }

const (
	// lotBits are free in a contactHash.
	lotBits = 0xff
	// excludedContact stands for one in a plan that the audience excludes. It precedes every contactHash, and has no share.
	excludedContact = lotBits + 1
)

func contactHash(id []byte) uint64 { return max(xxh3.Hash(id)&^lotBits, 2*excludedContact) }

// lotOfDuplicate returns the lot of a contact's address, if another contact stands for that.
func (c *Census) lotOfDuplicate(id []byte) (_ lot, isDuplicate bool) {
	if len(c.duplicates) == 0 {
		return 0, false
	}
	hash := contactHash(id)
	i, _ := slices.BinarySearch(c.duplicates, hash)
	if i == len(c.duplicates) || c.duplicates[i]&^lotBits != hash {
		return 0, false
	}
	return lot(c.duplicates[i]), true
}

// IsDuplicate says whether another contact stands for a contact's address.
func (c *Census) IsDuplicate(id []byte) bool {
	_, isDuplicate := c.lotOfDuplicate(id)
	return isDuplicate
}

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
	audience := AnyOf("("+p.audience()+")", p.inExcludedPlans())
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
	q, err := p.withAddresses(p.beforePlan, channel, AllOf(audience, reachableBy(channel)), p.held()+" AS held", p.share()+" AS drawn", p.inExcludedPlans()+" AS is_excluded")
	if err != nil {
		return err
	}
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

// withAddresses binds a query of contacts for their ids, their addresses on a channel, and more items.
func (p *Plan) withAddresses(bindText func(string) (*plan.Query, error), channel, where string, more ...string) (*plan.Query, error) {
	declared, exists := p.Schema.Channel(channel)
	if !exists {
		return nil, diag.New(diag.Name, diag.Span{}, "there is no channel %s", phrase.Name(channel))
	}
	address := print.Expr(bind.ChannelAddress(declared))
	if stored, _ := p.Schema.Attr(declared.Address); stored.Type.Kind == schema.KindText {
		address = Name(stored.Name) // which is not copied
	}
	items := append([]string{"id", address + " AS address"}, more...)
	return bindText(fmt.Sprintf("SELECT %s FROM contacts WHERE %s", strings.Join(items, ", "), where))
}

func holdersOf(dst []holder, rec arrow.Record) []holder {
	ids, addresses := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
	held, shares, excluded := rec.Column(2).(*array.Boolean), rec.Column(3).(*array.Int64), rec.Column(4).(*array.Boolean)
	for i := range ids.Len() {
		h := holder{address: uint64(guard.AddressKey(addresses.Value(i))), contact: contactHash([]byte(ids.Value(i))) | uint64(shares.Value(i))<<1}
		if held.Value(i) {
			h.contact |= 1
		}
		if excluded.Value(i) {
			h.contact = excludedContact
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
		c.endPass(table)
	}
	return nil
}

// endPass counts the recipients in a table, and gives their lots to their duplicates.
func (c *Census) endPass(table []holder) {
	for _, h := range table {
		if drawn := lot(h.contact); drawn.share() > 0 && !drawn.isHeld() {
			c.Recipients++
		}
	}
	for _, h := range c.displaced {
		c.duplicates = append(c.duplicates, h.contact&^lotBits|table[probe(table, h)].contact&lotBits)
	}
	c.displaced = nil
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
	i := probe(table, h)
	other := table[i].contact
	if other == 0 {
		table[i] = h
		return true
	}
	table[i].contact = min(other, h.contact)
	c.displaced = append(c.displaced, holder{h.address, max(other, h.contact)})
	return false
}

// probe returns the slot that has an address, or the free one that would get it.
func probe(table []holder, h holder) uint64 {
	i := slotOf(table, h)
	for table[i].contact != 0 && table[i].address != h.address {
		i++
		if i == uint64(len(table)) {
			i = 0
		}
	}
	return i
}
