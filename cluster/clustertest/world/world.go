package world

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"
)

// world is the state of one run. Whoever reads or changes it holds mu, and lets go of that only in outside. A step is therefore
// atomic between two of its requests.
type world struct {
	mu         sync.Mutex
	ctx        context.Context
	deployment Deployment
	history    History
	random     *rand.Rand // for choices that belong to no step
	began      time.Time
	dir        string
	busy       [roles]queue

	providerURL string
	secrets     map[string]string // of the sources and the analyst
	channels    []*channel
	declared    fact // all channels exist

	people     []*person
	accounts   map[string]*account
	choices    []*choice
	wrongFiles []*wrongFile
	orders     []*order
	opens      []*opening
	censuses   []*census

	lastID               int
	delayed, posted      []*message
	yesterdaysExport     *export
	loads, objectUpdates fact

	welcome, receipt *mailing
	campaigns        []*mailing
	mails            []*mail

	masked        fact
	lastBackup    *storedBackup
	storesOfMoves []string
	rollbacks     []*rollback
	freezes       []*period // from the acknowledgement until the thaw was sent
	freezing      []*period // from when a freeze was sent until its thaw was acknowledged
	shortages     []*period // of disk or quota
	// interruptions are the periods in which a request of Muster or to it may have been cut off.
	interruptions []*period

	happenings []happening
	Outcome
}

// Outcome is what a run has shown.
type Outcome struct {
	Violations []Violation
	// Transcript has the statements, requests, faults and mails in the order of their beginnings.
	Transcript []string
	// Judged counts the cases to which each law applied, by its number.
	Judged [laws + 1]int
	// AuditedCrashes counts the kills after which the caches were compared with the rules.
	AuditedCrashes int
	// Met has the pairs of features that were at work together.
	Met [][2]string
}

// happening is a feature at work.
type happening struct {
	feature string
	*period
}

// turn is one step while it runs.
type turn struct {
	*world
	person *person
	random *rand.Rand
}

func (t turn) oneIn(n int) bool { return t.random.IntN(n) == 0 }

// queue lets one step through at a time.
type queue chan struct{}

func (w *world) enter(q queue) (leave func()) {
	w.outside(func() { q <- struct{}{} })
	return func() { <-q }
}

// outside runs something that takes time, while the rest of the world goes on.
func (w *world) outside(wait func()) {
	w.mu.Unlock()
	defer w.mu.Lock()
	wait()
}

func (w *world) sleep(d time.Duration) { w.outside(func() { time.Sleep(d) }) }

func (w *world) spawn(group *sync.WaitGroup, do func()) {
	group.Go(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		do()
	})
}

func (w *world) has(setting string) bool { return slices.Contains(w.history.settings, setting) }

func (w *world) newID() int {
	w.lastID++
	return w.lastID
}

// longestHistory is far beyond the patience of all requests.
const longestHistory = 30 * time.Minute

// hang ends the process with the stacks of all goroutines.
func hang(h History) {
	debug.SetTraceback("all")
	panic(fmt.Sprintf("this history has not ended after %s:\n%s", longestHistory, h))
}

// Run plays a history on a deployment that has not been opened yet.
func Run(t testing.TB, d Deployment, h History) Outcome {
	w := &world{
		ctx: t.Context(), deployment: d, history: h, random: rand.New(rand.NewPCG(h.Seed, 1)), dir: t.TempDir(),
		secrets: map[string]string{}, accounts: map[string]*account{},
	}
	for r := range w.busy {
		w.busy[r] = make(queue, 1)
	}
	defer time.AfterFunc(longestHistory, func() { hang(h) }).Stop()
	w.providerURL = d.Open(w.receiveMail)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began = time.Now()
	w.openShop()
	if len(w.Violations) > 0 {
		return w.Outcome
	}
	// Steps count from a whole second, so providers round their times alike however long the opening has taken.
	w.sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
	stopAudits := w.startAudits()
	w.play()
	w.finish()
	stopAudits()
	w.judge()
	w.Met = meetings(w.happenings)
	return w.Outcome
}

// migration is how long a shop with a late channel is without it.
const migration = 6 * time.Second

