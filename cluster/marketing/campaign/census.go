package campaign

import (
	"cmp"
	"context"
	"fmt"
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

// A first scan puts the addresses of those who are drawn into a table. A second finds the other contacts of these addresses. It draws
// nothing, which keeps a small test in a large audience cheap.

// Census is what is known of a plan before it is stored.
type Census struct {
	Recipients  int64
	of          stage
	duplicates  []uint64          // the contactHash of each, with the lot of its address; sorted
	byLot       map[lot][]string  // the ids of the duplicates whose addresses are in the plan; nil if the plan stores none
	recipientOf map[uint64]uint64 // by contactHash, for those duplicates and their recipients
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

const (
	holderBytes = 16
	// A table takes at most maxTableBytes, and at most the memory limit by memoryDivisor. More addresses take several passes.
	maxTableBytes = 1 << 30
	memoryDivisor = 8
)

// Census reads the addresses of those who can be reached.
func (p *Plan) Census(ctx context.Context) (*Census, error) {
	c := &Census{of: stageOf(p.Campaign)}
	if p.Campaign.Claims != 0 {
		c.byLot = map[lot][]string{}
		c.recipientOf = map[uint64]uint64{}
	}
	budget := min(cmp.Or(p.Node.MemoryLimit()/memoryDivisor, maxTableBytes), maxTableBytes)
	onChannel := "TRUE"
	for _, channel := range p.Campaign.Channels {
		if err := p.censusOf(ctx, c, channel, onChannel, budget); err != nil {
			return nil, err
		}
		onChannel = AllOf(onChannel, "NOT "+reachableBy(channel))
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

// censusOf adds the contacts of one channel. onChannel is the condition for those whom no earlier channel reaches.
func (p *Plan) censusOf(ctx context.Context, c *Census, channel, onChannel string, budget int64) error {
	excluded := p.inExcludedPlans()
	counted, err := p.beforePlan("COUNT " + AllOf(AnyOf("("+p.audience()+")", excluded), onChannel))
	if err != nil {
		return err
	}
	contacts, err := p.Node.Count(ctx, counted, p.Schema)
	if err != nil {
		return err
	}
	account, release := p.Node.NewAccountOf(p.Schema.Base)
	defer release()
	ruledOut, err := p.ruledOut(ctx, channel, onChannel, account)
	if err != nil {
		return err
	}
	c.duplicates = append(c.duplicates, ruledOut...) // with the lot of the rest, so that they get no event
	// An excluded contact stands for its address even if it cannot be reached itself.
	reachable := AllOf(p.audience(), reachableBy(channel))
	drawn := AllOf(onChannel, AnyOf("("+AllOf(reachable, p.hasShare())+")", excluded))
	return c.add(int64(contacts), budget, account, scans{
		drawn:   p.scanOf(ctx, channel, drawn, p.held()+" AS held", p.share()+" AS drawn", excluded+" AS is_excluded").without(ruledOut),
		all:     p.scanOf(ctx, channel, AllOf(onChannel, reachable, "NOT "+excluded)).without(ruledOut),
		hasRest: p.leavesRest(),
	})
}

// candidate is a contact as a scan yields it. The id is valid during the call.
type candidate struct {
	id         string
	address    uint64
	lot        lot
	isExcluded bool
}

type scan func(use func([]candidate) error) error

// scans read the contacts of one channel.
type scans struct {
	drawn   scan // those who have a share or are excluded
	all     scan // but for the excluded, and without their lots
	hasRest bool // all has more than drawn
}

func (p *Plan) scanOf(ctx context.Context, channel, where string, draws ...string) scan {
	return func(use func([]candidate) error) error {
		q, err := p.withAddresses(p.beforePlan, channel, where, draws...)
		if err != nil {
			return err
		}
		const batchSize = 128
		batch := make([]candidate, batchSize)
		return p.Node.SelectLent(ctx, q, p.Schema, func(rec arrow.Record) (err error) {
			for first, rows := 0, int(rec.NumRows()); first < rows && err == nil; first += batchSize {
				some := batch[:min(batchSize, rows-first)]
				readCandidates(some, rec, first)
				err = use(some)
			}
			return err
		})
	}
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

func readCandidates(dst []candidate, rec arrow.Record, first int) {
	ids, addresses := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
	for i := range dst {
		dst[i] = candidate{id: ids.Value(first + i), address: uint64(guard.AddressKey(addresses.Value(first + i)))}
	}
	if rec.NumCols() == 2 {
		return
	}
	held, shares, excluded := rec.Column(2).(*array.Boolean), rec.Column(3).(*array.Int64), rec.Column(4).(*array.Boolean)
	for i := range dst {
		dst[i].lot = lot(shares.Value(first+i) << 1)
		if held.Value(first + i) {
			dst[i].lot |= 1
		}
		dst[i].isExcluded = excluded.Value(first + i)
	}
}

// add counts the contacts of one channel, of whom there are about so many. They are read once for each part of the addresses that
// fits into a budget of bytes. The account may be nil.
func (c *Census) add(contacts, budget int64, account reserve.Account, read scans) error {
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
		p := &pass{table: table, free: len(table), part: part, parts: uint64(parts), keepsIDs: c.byLot != nil}
		err := read.drawn(p.place)
		if err == nil && (p.hasShared || read.hasRest) {
			err = read.all(p.findDuplicates)
		}
		if err != nil {
			return err
		}
		c.endPass(p)
	}
	return nil
}

// endPass counts the recipients of a pass, and gives their lots to their duplicates.
func (c *Census) endPass(p *pass) {
	for _, h := range p.table {
		if drawn := lot(h.contact); drawn.share() > 0 && !drawn.isHeld() {
			c.Recipients++
		}
	}
	for _, d := range p.duplicates {
		drawn := lot(d.of.contact)
		c.duplicates = append(c.duplicates, d.contact|uint64(drawn))
		if p.keepsIDs && drawn.share() > 0 {
			c.byLot[drawn] = append(c.byLot[drawn], d.id)
			recipient := d.of.contact &^ lotBits
			c.recipientOf[d.contact] = recipient
			c.recipientOf[recipient] = recipient
		}
	}
}
