package trigger

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/guard"
)

// The plan of a campaign has one recipient for each address. But addresses change while mails wait, and two contacts with different mail
// addresses may share a phone. So each mail claims its address with its offer. The claim is tentative until an attempt may have arrived,
// and is released if the offer ends without one. Another mail to the address waits for that, and is then sent or held back.
//
// The ledgers store the claims, and the catalog's leader has an index of them. For a campaign from before data format 16,
// a new leader reads the present addresses of the mailed contacts instead.

// addressBook is what the senders of one base's campaigns share.
type addressBook struct {
	capping wait.Mutex // held from counting the mails of a shared address until the offer

	mu   wait.Mutex
	sets map[setName]*claimSet
}

type setName struct {
	campaign, channel string
	sentAt            int64
}

// claimSet has the claims of one campaign on one channel.
type claimSet struct {
	id        uint64                   // in the ledgers, or 0
	buckets   map[uint16][]guard.Claim // by the low bits of the address; each is sorted
	tentative map[uint64]guard.Claim   // by the address
}

func addressBookOf(triggers []*catalog.Trigger, before *addressBook) *addressBook {
	if !slices.ContainsFunc(triggers, func(t *catalog.Trigger) bool { return t.Campaign != nil }) {
		return nil
	}
	return cmp.Or(before, &addressBook{sets: map[setName]*claimSet{}})
}

func (s *claimSet) search(address uint64) (bucket []guard.Claim, i int, found bool) {
	bucket = s.buckets[uint16(address)]
	i, found = slices.BinarySearchFunc(bucket, address, func(c guard.Claim, sought uint64) int { return cmp.Compare(c.Address(), sought) })
	return bucket, i, found
}

func (s *claimSet) confirm(c guard.Claim) {
	delete(s.tentative, c.Address())
	if bucket, i, found := s.search(c.Address()); !found {
		s.buckets[uint16(c.Address())] = slices.Insert(bucket, i, c)
	}
}

// standing is what the claims mean for one mail.
type standing uint8

const (
	unclaimed standing = iota
	ownClaim
	contested // another mail has a tentative claim
	mailed
)

// standingIn returns that in the first of some sets which has the address.
func standingIn(sets []*claimSet, address int64, mail guard.Key) standing {
	for _, s := range sets {
		own := guard.ClaimOf(s.id, address, mail)
		tentative, isTentative := s.tentative[own.Address()]
		switch bucket, i, found := s.search(own.Address()); {
		case found && bucket[i] == own, isTentative && tentative == own:
			return ownClaim
		case found:
			return mailed
		case isTentative:
			return contested
		}
	}
	return unclaimed
}

// loadClaims gives the gate of a campaign its own set, and then those of its rivals. That may take seconds at first.
func (g *gate) loadClaims(ctx context.Context) error {
	if g.book == nil {
		g.mu.Lock()
		g.book = g.bases[g.trigger.Base].addresses
		g.mu.Unlock()
	}
	own := g.campaign()
	if own == nil || g.book == nil {
		return catalog.ErrRevised
	}
	g.book.mu.Lock()
	defer g.book.mu.Unlock()
	var sets []*claimSet
	for _, c := range append([]*catalog.Campaign{own}, g.catalog.Rivals(own)...) {
		name, id := setName{c.Name, g.rules.Channel, c.SentAt}, c.ClaimsOn(g.rules.Channel)
		if id == 0 && c != own {
			continue
		}
		if g.book.sets[name] == nil {
			g.forgetUnusedClaims()
			set := &claimSet{id: id, buckets: map[uint16][]guard.Claim{}, tentative: map[uint64]guard.Claim{}}
			if err := g.host.Addresses(g.trigger).Claims(ctx, id, set.confirm); err != nil {
				return err
			}
			g.book.sets[name] = set
		}
		sets = append(sets, g.book.sets[name])
	}
	g.claimSets = sets
	return nil
}

// forgetUnusedClaims drops the sets that no sender reads. The caller holds the book's lock.
func (g *gate) forgetUnusedClaims() {
	isSending := func(c *catalog.Campaign) bool {
		_, triggers := g.catalog.Campaign(c.Base, c.Name)
		return len(triggers) > 0
	}
	maps.DeleteFunc(g.book.sets, func(name setName, _ *claimSet) bool {
		c, _ := g.catalog.Campaign(g.trigger.Base, name.campaign)
		return c == nil || !isSending(c) && !slices.ContainsFunc(g.catalog.Rivals(c), isSending)
	})
}

// tentativeClaim is what a gate knows of a claim that it has made.
type tentativeClaim struct {
	offer   offerID
	address int64
}

// claim has a mail claim its address in a step, unless that is claimed already.
func (g *gate) claim(step *guard.Step, o offerID, address int64) standing {
	g.book.mu.Lock()
	defer g.book.mu.Unlock()
	if found := standingIn(g.claimSets, address, o.key); found != unclaimed {
		return found
	}
	set := g.claimSets[0]
	c := guard.ClaimOf(set.id, address, o.key)
	set.tentative[c.Address()] = c
	g.claiming[c] = tentativeClaim{o, address}
	if set.id != 0 {
		step.Addresses.Set = set.id
		step.Addresses.Claimed = append(step.Addresses.Claimed, c)
	}
	return ownClaim
}

// confirmClaims makes the claims of an attempt final.
func (g *gate) confirmClaims(part []catalog.Transition) {
	if len(g.claiming) == 0 {
		return
	}
	g.book.mu.Lock()
	defer g.book.mu.Unlock()
	set := g.claimSets[0]
	for i := range part {
		c := guard.ClaimOf(set.id, g.checked[part[i].Contact], ledgerKey(&part[i]))
		set.confirm(c)
		delete(g.claiming, c)
	}
}

// releaseClaims gives up the tentative claims that no offer needs, and returns the steps that tell the ledgers.
func (g *gate) releaseClaims() shardSteps {
	if len(g.claiming) == 0 {
		return nil
	}
	g.book.mu.Lock()
	defer g.book.mu.Unlock()
	set, steps := g.claimSets[0], shardSteps{}
	for c, of := range g.claiming {
		if _, offered := g.offered[of.offer]; offered && g.checked[of.offer.contact] == of.address {
			continue
		}
		delete(g.claiming, c)
		delete(set.tentative, c.Address())
		if set.id != 0 {
			addresses := &steps.of(g.ledgers.ShardOf(of.offer.contact)).Addresses
			addresses.Set = set.id
			addresses.Released = append(addresses.Released, c)
		}
	}
	return steps
}