// play starts each step at its time, and returns when all have ended.
func (w *world) play() {
	var running sync.WaitGroup
	// The first step is clearly later than the consents with which the shop has opened.
	began := time.Now().Add(clockResolution)
	for _, s := range w.history.steps {
		w.sleep(time.Until(began.Add(s.at)))
		if s.at > migration {
			w.declareChannels()
		}
		needsChannel := s.action.role == marketer || s.action.role == administrator
		if needsChannel && !w.declared.wasSent() {
			continue
		}
		w.spawn(&running, func() { w.take(s) })
	}
	w.outside(running.Wait)
	for _, setting := range w.history.settings {
		w.happenings = append(w.happenings, happening{setting, &period{began, time.Now()}})
	}
}

func (w *world) take(s step) {
	t := turn{w, w.people[s.person], rand.New(rand.NewPCG(s.seed, 0))}
	switch s.action.role {
	case anybody:
	case customer:
		defer w.enter(t.person.busy)()
		// No two acts of a person have the same millisecond.
		defer w.sleep(2 * time.Millisecond)
		if t.person.isErased() {
			return
		}
	default:
		// A queue of faults would outlast the people's steps, and then meet nothing.
		if s.action.role != marketer && len(w.busy[s.action.role]) > 0 {
			return
		}
		defer w.enter(w.busy[s.action.role])()
	}
	during := beginPeriod()
	if s.action.do(t) {
		during.end()
		w.happenings = append(w.happenings, happening{s.action.name, during})
	}
}

// finish delivers what is late, ends all pauses, and waits until Muster has nothing left to do.
func (w *world) finish() {
	w.declareChannels()
	for len(w.delayed) > 0 {
		w.deliverDelayed(0)
	}
	for _, m := range w.mailings() {
		if m.isPaused() && !m.isCancelled() {
			w.resume(m)
		}
	}
	// The last campaigns put every refusal and every consent to the test.
	w.sleep(w.deployment.Transit())
	for _, ch := range w.channels {
		last := &mailing{kind: "CAMPAIGN", name: ch.farewell, channel: ch}
		w.campaigns = append(w.campaigns, last)
		w.run("SEND "+last.String(), &last.started)
	}
	began := time.Now()
	for calm := 0; calm < 3; w.sleep(time.Second) {
		calm++
		reason := w.pendingWork()
		if reason != "" {
			calm = 0
		}
		if time.Since(began) > patience {
			w.violate(neverAtRest, circumstances{}.with(halfMerged, slices.ContainsFunc(w.people, w.isHalfMerged)), "%s", reason)
			return
		}
	}
}

// pendingWork returns what Muster has yet to do, or the empty string.
func (w *world) pendingWork() string {
	for _, r := range w.ask("SHOW CAMPAIGNS") {
		isOver := slices.Contains([]string{"draft", "done", "cancelled"}, r["state"])
		if !isOver {
			return "campaign " + r["campaign"] + " is " + r["state"] + " " + r["last_error"]
		}
	}
	for _, r := range w.ask("SHOW TRIGGERS") {
		if r.number("waiting") > 0 {
			return "trigger " + r["trigger"] + " is " + r["state"] + ", and waits for " + r["waiting_for"]
		}
	}
	// No statement shows a load, a login or a merge that was cut off. Muster finishes it, or gives it up, within this time.
	const recovery = 80 * time.Second
	now := time.Now()
	if !anyOverlaps(w.interruptions, now.Add(-recovery), now) {
		return ""
	}
	if slices.ContainsFunc(w.dues(), due.isMissing) || w.splitAccounts() != nil || slices.ContainsFunc(w.people, w.isHalfMerged) {
		return "a mail or a merge is missing"
	}
	return ""
}

// startAudits looks at Muster all along, since a later step may hide what is wrong now.
func (w *world) startAudits() (stop func()) {
	var auditor sync.WaitGroup
	stopped := false
	w.spawn(&auditor, func() {
		for !stopped {
			w.sleep(time.Second)
			w.auditErasures()
			w.auditMask()
			w.noteEndsOfCampaigns()
		}
	})
	w.spawn(&auditor, func() {
		for !stopped {
			w.sleep(time.Second)
			w.takeCensus()
		}
	})
	return func() {
		stopped = true
		w.outside(auditor.Wait)
	}
}

func (w *world) judge() {
	for _, m := range w.shopMails() {
		w.judgeRefusals(m)
		w.judgeCause(m)
		w.judgeHolds(m)
		w.judgeMailToErased(m)
	}
	w.judgeCaches()
	w.judgeKeys()
	w.judgeDues()
	w.judgeErasures(time.Now(), w.ask(allContacts))
	w.judgeMerges()
	w.judgeOrders()
	w.judgeReports()
	w.judgePast()
}
