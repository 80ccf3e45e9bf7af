// Package guardrules has the values of triggers' guards that the catalog stores: the [Rules] of a trigger, the state of its brake
// ([Burst]), and the transitions that both are applied to. It has no state and makes no decisions; cluster/live/guard does.
//
// The JSON of these types is in the logs and images of the catalog and of the shards, so their names in JSON never change.
package guardrules

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
)

// Rules are the guards of one trigger. The zero value of each holds nothing back. Durations are in ms.
type Rules struct {
	Causes  []string `json:"causes,omitempty"`  // as transition.Cause spells them
	Delayed bool     `json:"delayed,omitempty"` // After is given, though it may be 0
	After   int64    `json:"after,omitempty"`
	Expires int64    `json:"expires,omitempty"`
	Once    bool     `json:"once,omitempty"`
	Every   int64    `json:"every,omitempty"`
	Hours   Hours    `json:"hours,omitzero"`
	Zone    string   `json:"zone,omitempty"` // the name of an attribute
	Rate    Quota    `json:"rate,omitzero"`
	Brake   Quota    `json:"brake,omitzero"`
	Cap     Quota    `json:"cap,omitzero"`
	Channel string   `json:"channel,omitempty"` // never empty beside a Cap, unless that has CapOf

	CapOf   string `json:"cap_of,omitempty"`   // the event type that Cap counts instead of the channel's mails
	Record  string `json:"record,omitempty"`   // the event type as which each mail is stored
	OnEvent bool   `json:"on_event,omitempty"` // the trigger is on events, and so has rules even without options

	Steps         []int64 `json:"steps,omitempty"`          // the wait before each later step of a flow
	Holdout       int     `json:"holdout,omitempty"`        // how many of the 10,000 buckets of contacts get nothing
	RecordHoldout string  `json:"record_holdout,omitempty"` // the event type as which those are stored

	// The hours and the cap of a declared channel, where the trigger has its own too. A mail must keep to both.
	ChannelHours Hours  `json:"channel_hours,omitzero"`
	ChannelZone  string `json:"channel_zone,omitempty"`
	ChannelCap   Quota  `json:"channel_cap,omitzero"`
	ChannelCapOf string `json:"channel_cap_of,omitempty"`

	// StepChannels is nil unless a later step has a channel of its own. It then has a name for each of Steps, or "" for the trigger's.
	StepChannels []string `json:"step_channels,omitempty"`
	// OfStepChannels has what AtStep returns, by those names. The catalog fills it from the declared channels.
	OfStepChannels map[string]*Rules `json:"of_step_channels,omitempty"`
	// CountedApart has the declared channels of a flow on several channels whose caps do not count Record. The catalog fills it too.
	CountedApart []string `json:"counted_apart,omitempty"`
}

// OnChannel returns the rules together with the hours, the cap and the rate of a channel.
func (r *Rules) OnChannel(channel Rules) *Rules {
	both := *r
	both.Rate = cmp.Or(r.Rate, channel.Rate)
	if r.Hours.Given() {
		both.ChannelHours = channel.Hours
		both.ChannelZone = channel.Zone
	} else {
		both.Hours = channel.Hours
		both.Zone = channel.Zone
	}
	if r.Cap.Given() {
		both.ChannelCap = channel.Cap
		both.ChannelCapOf = channel.CapOf
	} else {
		both.Cap = channel.Cap
		both.CapOf = channel.CapOf
	}
	return &both
}

// Cap is a frequency cap. It counts the events of the type Of, or without one the mails on the channel.
type Cap struct {
	Quota
	Of string
}

// Caps returns the two caps that a mail must keep to. Either may not be given.
func (r *Rules) Caps() [2]Cap { return [2]Cap{{r.Cap, r.CapOf}, {r.ChannelCap, r.ChannelCapOf}} }

// HasCapOfEvents says whether a cap counts an event type.
func (r *Rules) HasCapOfEvents() bool { return r.CapOf != "" || r.ChannelCapOf != "" }

// String returns the cap as its option writes it.
func (c Cap) String() string {
	if c.Of == "" {
		return c.Quota.String()
	}
	return c.Quota.String() + " OF " + print.Name(ast.Ident{Name: c.Of})
}

// Quota is a limit of Count events in any period of Per ms.
type Quota struct {
	Count int   `json:"count"`
	Per   int64 `json:"per"`
	// Attribute has each contact's own count, in a cap. Count is then that of a contact without a value.
	Attribute string `json:"attribute,omitempty"`
}

// MaxCap is the largest count of a cap. So many mails of a contact are remembered in one place.
const MaxCap = 100

// Given says whether the quota limits anything.
func (q Quota) Given() bool { return q.Count > 0 || q.Attribute != "" }

// String returns the quota as an option writes it.
func (q Quota) String() string {
	per := calendar.FormatDuration(q.Per)
	switch {
	case q.Attribute == "":
		return fmt.Sprintf("%d PER %s", q.Count, per)
	case q.Count == MaxCap:
		return fmt.Sprintf("%s PER %s", phrase.WholeName(q.Attribute), per)
	}
	return fmt.Sprintf("coalesce(%s, %d) PER %s", phrase.WholeName(q.Attribute), q.Count, per)
}

