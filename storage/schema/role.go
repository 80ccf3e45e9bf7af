package schema

import (
	"slices"
	"strings"
)

// Role is what events mean for the report of a campaign.
type Role string

// The roles.
const (
	RoleSent         Role = "sent"
	RoleOpened       Role = "opened"
	RoleClicked      Role = "clicked"
	RoleBought       Role = "bought"
	RoleUnsubscribed Role = "unsubscribed"
	RoleHeldOut      Role = "held_out"
	RoleNone         Role = "none" // not even that which a preset or a trigger would give it
)

// Roles are all of them.
var Roles = []Role{RoleSent, RoleOpened, RoleClicked, RoleBought, RoleUnsubscribed, RoleHeldOut, RoleNone}

// Meaning is what an event type declares about its events. Properties go by their names, which a change of type keeps.
type Meaning struct {
	// Role is one role, or with RoleBy the values of that property for each: "sent: sent, delivered; opened: open".
	Role       string `json:",omitempty"`
	RoleBy     string `json:",omitempty"`
	CampaignBy string `json:",omitempty"`
	AmountBy   string `json:",omitempty"`
	IgnoreIf   string `json:",omitempty"` // events in which it is true have no role
	Passive    bool   `json:",omitempty"` // they are not the contact's own doing
	// Writer is set by the server, and stays when the trigger or the source is dropped, as its events do.
	Writer Writer `json:",omitempty"`
}

// Writer says what has been set up to write the events of a type, if that makes some of them passive.
type Writer string

// The writers. They need version 15 of the cluster.
const (
	WrittenByTrigger  Writer = "trigger"       // it records its mails or its hold-out
	WrittenByProvider Writer = "mail provider" // a preset translates its reports
)

// WithWriter returns a schema in which an event type has a writer. That is s itself if the type has it already, or does not exist.
// A provider's reports stay what they are if a trigger records into their type too.
func (s *Schema) WithWriter(event string, w Writer) *Schema {
	ev, exists := s.Event(event)
	if !exists || ev.Meaning.Writer == w || ev.Meaning.Writer == WrittenByProvider {
		return s
	}
	next := s.Clone()
	ev, _ = next.Event(event)
	ev.Meaning.Writer = w
	return next
}

// RoleValues is a role, with the values of Meaning.RoleBy that have it.
type RoleValues struct {
	Role   Role
	Values []string
}

// ByRole reads Role.
func (m Meaning) ByRole() (all []RoleValues) {
	for part := range strings.SplitSeq(m.Role, ";") {
		role, values, hasValues := strings.Cut(part, ":")
		one := RoleValues{Role: Role(strings.ToLower(strings.TrimSpace(role)))}
		if hasValues {
			for value := range strings.SplitSeq(values, ",") {
				one.Values = append(one.Values, strings.TrimSpace(value))
			}
		}
		if one.Role != "" || hasValues {
			all = append(all, one)
		}
	}
	return all
}

// Names says whether the declaration names a property.
func (m Meaning) Names(property string) bool {
	return slices.Contains([]string{m.RoleBy, m.CampaignBy, m.AmountBy, m.IgnoreIf}, property)
}
