package trigger

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
)

// stepGrace is how long a step may go on after its sender was told to end. One that is cut off leaves attempts uncertain.
const stepGrace = 2 * time.Second

var (
	errOtherSender = errors.New("another sender has taken the trigger over")
	errNotPosted   = errors.New("no request was made")
)

// gate stands between the stream and the receiver of a trigger with guards. Transitions go into the ledgers of their shards as soon as
// they are read, and the ledgers offer those that may be sent. So the position runs ahead of what is delivered.
type gate struct {
	*sender
	rules   guard.Rules
	ledgers Ledgers
	id      uint64         // the fencing token by which the ledgers know this sender; never 0
	steps   uint64         // the number of the last step
	reports []guard.Report // the latest of each shard
	burst   guard.Burst    // the state of the brake at the sender's position

	hasInherited  bool // a merge has moved a transition of a segment before this round
	loggedBacklog bool // see noteBacklog

	addressState

	scan *scan // of a trigger on events, while memory is short

	offered map[offerID]offer // those that are not yet settled
	// fresh has the contacts whose offer can be posted without asking the ledger again: they are in the last offer, which was made at
	// freshAt, and have had no transition since.
	fresh   map[string]bool
	freshAt time.Time
	deleted map[guard.Key]bool // the transitions of the last offer whose contacts were deleted
	// deletedUnguarded has, by their keys, the same of the transitions of a request that were parked before the trigger had guards.
	deletedUnguarded map[string]bool
}

// offer is a transition that the ledger of a shard has offered.
type offer struct {
	guard.Transition
	shard int
}

// offerID identifies an offer. A key is unique only within one ledger.
type offerID struct {
	key     guard.Key
	contact string
}

func offerOf(tr *catalog.Transition) offerID { return offerID{ledgerKey(tr), tr.Contact} }

// maxOpenings is how many senders make their first save at once. A new leader starts all of them together. Thousands would use up their
// saveTimeout in the catalog's queue, and their retries would keep it full.
const maxOpenings = 32

// proveNewest saves without progress, when it is the sender's turn.
func (s *sender) proveNewest(ctx context.Context) error {
	select {
	case s.openings <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-s.openings }()
	return s.save(ctx, catalog.Progress{}, s.position)
}

// openGate takes the trigger over from the previous sender, in the ledgers of all shards.
func (s *sender) openGate(ctx context.Context) (_ *gate, err error) {
	t := s.trigger
	g := &gate{sender: s, rules: t.Rules(), id: rand.Uint64() | 1, burst: t.Guarding.Burst, offered: map[offerID]offer{}, deleted: map[guard.Key]bool{}}
	g.addressState = addressState{claiming: map[guard.Claim]tentativeClaim{}, checked: map[string]int64{}}
	g.ledgers, err = s.host.Ledgers(t)
	if err != nil {
		return nil, err
	}
	g.reports = make([]guard.Report, g.ledgers.Shards())
	steps := g.parkedSteps(t.Parked, true)
	// First read who has the trigger in each ledger.
	err = eachShard(steps, func(shard int, _ *guard.Step) (err error) {
		g.reports[shard], err = g.ledgers.Report(ctx, shard)
		return err
	})
	// Then prove that this is the newest sender: only the catalog's leader can save. In the other order, a sender that was deposed in
	// between would read its successor's id, and take the trigger back from it.
	if err == nil {
		err = s.proveNewest(ctx)
	}
	if err == nil && s.current(t) == nil {
		err = catalog.ErrRevised
	}
	if err != nil {
		return nil, err
	}
	campaign := g.campaignSettings()
	readsZones := slices.ContainsFunc(g.rules.AtAllSteps(), func(r *guard.Rules) bool { return r.Zone != "" || r.ChannelZone != "" })
	hasOwnCapOf := t.Written().Rules().CapOf != "" && g.catalog.ClusterVersion() >= catalog.VersionOfSafeDefaults
	// Last, replace exactly the senders that were read.
	for shard, step := range steps {
		step.Open = &guard.Opening{
			Previous: g.reports[shard].Sender,
			Settings: guard.Settings{
				Rules: g.rules, Segment: t.Segment, OmitsEntered: !t.Entered, OmitsLeft: !t.Left, SpelledZones: readsZones, Epoch: t.Rewound,
				Skip: t.Skip, SkipEnd: t.SkipEnd(shard), EvenExpiry: true, Identity: true, HasOwnCapOf: hasOwnCapOf,
				ChecksSkipped: g.checksSkipped(), ChecksFirst: g.checksRecipients(), FollowsMerges: true, Campaign: campaign,
			},
		}
		if g.rules.Record != "" {
			step.Open.Name = t.Name
		}
	}
	if _, err := g.exchange(ctx, steps); err != nil {
		return nil, err
	}
	// The previous sender may have delivered more after its last save.
	if sent := g.sent(); sent > t.Guarding.Sent {
		s.unsaved.Guards.Sent = sent
		s.status.update(func(st *Status) { st.Delivered += sent - t.Guarding.Sent })
	}
	return g, nil
}

