package world

import (
	"fmt"
	"slices"
	"time"
)

// mailing is a campaign or a trigger, as its marketer means it.
type mailing struct {
	kind, name string // as statements write them
	channel    *channel
	started    fact
	holds      []*hold

	// These are for campaigns.
	definition string
	delay      time.Duration // no mail is due earlier than this after the SEND
	isTest     bool          // it goes to a part of its audience
	test       *mailing      // if it goes to the rest of that test's audience
	planned    fact          // by SEND, and again by a change of its time
	seenDone   time.Time
}

// hold is a PAUSE or a CANCEL.
type hold struct {
	fact
	isFinal bool
	resumed fact
}

func (m *mailing) String() string   { return m.kind + " " + m.name }
func (m *mailing) isCampaign() bool { return m.kind == "CAMPAIGN" }

func (m *mailing) isCancelled() bool {
	return slices.ContainsFunc(m.holds, func(h *hold) bool { return h.isFinal })
}

// isPaused is also true after a CANCEL.
func (m *mailing) isPaused() bool {
	return len(m.holds) > 0 && !m.holds[len(m.holds)-1].resumed.wasSent()
}

// letter returns the mailing that stands for what people read. A test and its rest are the same letter.
func (m *mailing) letter() *mailing {
	if m.test != nil {
		return m.test
	}
	return m
}

func (w *world) mailings() []*mailing {
	return append([]*mailing{w.welcome, w.receipt}, w.campaigns...)
}

// mailingNamed returns nil if there is none.
func (w *world) mailingNamed(name string) *mailing {
	for _, m := range w.mailings() {
		if m.name == name {
			return m
		}
	}
	return nil
}

func (t turn) newCampaign(ch *channel, audience, options string) *mailing {
	c := &mailing{kind: "CAMPAIGN", name: fmt.Sprint("c", len(t.campaigns)+1), channel: ch}
	if t.oneIn(2) {
		c.delay = time.Duration(1+t.random.IntN(8)) * time.Second
		options += fmt.Sprintf(", at = now() + %s", c.delay)
	}
	options += pick(t.random, []string{"", ", batch = 3", ", rate = 2 PER 1s"})
	c.definition = fmt.Sprintf("FOR %s WITH (channel = %s%s)", audience, ch.name, options)
	t.campaigns = append(t.campaigns, c)
	return c
}

func (w *world) launch(c *mailing) {
	w.run("CREATE CAMPAIGN IF NOT EXISTS " + c.name + " " + c.definition)
	w.run("SEND "+c.String(), &c.started, &c.planned)
}

// hasJustSent keeps a history from spending most of its time on campaigns that all meet the same state.
func (w *world) hasJustSent() bool {
	return slices.ContainsFunc(w.campaigns, func(c *mailing) bool { return !c.started.sentBy(time.Now().Add(-3 * time.Second)) })
}

func (t turn) send() bool {
	if t.hasJustSent() {
		return false
	}
	t.launch(t.newCampaign(t.anyChannel(), "TRUE", ""))
	return true
}

// sendTest sends an A/B test, and the next time its winner to the rest.
func (t turn) sendTest() bool {
	tests := where(t.campaigns, func(c *mailing) bool { return c.letter().isTest })
	if len(tests)%2 == 0 {
		test := t.newCampaign(t.anyChannel(), "TRUE", ", split = (a = 25, b = 25)")
		test.isTest = true
		t.launch(test)
		return true
	}
	test := tests[len(tests)-1]
	if !t.knows(&test.started, time.Now(), time.Now()) {
		return false
	}
	rest := t.newCampaign(test.channel, "DID NOT campaign_plan[campaign = '"+test.name+"']", "")
	rest.test = test
	t.launch(rest)
	return true
}

// unfinished returns the mailings that may have mails left.
func unfinished(all []*mailing) []*mailing {
	return where(all, func(m *mailing) bool { return m.seenDone.IsZero() && !m.isCancelled() })
}

func (t turn) pauseOrResume() bool {
	m := pick(t.random, unfinished(t.mailings()))
	if m.isPaused() {
		t.resume(m)
		return true
	}
	return t.stop(m, "PAUSE", &hold{})
}

func (t turn) cancel() bool {
	c := pick(t.random, unfinished(t.campaigns))
	return c != nil && t.stop(c, "CANCEL", &hold{isFinal: true})
}

func (w *world) stop(m *mailing, verb string, h *hold) bool {
	m.holds = append(m.holds, h)
	if w.tryRun(verb+" "+m.String(), &h.fact) {
		return true
	}
	isUnderWay := func(r row) bool { return r["campaign"] == m.name && r.number("waiting") > 0 }
	if !m.isCampaign() || slices.ContainsFunc(w.ask("SHOW CAMPAIGNS"), isUnderWay) {
		w.violate(requestFailed, nil, "%s %s is rejected, though mails may follow", verb, m)
	}
	return false
}

func (w *world) resume(m *mailing) { w.tryRun("RESUME "+m.String(), &m.holds[len(m.holds)-1].resumed) }

// alter changes a definition while mails wait. Nobody's mail may be lost or doubled by that.
func (t turn) alter() bool {
	m := pick(t.random, unfinished(t.mailings()))
	switch {
	case m.isCampaign():
		m.delay = 0
		defer t.interrupt()()
		return t.tryRun(fmt.Sprintf("ALTER %s SET (at = now() + %ds)", m, t.random.IntN(4)), &m.planned)
	case t.oneIn(3):
		t.run("ALTER EVENT invoice total TYPE DECIMAL(2)")
	default:
		defer t.interrupt()()
		t.run(fmt.Sprintf("ALTER %s SET (batch = %d)", m, 1+t.random.IntN(3)))
	}
	return true
}

// noteEndsOfCampaigns bounds the time in which a campaign's recipients must have stayed reachable.
func (w *world) noteEndsOfCampaigns() {
	if len(unfinished(w.campaigns)) == 0 {
		return
	}
	for _, r := range w.glance(statementIn(shopBase, "SHOW CAMPAIGNS")) {
		c := w.mailingNamed(r["campaign"])
		if r["state"] == "done" && c.seenDone.IsZero() {
			c.seenDone = time.Now()
		}
	}
}
