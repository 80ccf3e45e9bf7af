package trigger

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// The plan of a campaign has one contact for each address. But addresses change while mails wait, and two contacts with different mail
// addresses may share a phone. So the first mail that is handed over claims its address. Claims are in memory only: a new leader reads
// the addresses of those whose mails are recorded, and retries the unrecorded attempts before any other.

// campaignKey returns the key of a campaign's mail, which is the same under every plan and trigger.
func campaignKey(t *catalog.Trigger, contact string) string {
	owner := string(t.TenantInKeys(0))
	if owner == "" {
		owner = fmt.Sprint(cmp.Or(t.KeyBase, t.Base))
	}
	return digest(fmt.Appendf(nil, "campaign %s %q %t %s", owner, t.Campaign.Name, t.Campaign.Fallback, contact))
}

// asSent returns a trigger as its sender must treat it.
func asSent(t *catalog.Trigger) *catalog.Trigger {
	if t.Campaign == nil || !t.Campaign.Planning {
		return t
	}
	held := *t
	held.Paused = true
	return &held
}

// campaignChannel names the triggers that share their claims.
type campaignChannel struct {
	base     schema.BaseID
	campaign string
	fallback bool
}

func channelOf(t *catalog.Trigger) campaignChannel {
	return campaignChannel{t.Base, t.Campaign.Name, t.Campaign.Fallback}
}

// claims are the addresses of one campaignChannel, in 12 bytes each.
type claims struct {
	mu      sync.Mutex
	loaded  bool
	buckets map[uint16][]claim // by the low bits of the address; each is sorted
}

type claim struct {
	address [2]uint32 // the halves of its scalar.AddressKey
	owner   uint32    // a hash of the mail's key; 0 for a mail that was recorded before
}

// take claims an address unless another mail has, and says whether it is the owner's now. The caller holds mu.
func (c *claims) take(address int64, owner uint32) bool {
	own := claim{address: [2]uint32{uint32(address >> 32), uint32(address)}, owner: owner}
	bucket := c.buckets[uint16(address)]
	i, found := slices.BinarySearchFunc(bucket, own, func(a, b claim) int { return slices.Compare(a.address[:], b.address[:]) })
	if found {
		return bucket[i] == own
	}
	c.buckets[uint16(address)] = slices.Insert(bucket, i, own)
	return true
}

// claimsOf returns the claims of some triggers, with those that they have had before.
func claimsOf(triggers []*catalog.Trigger, before map[campaignChannel]*claims) map[campaignChannel]*claims {
	all := map[campaignChannel]*claims{}
	for _, t := range triggers {
		if t.Campaign != nil {
			all[channelOf(t)] = cmp.Or(before[channelOf(t)], &claims{buckets: map[uint16][]claim{}})
		}
	}
	return all
}

// loadClaims gives the sender of a campaign its claims. That may take seconds, so it comes before the recipients are read.
func (s *sender) loadClaims(ctx context.Context) error {
	if s.trigger.Campaign == nil || s.claimed != nil {
		return nil
	}
	s.mu.Lock()
	c := s.bases[s.trigger.Base].claims[channelOf(s.trigger)]
	s.mu.Unlock()
	if c == nil {
		return catalog.ErrRevised
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.loaded {
		if err := s.host.MailedAddresses(ctx, s.trigger, func(address int64) { c.take(address, 0) }); err != nil {
			return err
		}
	}
	c.loaded = true
	s.claimed = c
	return nil
}

// claimAddress says whether a mail may have its address. It is true for all but those of campaigns.
func (s *sender) claimAddress(tr *catalog.Transition, address string) bool {
	if s.claimed == nil {
		return true
	}
	key, _ := scalar.AddressKey(address)
	s.claimed.mu.Lock()
	defer s.claimed.mu.Unlock()
	return s.claimed.take(key, uint32(xxh3.HashString(tr.Key))|1)
}

// AwaitSenders returns when the senders of the earlier revisions of some triggers have ended.
func (d *Dispatcher) AwaitSenders(ctx context.Context, triggers []*catalog.Trigger) error {
	for slices.ContainsFunc(triggers, d.hasEarlierSender) {
		if err := wait.For(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

func (d *Dispatcher) hasEarlierSender(t *catalog.Trigger) (has bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if w := d.bases[t.Base].workers[t.ID]; w != nil {
		w.status.update(func(st *Status) { has = st.revision < t.Revision })
	}
	return has
}
