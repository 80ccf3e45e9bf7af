// Package reach says whom a channel may mail. It is a pure function of a base's facts and its present contacts, and changes neither.
//
// A channel mails a contact who consents, if no refusal stands against the person ([Rules.Against]) and none closes the address
// ([Rules.Closing]). docs/reference/channels.md states the rules for users.
//
// The facts are read as a set, so neither their order nor duplicates matter. One that was taken back is filtered out before any rule
// sees it, so it never happened.
package reach

import (
	"iter"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
)

// Record returns the row of an address or a person.
type Record func(key int64) tables.Facts

// With returns the record as it would be with some more facts.
func (rec Record) With(more ...tables.Fact) Record {
	byKey := map[int64][]tables.Fact{}
	for _, f := range more {
		for _, key := range f.Keys() {
			byKey[key] = append(byKey[key], f)
		}
	}
	return func(key int64) tables.Facts {
		row := rec(key)
		for _, f := range byKey[key] {
			row, _ = row.With(key, f)
		}
		return row
	}
}

// Holder is what the rules need of a contact that has an address.
type Holder struct {
	Person int64
	Medium scalar.Medium // of the address
	// Declines says that the contact's data says no, without a date.
	Declines bool
	// SaysNo is the answer in the contact's last events. AnsweredAt is their time, or 0 if there are none.
	SaysNo     bool
	AnsweredAt int64
}

// Rules reads the record for one channel.
type Rules struct {
	record  Record
	channel string
	// openings say what the channel has not taken over from older ones.
	openings []tables.Fact
}

// On returns the rules of a channel. Those of "" read only the facts that name no channel.
func (rec Record) On(channel string) *Rules {
	r := &Rules{record: rec, channel: channel}
	if channel != "" {
		r.openings = rec(OpeningKey(channel))
	}
	return r
}

// OpeningKey returns the Address of a channel's openings. No address has a NUL.
func OpeningKey(channel string) int64 {
	key, _ := scalar.AddressKey("\x00" + channel)
	return key
}

// always is later than every time and every serial.
const always = math.MaxInt64

// Facts yields those of a row that count on the channel.
func (r *Rules) Facts(key int64) iter.Seq[*tables.Fact] {
	return func(yield func(*tables.Fact) bool) {
		if key == 0 {
			return
		}
		row := r.record(key)
		for i := range row {
			if r.counts(&row[i], row) && !yield(&row[i]) {
				return
			}
		}
	}
}

func (r *Rules) counts(f *tables.Fact, row tables.Facts) bool {
	if f.Is(tables.Awaited) && r.record(f.Person).IsAwaiting() {
		return false
	}
	if f.Is(tables.TakesBack) || f.Channel != "" {
		return f.Channel == r.channel && !f.Is(tables.TakesBack)
	}
	for i := range row {
		if row[i].Channel == r.channel && row[i].Hides(f) {
			return false
		}
	}
	for i := range r.openings {
		// The source has reported for all channels, but named another one when this was created.
		if o := &r.openings[i]; o.Origin != "" && o.Origin == f.Origin && f.Serial < o.Serial && f.Medium == scalar.Email {
			return false
		}
	}
	return true
}

// Refusals returns all that keep the channel from mailing a contact. holders has the contact too. ofContact is the channel's
// consent_scope = 'contact'.
func (r *Rules) Refusals(to scalar.Recipient, holders []Holder, ofContact bool) []tables.Fact {
	against, closing := r.Against(to.Person, to.Address.Medium), r.Closing(to.Address.Key, holders)
	if to.Address.Spelled != to.Address.Key { // data formats before 16 knew a phone number by its spelling
		closing = append(closing, r.Closing(to.Address.Spelled, nil)...)
	}
	if ofContact {
		against, closing = tables.InContactScope(to.Person, against), tables.InContactScope(to.Address.Key, closing)
	}
	return append(against, closing...)
}

// canLift says whether a dated choice is of a kind, a topic and a time that end a refusal.
func canLift(f, refusal *tables.Fact) bool {
	if !f.Lifts() || f.Time <= refusal.Time {
		return false
	}
	isSameTopic := f.Origin == refusal.Origin && f.Topic == refusal.Topic
	switch {
	case f.Kind == tables.Subscribe:
		return true
	case refusal.Kind == tables.Block && (f.Kind == tables.Unblock || f.Kind == tables.SignUp):
		return isSameTopic || refusal.Topic == "" && (refusal.Origin == f.Origin || refusal.Origin == tables.UnknownOrigin)
	case f.Kind == tables.Unblock, refusal.Kind == tables.Complaint:
		return false
	case f.Kind == tables.Return:
		return isSameTopic && refusal.Kind == tables.Unsubscribe
	case refusal.Kind == tables.Block:
		return isSameTopic
	}
	return f.Topic == "" || isSameTopic || refusal.Topic == tables.SomeTopic && f.Origin == refusal.Origin
}

// answers says whether a fact is a yes that was written over the values of a withdrawal.
func answers(f, refusal *tables.Fact) bool {
	return f.Kind == tables.Consent && refusal.Kind == tables.Withdrawal && f.Serial > refusal.Serial && f.Part() == refusal.Part()
}

// isWaived says whether a refusal for all channels had ended on each older one when this channel was created. hasEnded tests one
// channel by the SUBSCRIBEs before a serial.
func (r *Rules) isWaived(refusal *tables.Fact, hasEnded func(on *Rules, before int64) bool) bool {
	if refusal.Channel != "" || len(r.openings) == 0 {
		return false
	}
	known := map[string]bool{}
	var isWaivedOn func(on *Rules) bool
	isWaivedOn = func(on *Rules) bool {
		if isWaived, isKnown := known[on.channel]; isKnown {
			return isWaived
		}
		known[on.channel] = false
		hasPeer := false
		for _, o := range on.openings {
			if o.Topic == "" {
				continue
			}
			hasPeer = true
			if peer := r.record.On(o.Topic); !hasEnded(peer, o.Serial) && !isWaivedOn(peer) {
				return false
			}
		}
		known[on.channel] = hasPeer
		return hasPeer
	}
	return isWaivedOn(r)
}

// WouldLift says whether a yes would end a withdrawal of its person, or one at its address.
func (r *Rules) WouldLift(yes tables.Fact) bool {
	withdrawals := func(r *Rules) int {
		standing := append(r.Against(yes.Person, yes.Medium), r.Closing(yes.Address, nil)...)
		return len(slices.DeleteFunc(standing, func(f tables.Fact) bool { return f.Kind != tables.Withdrawal || f.Reason == tables.ReasonUnconfirmed }))
	}
	before := withdrawals(r)
	return before > 0 && withdrawals(r.record.With(yes).On(r.channel)) < before
}