// close tells the ledgers that their unsettled offers were never posted.
func (g *gate) close(ctx context.Context) {
	g.endScan()
	steps := shardSteps{}
	for _, o := range g.offered {
		step := steps.of(o.shard)
		step.Settled = append(step.Settled, o.Key)
		step.Outcome = guard.Refused
	}
	clear(g.offered)
	_, _ = g.exchange(ctx, steps) // else they count as mails, which errs on the safe side
}

// shardSteps has at most one step for each shard, by the shard's index.
type shardSteps map[int]*guard.Step

func (s shardSteps) of(shard int) *guard.Step {
	if s[shard] == nil {
		s[shard] = &guard.Step{}
	}
	return s[shard]
}

// eachShard calls do for all steps at once, and returns one of the errors.
func eachShard(steps shardSteps, do func(shard int, step *guard.Step) error) (failure error) {
	var all sync.WaitGroup
	var once sync.Once
	for shard, step := range steps {
		all.Go(func() {
			if err := do(shard, step); err != nil {
				once.Do(func() { failure = err })
			}
		})
	}
	all.Wait()
	return failure
}

// exchange has the ledgers apply steps, and returns what they offer. An offer that has ended by now releases its tentative claim.
func (g *gate) exchange(ctx context.Context, steps shardSteps) ([]guard.Transition, error) {
	offers, err := g.apply(ctx, steps)
	_, unreleased := g.apply(ctx, g.releaseClaims())
	return offers, cmp.Or(err, unreleased)
}

// apply has the ledgers apply steps in parallel.
func (g *gate) apply(ctx context.Context, steps shardSteps) (offers []guard.Transition, err error) {
	if len(steps) == 0 {
		return nil, nil
	}
	// The steps outlive ctx by stepGrace, so that a stopping sender can still report its last outcome.
	graceCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stepGrace, cancel) })()
	var keep int64
	g.steps++
	if g.rules.Channel != "" {
		keep = g.catalog.ChannelKeep(g.trigger.Base, g.rules.Channel)
	}
	var stepKeeps []int64
	for _, channel := range g.rules.ChannelsOfSteps() {
		stepKeeps = append(stepKeeps, g.catalog.ChannelKeep(g.trigger.Base, channel))
	}
	err = eachShard(steps, func(shard int, step *guard.Step) error {
		step.Trigger = g.trigger.ID
		step.Sender = g.id
		step.Number = g.steps
		step.ChannelKeep = keep
		step.StepKeeps = stepKeeps
		report, err := g.ledgers.Step(graceCtx, shard, step)
		if err == nil && report.Sender != g.id {
			err = errOtherSender
		}
		if err == nil {
			g.reports[shard] = report
		}
		return err
	})
	// Offers are collected even if another shard has failed, so that close can give them back.
	for shard := range g.reports {
		for _, t := range g.reports[shard].Offered {
			offers = append(offers, t)
			g.offered[offerID{t.Key, t.Contact}] = offer{t, shard}
		}
		for _, key := range g.reports[shard].Gone {
			g.deleted[key] = true
		}
		if why := g.reports[shard].Failure; why != "" {
			g.noteHeldBack("a transition", why)
		}
		g.reports[shard].Failure = ""
		g.reports[shard].Offered = nil
		g.reports[shard].Gone = nil
	}
	g.publishWaitingBytes()
	return offers, err
}

