package world

import (
	"fmt"
	"slices"
	"time"
)

// channel is one of the shop's channels. All have the same address. Laws 1 and 2 judge each by the choices that concern it.
type channel struct {
	*world
	name     string
	farewell string // a campaign that is in every backup, and is sent last
	// readsAnswers says that its consent is the last event of the type answer, and not an attribute.
	readsAnswers    bool
	hasContactScope bool
}

// planChannels gives the world the channels that its settings ask for. The first has the triggers.
func (w *world) planChannels() {
	w.channels = []*channel{{world: w, name: "mail", farewell: draft, hasContactScope: w.has(contactScope)}}
	if w.has(secondChannel) || w.has(consentInEvents) {
		offers := &channel{world: w, name: "offers", farewell: "last_offer", readsAnswers: w.has(consentInEvents), hasContactScope: w.has(secondContactScope)}
		w.channels = append(w.channels, offers)
	}
}

func (ch *channel) consent() string {
	if ch.readsAnswers {
		return "last(answer).given"
	}
	return ch.consentColumn() + " = 'subscribed'"
}

// reopenChannels runs what a restore prints for the channels that are newer than its backup.
func (w *world) reopenChannels(backup *period) {
	if !w.declared.wasSent() || w.declared.acknowledgedBy(backup.began) {
		return
	}
	for _, ch := range w.channels {
		w.tryRun(fmt.Sprintf("ALTER CHANNEL %s CONSENT (%s) WITH (triggers = false)", ch.name, ch.consent()))
	}
}

func (ch *channel) definition() string {
	statement := fmt.Sprintf("CREATE CHANNEL IF NOT EXISTS %s ADDRESS email CONSENT (%s) POST '%s'", ch.name, ch.consent(), ch.providerURL)
	if ch.hasContactScope {
		statement += " WITH (consent_scope = 'contact')"
	}
	return statement
}

// anyChannel uses no random number if there is only one, so the steps of such a history keep their details.
func (t turn) anyChannel() *channel {
	if len(t.channels) == 1 {
		return t.channels[0]
	}
	return pick(t.random, t.channels)
}

// channelOfAnswers returns nil if no channel reads them.
func (w *world) channelOfAnswers() *channel {
	i := slices.IndexFunc(w.channels, func(ch *channel) bool { return ch.readsAnswers })
	if i < 0 {
		return nil
	}
	return w.channels[i]
}

// mustCount says whether Muster has to apply a choice to the channel.
func (ch *channel) mustCount(c *choice) bool {
	if c.way == asAttribute {
		return !ch.readsAnswers
	}
	return c.channel == nil || c.channel == ch
}

// mayCount also allows for an opt-out from a topic that names a campaign which a restore has lost. It then applies to all channels.
func (ch *channel) mayCount(c *choice) bool {
	return ch.mustCount(c) || c.topic != "" && c.wasSent() && !ch.knows(&c.about.started, c.firstSent(), time.Now())
}

// ownChoices returns those that may count on the channel.
func (ch *channel) ownChoices() []*choice { return where(ch.choices, ch.mayCount) }

// isConsent says whether a choice makes the channel's consent true.
func (ch *channel) isConsent(c *choice) bool {
	if ch.readsAnswers {
		return c.wish == answerYes
	}
	return c.wish == optIn
}
