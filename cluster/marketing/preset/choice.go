package preset

// Choice is a dated refusal, or the end of one, as a provider reports it. That somebody was never asked is no choice.
type Choice struct {
	Address string // empty if the record names only the person
	IsPhone bool   // it is about text messages to a phone number, and says nothing about email
	Reason  string
	// Topic is the group, stream, audience or topic, or empty for everything. Complaints and bounces have none.
	Topic string
	// Campaign names the mail in which a topic was left, if the record does.
	Campaign string
	Time     int64 // ms; 0 if the provider does not say
}

// The reasons of choices.
const (
	Unsubscribed = "unsubscribed"
	Complained   = "complained"
	Bounced      = "bounced"
	Suppressed   = "suppressed" // the provider or its staff block the address
	Subscribed   = "subscribed" // the person's own opt-in
	Unblocked    = "unblocked"  // the provider or its staff lift a bounce or a block
)

// unnamedTopic stands for a topic that a record fails to name. Joining it must not pass for consent to everything.
const unnamedTopic = "?"

// Refuses says whether the choice is a refusal.
func (c Choice) Refuses() bool { return c.Reason != Subscribed && c.Reason != Unblocked }