// Chooses says whether the option causes lets transitions of a cause pass. r may be nil.
func (r *Rules) Chooses(cause transition.Cause) bool {
	if r != nil && r.OnEvent && len(r.Causes) == 0 { // history that is loaded or merged is no news
		return cause == transition.Write
	}
	return r == nil || len(r.Causes) == 0 || slices.Contains(r.Causes, cause.String())
}

// Checks says whether the trigger checks at sending: a transition is sent only while it is the latest of its contact. Events do
// not supersede each other; their trigger has a condition instead.
func (r *Rules) Checks() bool {
	return !r.OnEvent && (r.Delayed || r.Hours.Given() || len(r.Steps) > 0)
}

// Counts says whether the mails of each contact are remembered. r may be nil.
func (r *Rules) Counts() bool {
	return r != nil && (r.Once || r.Every > 0 || r.Channel != "" || r.CapOf != "" || r.Record != "" || r.IsFlow())
}

// IsFlow says whether the trigger has later steps or a hold-out. r may be nil.
func (r *Rules) IsFlow() bool { return r != nil && (len(r.Steps) > 0 || r.Holdout > 0) }

// DelayOf returns how long after its Due a transition may be sent.
func (r *Rules) DelayOf(t *Transition) int64 {
	switch {
	case t.Step == 0:
		return r.After
	case int(t.Step) > len(r.Steps): // the step was taken away
		return 0
	}
	return r.Steps[t.Step-1]
}

// Retention returns for how many ms a mail of the trigger blocks the next one to the same contact.
func (r *Rules) Retention() int64 {
	if r.Once {
		return math.MaxInt64
	}
	return r.Every
}

// brakeHold is how long a transition waits for the rest of its burst, which the groups record at slightly different times.
const brakeHold = 2 * calendar.Second

// ReadyAt returns the first instant at which a transition may be sent.
func (r *Rules) ReadyAt(t *Transition) int64 {
	ready := t.At + min(r.Brake.Per, brakeHold)
	if r.Delayed || r.OnEvent || t.Step > 0 {
		return max(ready, t.Due+r.DelayOf(t))
	}
	return ready
}

// ExpiresAt returns the first instant at which a transition is too old.
func (r *Rules) ExpiresAt(t *Transition) int64 {
	if r.Expires == 0 {
		return math.MaxInt64
	}
	if t.Step > 0 {
		return t.Due + r.DelayOf(t) + r.Expires
	}
	return t.Due + r.Expires
}

// String returns the options as CREATE TRIGGER writes them.
func (r *Rules) String() string { return strings.Join(r.options(), ", ") }

// DefaultChannel is the channel of a cap that names none.
const DefaultChannel = "default"

// Written is String without the channel that a cap implies, which so goes when the cap does. r may be nil.
func (r *Rules) Written() string {
	if r == nil {
		return ""
	}
	written := *r
	if r.Cap.Given() && r.CapOf == "" && r.Channel == DefaultChannel {
		written.Channel = ""
	}
	return written.String()
}

// Without returns the options that other rules do not have at all, as CREATE TRIGGER writes them. Either may be nil.
func (r *Rules) Without(other *Rules) []string {
	kept := other.options()
	return slices.DeleteFunc(r.options(), func(option string) bool {
		name, _, _ := strings.Cut(option, " = ")
		return slices.ContainsFunc(kept, func(k string) bool { return strings.HasPrefix(k, name+" = ") })
	})
}

// options returns each guard that is set as "name = value". r may be nil.
func (r *Rules) options() (options []string) {
	if r == nil {
		return nil
	}
	add := func(given bool, name string, value any) {
		if given {
			options = append(options, fmt.Sprint(name, " = ", value))
		}
	}
	add(len(r.Causes) > 0, "causes", "("+strings.Join(r.Causes, ", ")+")")
	add(r.Delayed, "after", calendar.FormatDuration(r.After))
	add(r.Expires > 0, "expires", calendar.FormatDuration(r.Expires))
	add(r.Once, "once", "TRUE")
	add(r.Every > 0, "every", calendar.FormatDuration(r.Every))
	add(r.Hours.Given(), "hours", "'"+r.Hours.String()+"'")
	add(r.Zone != "", "zone", phrase.WholeName(r.Zone))
	add(r.Rate.Given(), "rate", r.Rate)
	add(r.Brake.Given(), "brake", r.Brake)
	add(r.Cap.Given(), "cap", Cap{r.Cap, r.CapOf})
	add(r.Channel != "", "channel", print.Name(ast.Ident{Name: r.Channel}))
	add(r.Record != "", "record", print.Name(ast.Ident{Name: r.Record}))
	add(r.Holdout > 0, "holdout", float64(r.Holdout)/100)
	add(r.RecordHoldout != "", "record_holdout", print.Name(ast.Ident{Name: r.RecordHoldout}))
	return options
}
