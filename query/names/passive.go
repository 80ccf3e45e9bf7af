package names

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// The properties of a mail provider's reports that tell passive ones from the others.
const (
	reportKind    = "kind"
	reportMachine = "machine" // a scanner or a proxy has opened or clicked
)

// passiveReports are the kinds of reports in which the recipient has done nothing.
var passiveReports = []string{"sent", "deferred", "delivered", "bounced", "dropped", "suppressed", "auto_replied"}

// Passive says which events of a type are not the contact's own doing. ANY EVENT leaves them out.
type Passive struct {
	All   bool
	Tests []PassiveTest // unless All is set: an event that passes one of them
}

// PassiveTest holds if a TEXT property has one of the values, or if a BOOL is true.
type PassiveTest struct {
	Prop   schema.Property
	Values []string
}

// Some says whether the type can have passive events.
func (p Passive) Some() bool { return p.All || len(p.Tests) > 0 }

// Equal says whether both name the same events.
func (p Passive) Equal(other Passive) bool {
	return p.All == other.All && slices.EqualFunc(p.Tests, other.Tests, func(a, b PassiveTest) bool {
		return a.Prop.ID == b.Prop.ID && slices.Equal(a.Values, b.Values)
	})
}

// PassiveOf returns the passive events of a type.
func PassiveOf(ev *schema.EventType) (p Passive) {
	m := &ev.Meaning
	if m.Passive || ev.IsHistory() || ev.Name == PlanEvent || IsPlan(ev) || m.Writer == schema.WrittenByTrigger && m.Role == "" {
		return Passive{All: true}
	}
	test := func(name string, kind schema.Kind, values []string) {
		if prop, _ := ev.Prop(name); prop.Type.Kind == kind {
			p.Tests = append(p.Tests, PassiveTest{prop, values})
		}
	}
	if m.Writer == schema.WrittenByProvider {
		test(reportKind, schema.KindText, passiveReports)
		test(reportMachine, schema.KindBool, nil)
	}
	if m.Role == "" { // as for most types
		return p
	}
	for _, r := range m.ByRole() {
		if r.Role != schema.RoleSent && r.Role != schema.RoleHeldOut {
			continue
		}
		if m.RoleBy == "" {
			return Passive{All: true}
		}
		test(m.RoleBy, schema.KindText, r.Values)
	}
	return p
}

// IsPlan says whether a type has the recipients of campaigns: those of SEND CAMPAIGN, or of a TRACK planned with the same properties.
func IsPlan(ev *schema.EventType) bool {
	if ev.Name != PlanEvent && ev.Name != OwnPlanEvent {
		return false
	}
	campaign, _ := ev.Prop(MailCampaign)
	held, _ := ev.Prop("held")
	return campaign.Type.Kind == schema.KindText && held.Type.Kind == schema.KindBool
}

// NewlyPassive returns the names of the types with passive events that ANY EVENT has counted up to data format 18.
func NewlyPassive(sch *schema.Schema) (types []string) {
	for i := range sch.Events {
		if ev := &sch.Events[i]; PassiveOf(ev).Some() && !IsOfCampaigns(ev, sch) {
			types = append(types, ev.Name)
		}
	}
	return types
}
