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
