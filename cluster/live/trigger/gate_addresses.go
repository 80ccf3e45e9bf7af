package trigger

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
)

// For a campaign, an address is one recipient: it gets the mail once (claims.go), and the channel's cap counts the mails of all its contacts.

// Finding the shared addresses scans the base. The result is used for sharersFactor times as long as that took, and at least minSharersAge.
const (
	sharersFactor = 20
	minSharersAge = time.Minute
)

// addressState is what the gate of a campaign knows of addresses, each by its guard.AddressKey.
type addressState struct {
	book        *addressBook
	claimSets   []*claimSet // its own comes first
	claiming    map[guard.Claim]tentativeClaim
	checked     map[string]int64 // by contact: the address for which its mail was offered
	isContested bool             // the last check has left a mail undecided

	sharers      map[int64][]string  // the contacts of each shared address, if the channel has a cap
	readers      map[string][]string // of a follow-up, by contact: all who share its address on the first channel
	sharersUntil time.Time
}

// prepareAddresses does what may take long before a campaign's recipients are read. The caller must call unlock after their offer.
func (g *gate) prepareAddresses(ctx context.Context) (unlock func(), err error) {
	unlock = func() {}
	if g.trigger.Campaign == nil {
		return unlock, nil
	}
	if len(g.offered) == 0 {
		clear(g.checked)
	}
	err = g.loadClaims(ctx)
	if err == nil && time.Now().After(g.sharersUntil) {
		err = g.findSharers(ctx)
	}
	if err != nil || len(g.sharers) == 0 {
		return unlock, err
	}
	g.book.capping.Lock()
	return g.book.capping.Unlock, nil
}

func (g *gate) findSharers(ctx context.Context) (err error) {
	begin := time.Now()
	if g.rules.Cap.Given() {
		g.sharers, err = g.host.Addresses(g.trigger).Shared(ctx, g.rules.Channel)
		if err != nil {
			return err
		}
	}
	if c := g.campaign(); c != nil && g.trigger.Campaign.Reacted != "" {
		shared, err := g.host.Addresses(g.trigger).Shared(ctx, c.Channels[0])
		if err != nil {
			return err
		}
		g.readers = map[string][]string{}
		for _, contacts := range shared {
			for _, contact := range contacts {
				g.readers[contact] = contacts
			}
		}
	}
	g.sharersUntil = time.Now().Add(max(sharersFactor*time.Since(begin), minSharersAge))
	return nil
}

// barOpened holds back the follow-ups of the mails to which another contact of the address has reacted, and returns the others.
func (g *gate) barOpened(ctx context.Context, steps shardSteps, part []catalog.Transition) (unopened []catalog.Transition, _ error) {
	var readers []string
	for i := range part {
		readers = append(readers, g.readers[part[i].Contact]...)
	}
	if readers == nil {
		return part, nil
	}
	reacted, err := g.host.Addresses(g.trigger).Reacted(ctx, readers)
	if err != nil {
		return nil, err
	}
	for _, tr := range part {
		isOpened := false
		for _, reader := range g.readers[tr.Contact] {
			isOpened = isOpened || reacted[0] && reader != tr.Contact
			reacted = reacted[1:]
		}
		if !isOpened {
			unopened = append(unopened, tr)
			continue
		}
		step := steps.of(g.ledgers.ShardOf(tr.Contact))
		step.Unmet = append(step.Unmet, ledgerKey(&tr))
	}
	return unopened, nil
}

// judgeAddresses adds to some steps what the addresses mean for a campaign's mails. It returns those that must wait for
// the outcome of another.
func (g *gate) judgeAddresses(ctx context.Context, steps shardSteps, part []catalog.Transition) (undecided map[offerID]bool, _ error) {
	undecided = map[offerID]bool{}
	var others []string
	var ofMail []offerID // for each of the others
	for i := range part {
		o := offerOf(&part[i])
		step, address := steps.of(g.ledgers.ShardOf(o.contact)), g.checked[o.contact]
		switch g.claim(step, o, address) {
		case mailed:
			step.Barred = append(step.Barred, guard.Barred{Key: o.key, Reason: guard.Once})
		case contested:
			undecided[o] = true
		default:
			for _, other := range g.sharers[address] {
				if other != o.contact {
					others = append(others, other)
					ofMail = append(ofMail, o)
				}
			}
		}
	}
	if others == nil {
		return undecided, nil
	}
	recent, err := g.host.Addresses(g.trigger).RecentMails(ctx, others)
	counts := map[offerID]int{}
	for i, mails := range recent {
		counts[ofMail[i]] += mails.Count
		if mails.Open {
			undecided[ofMail[i]] = true
		}
	}
	for o, count := range counts {
		addresses := &steps.of(g.ledgers.ShardOf(o.contact)).Addresses
		addresses.Shared = append(addresses.Shared, guard.SharedMails{Key: o.key, Count: count})
	}
	return undecided, err
}

// keepUnanswered lets a planned mail be retried although its contact counts as mailed, if the mail itself has claimed the address. A
// merge records an attempt that got no answer, and that record would otherwise stop the retry.
func (g *gate) keepUnanswered(ctx context.Context, part []catalog.Transition) error {
	if of := g.trigger.Campaign; of == nil || of.EventID == 0 {
		return nil
	}
	unmet := slices.DeleteFunc(slices.Clone(part), func(tr catalog.Transition) bool {
		mail := g.mails[mailIDOf(&tr)]
		return mail.Holds || mail.Missing || mail.Error != ""
	})
	if len(unmet) == 0 {
		return nil
	}
	recipients, err := g.host.Reachable(ctx, g.trigger, unmet)
	if err != nil {
		return err
	}
	g.book.mu.Lock()
	defer g.book.mu.Unlock()
	set := g.claimSets[0]
	for i, r := range recipients {
		own := guard.ClaimOf(set.id, guard.AddressKey(r.Address), ledgerKey(&unmet[i]))
		bucket, at, found := set.search(own.Address())
		mail := g.mails[mailIDOf(&unmet[i])]
		mail.isRecorded = found && bucket[at] == own
		mail.Holds = mail.isRecorded
	}
	return nil
}

// hasMovedSinceOffer says whether a campaign's mail would go to another address than it has claimed.
func (g *gate) hasMovedSinceOffer(part []catalog.Transition) bool {
	return g.trigger.Campaign != nil && slices.ContainsFunc(part, func(tr catalog.Transition) bool {
		return guard.AddressKey(g.addresses[tr.Contact]) != g.checked[tr.Contact]
	})
}
