package world

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	peopleInWorld  = 15
	stepsInHistory = 130
)

// Settings are the features that hold for a whole history.
const (
	wideSpread     = "wide-spread"      // the base has four shards, and not one
	lateChannel    = "late-channel"     // people act before the channel is declared
	oldGuests      = "old-guests"       // half of the people have bought as guests before
	ownConsent     = "own-consent"      // the channel's consent is a column of the export, and not the shop's own attribute
	contactScope   = "contact-scope"    // a false consent blocks only its own contact
	lateMessages   = "late-messages"    // providers hold messages back
	slowProvider   = "slow-provider"    // the mail provider takes seconds to answer
	flakyProvider  = "flaky-provider"   // the mail provider fails, also after it has taken a mail
	invoicesWithID = "invoices-with-id" // the event type declares the invoices' key, and not each COPY

	secondChannel      = "second-channel"       // campaigns also go out on the channel offers
	consentInEvents    = "consent-in-events"    // there is that second channel, and its consent is computed from events
	secondContactScope = "second-contact-scope" // contactScope for the second channel
)

var settings = []string{
	wideSpread, lateChannel, oldGuests, ownConsent, lateMessages, slowProvider, flakyProvider, invoicesWithID, contactScope,
	secondChannel, consentInEvents, secondContactScope,
}

// hastyResume is a setting that only saved histories have: after a restore, the operator does not wait until all nodes are ready.
const hastyResume = "hasty-resume"

// role is who takes a step. Each role, and each person, does one thing at a time.
type role int

const (
	customer role = iota // the step's person, or the support on their behalf
	anybody              // waits for nobody
	nightlyJob
	marketer
	administrator
	machines
	roles // their number
)

// action is a feature that happens at a step. It does nothing if the world's state does not allow it.
type action struct {
	name   string
	role   role
	weight int
	do     func(turn) (happened bool)
}

var actions = []action{
	{"register", customer, 3, turn.register},
	{"sign-up", customer, 5, turn.signUp},
	{"log-in", customer, 4, turn.logIn},
	{"move", customer, 3, turn.move},
	{"share-address", customer, 2, turn.shareAddress},
	{"mistype", customer, 2, turn.mistype},
	{"open", customer, 5, turn.open},
	{"collect-points", customer, 2, turn.collectPoints},
	{"buy", customer, 4, turn.buy},
	{"buy-as-guest", customer, 4, turn.buyAsGuest},
	{"correct-order", customer, 3, turn.correctOrder},
	{"claim-order", customer, 1, turn.claimOrder},
	{"refuse-at-support", customer, 2, turn.refuseAtSupport},
	{"refuse-at-provider", customer, 2, turn.refuseAtProvider},
	{"refuse-at-shop", customer, 2, turn.refuseAtShop},
	{"refuse-by-event", customer, 1, turn.refuseByEvent},
	{"leave-topic", customer, 3, turn.leaveTopic},
	{"rejoin-topic", customer, 2, turn.rejoinTopic},
	{"answer", customer, 8, turn.answer},
	{"unblock", customer, 2, turn.unblock},
	{"come-back", customer, 3, turn.comeBack},
	{"merge", customer, 4, turn.merge},
	{"erase", customer, 2, turn.erase},
	{"redeliver", anybody, 8, turn.redeliver},
	{"update", anybody, 5, turn.update},
	{"load", nightlyJob, 4, turn.load},
	{"wrong-file", nightlyJob, 2, turn.unsubscribeWrongFile},
	{"send", marketer, 3, turn.send},
	{"send-test", marketer, 1, turn.sendTest},
	{"pause", marketer, 4, turn.pauseOrResume},
	{"cancel", marketer, 1, turn.cancel},
	{"alter", marketer, 2, turn.alter},
	{"mask", administrator, 1, turn.mask},
	{"freeze", administrator, 2, turn.freeze},
	{"quota", administrator, 1, turn.exceedQuota},
	{"back-up", administrator, 1, turn.backUp},
	{rolledBack, administrator, 1, turn.rollBack},
	{undropped, administrator, 1, turn.dropAndRestore},
	{serverRestored, administrator, 1, turn.restoreServer},
	{"reshard", administrator, 1, turn.reshard},
	{"clone", administrator, 1, turn.clone},
	{"kill", machines, 3, turn.kill},
	{"cut-off", machines, 2, turn.cutOff},
	{"full-disk", machines, 1, turn.fillDisks},
}

// actionNamed returns nil if there is none.
func actionNamed(name string) *action {
	for i := range actions {
		if actions[i].name == name {
			return &actions[i]
		}
	}
	return nil
}

// History is what happens in one run.
type History struct {
	Nodes    int
	Seed     uint64 // of the choices that belong to no step
	settings []string
	steps    []step
	// violates is the verdict with which the history was saved.
	violates []string
}

func (h History) name() string { return fmt.Sprintf("seed-%d-nodes-%d", h.Seed, h.Nodes) }

// has says whether the history has a setting, or a step with an action.
func (h History) has(feature string) bool {
	return slices.Contains(h.settings, feature) || slices.ContainsFunc(h.steps, func(s step) bool { return s.action.name == feature })
}

type step struct {
	action *action
	person int
	at     time.Duration // since the beginning, so that leaving a step out moves no other
	seed   uint64        // of its own choices
}

// Draw returns the history of a seed. It has only some of the features: with all of them, few people would stay reachable, and
// few facts would outlast the restores.
func Draw(seed uint64, nodes int) History {
	random := rand.New(rand.NewPCG(seed, 0))
	h := History{Nodes: nodes, Seed: seed, settings: drawSettings(random)}
	urn := drawActions(random, h.has(consentInEvents))
	var s step
	burst := 0
	for range stepsInHistory {
		s.action = pick(random, urn)
		// A job or an operation takes milliseconds, so only a burst of steps gets into the middle of it.
		switch {
		case burst > 0:
			s.at += upTo(random, 6*time.Millisecond)
			burst--
		case s.action.role != customer:
			s.at += upTo(random, time.Second)
			burst = random.IntN(6)
		default:
			s.at += upTo(random, 700*time.Millisecond)
		}
		s.seed = random.Uint64()
		// Faults lie between the things that happen to one person, so a person often acts again.
		if random.IntN(2) == 0 {
			s.person = random.IntN(peopleInWorld)
		}
		h.steps = append(h.steps, s)
	}
	return h
}

func drawSettings(random *rand.Rand) (drawn []string) {
	for _, setting := range settings {
		if random.IntN(5) < 2 {
			drawn = append(drawn, setting)
		}
	}
	return drawn
}

// drawActions returns a history's actions, each as often as its weight says.
func drawActions(random *rand.Rand, hasAnswers bool) (urn []*action) {
	share := 0.2 + 0.5*random.Float64()
	for i := range actions {
		a := &actions[i]
		isDrawn := random.Float64() < share
		switch a.name {
		case "send": // most laws are about mail
			isDrawn = true
		case "answer":
			isDrawn = hasAnswers
		}
		if isDrawn {
			urn = append(urn, slices.Repeat([]*action{a}, a.weight)...)
		}
	}
	return urn
}

func upTo(random *rand.Rand, longest time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(longest)))
}

// pick returns any element, or the zero value if there is none.
func pick[T any](random *rand.Rand, all []T) (one T) {
	if len(all) == 0 {
		return one
	}
	return all[random.IntN(len(all))]
}

// where returns the elements for which a condition holds.
func where[T any](all []T, holds func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !holds(one) })
}