// sent returns how many transitions the receiver has accepted, by the count of the ledgers.
func (g *gate) sent() (n uint64) {
	for i := range g.reports {
		n += g.reports[i].Sent
	}
	return n
}

// parkedSteps returns the steps that tell the ledgers what is parked. Without all, it leaves out the shards that have nothing parked,
// before or now.
func (g *gate) parkedSteps(parked []catalog.Transition, all bool) shardSteps {
	steps := shardSteps{}
	for shard := range g.reports {
		if all || g.reports[shard].Parked > 0 {
			steps.of(shard).SetsParked = true
		}
	}
	for i := range parked {
		if tr := &parked[i]; tr.Guarded {
			step := steps.of(g.ledgers.ShardOf(tr.Contact))
			step.SetsParked = true
			step.Parked = append(step.Parked, ledgerKey(tr))
		}
	}
	return steps
}

// followParked tells the ledgers what the catalog has parked. They keep it too, to see whether it is overtaken. g may be nil.
func (g *gate) followParked(ctx context.Context) error {
	if g == nil {
		return nil
	}
	t := g.current(g.trigger)
	if t == nil {
		return catalog.ErrRevised
	}
	steps := g.parkedSteps(t.Parked, false)
	// Parking settles an offer, so close must not settle it again.
	for i := range t.Parked {
		delete(g.offered, offerOf(&t.Parked[i]))
	}
	g.fresh = nil
	_, err := g.exchange(ctx, steps)
	return err
}

// followMerges reads the ledgers again if a merge has changed them. No feed tells of that if the target was in the segment already.
func (g *gate) followMerges(ctx context.Context) error {
	g.hasInherited = g.status.inherited.Swap(false)
	for shard := 0; g.hasInherited && shard < len(g.reports); shard++ {
		report, err := g.ledgers.Report(ctx, shard)
		if err != nil {
			return err
		}
		report.Offered = nil // exchange has had them
		g.reports[shard] = report
	}
	return g.unparkGone(ctx)
}

// unparkGone takes out of the catalog the parked transitions that their ledgers have handed to another contact, or have held back.
func (g *gate) unparkGone(ctx context.Context) error {
	t := g.current(g.trigger)
	inLedgers := 0
	for i := range g.reports {
		inLedgers += g.reports[i].Parked
	}
	if t == nil || !g.rules.OnEvent && !g.hasInherited || inLedgers >= len(t.Parked) {
		return nil
	}
	kept := map[guard.Key]bool{}
	for shard := range g.reports {
		report, err := g.ledgers.Report(ctx, shard)
		if err != nil {
			return err
		}
		for _, key := range report.ParkedKeys {
			kept[key] = true
		}
	}
	var gone []string
	g.parkedContacts = map[string]bool{}
	for _, tr := range t.Parked {
		if kept[ledgerKey(&tr)] || !tr.Guarded {
			g.parkedContacts[tr.Contact] = true
		} else {
			gone = append(gone, tr.Key)
		}
	}
	return g.save(ctx, catalog.Progress{Unpark: gone}, g.position)
}

// ledgerKey returns a transition's key in the binary form that ledgers use.
func ledgerKey(tr *catalog.Transition) (key guard.Key) {
	raw, _ := hex.DecodeString(tr.Key) // digest wrote it
	copy(key[:], raw)
	return key
}

// fromLedger returns a transition as the catalog and requests have it.
func fromLedger(t *guard.Transition) catalog.Transition {
	return catalog.Transition{
		Key: hex.EncodeToString(t.Key[:]), Contact: t.Contact, Entered: t.Entered, Initial: t.Initial, At: t.At, Due: t.Due, Cause: t.Cause, Guarded: true,
		Event: catalog.EventRef(t.Event), Row: t.Row, Step: t.Step,
	}
}
