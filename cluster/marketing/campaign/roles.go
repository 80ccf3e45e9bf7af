package campaign

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// Events are the events of one type that have one role.
type Events struct {
	Type    *schema.EventType
	Role    schema.Role // empty if they have none
	Filter  string      // a condition on the event, or empty
	Passive bool

	CampaignBy schema.Property // zero if there is none, as AmountBy
	AmountBy   schema.Property
	// presetAmount stands in where AmountBy is null, as it is in the orders that a preset writes to a type that was declared without it.
	presetAmount string
}

// Where returns those of the events that also meet some conditions.
func (e Events) Where(conditions ...string) Events {
	e.Filter = AllOf(e.Filter, AllOf(conditions...))
	return e
}

// String returns the events as a selector.
func (e Events) String() string {
	if e.Filter == "" {
		return Name(e.Type.Name)
	}
	return Name(e.Type.Name) + "[" + e.Filter + "]"
}

// Has says whether the type has a property of a kind.
func (e Events) Has(property string, kind schema.Kind) bool {
	p, _ := e.Type.Prop(property)
	return p.Type.Kind == kind
}

// Amount returns the value of the event that has an alias. There must be an AmountBy.
func (e Events) Amount(alias string) string {
	amount := alias + "." + Name(e.AmountBy.Name)
	if e.presetAmount == "" {
		return amount
	}
	return "coalesce(" + amount + ", " + alias + "." + Name(e.presetAmount) + ")"
}

// Of returns those of the events that name a campaign.
func (e Events) Of(campaign string) Events {
	switch e.CampaignBy.Type.Kind {
	case schema.KindText:
		return e.Where(Name(e.CampaignBy.Name) + " = " + Text(campaign))
	case schema.KindInt:
		if n, err := strconv.ParseInt(campaign, 10, 64); err == nil {
			return e.Where(fmt.Sprintf("%s = %d", Name(e.CampaignBy.Name), n))
		}
	}
	return e.Where("FALSE")
}

// Unattributed returns those of the events that name no campaign.
func (e Events) Unattributed() Events {
	if e.CampaignBy.Name == "" {
		return e
	}
	return e.Where(e.NamesNoCampaign(""))
}

// NamesNoCampaign returns the condition of Unattributed, with a prefix before the property.
func (e Events) NamesNoCampaign(prefix string) string {
	property := prefix + Name(e.CampaignBy.Name)
	if e.CampaignBy.Type.Kind == schema.KindText {
		return AnyOf(property+" IS NULL", property+" = ''")
	}
	return property + " IS NULL"
}

// IsPlan says whether the events are the recipients of campaigns: those of SEND CAMPAIGN, or of a TRACK planned with the same properties.
func (e Events) IsPlan() bool { return names.IsPlan(e.Type) }

// Roles has at least one entry for each event type of a base.
type Roles []Events

// With returns the events that have one of some roles.
func (r Roles) With(roles ...schema.Role) []Events {
	return slices.DeleteFunc(slices.Clone(r), func(e Events) bool { return !slices.Contains(roles, e.Role) })
}

// Roles returns what each event type declares. One that declares no role has that of the preset or the trigger that writes it.
func (b Base) Roles() (all Roles) {
	implied := b.impliedMeanings()
	for i := range b.Schema.Events {
		ev := &b.Schema.Events[i]
		if ev.Object {
			continue
		}
		all = append(all, rolesOf(ev, implied[ev.Name])...)
	}
	return all
}

// meaningOf completes what a type declares by what its writer implies.
func meaningOf(ev *schema.EventType, implied schema.Meaning) schema.Meaning {
	m := ev.Meaning
	if m.Role == "" {
		m.Role = implied.Role
		m.RoleBy = implied.RoleBy
	}
	if usual, _ := ev.Prop("amount"); ev.Meaning.Role == "" || !usual.Type.Numeric() {
		m.AmountBy = cmp.Or(m.AmountBy, implied.AmountBy)
	}
	// A test order is no revenue under any role. Who declares the roles of a provider's reports may want the opens of machines.
	if ev.Meaning.Role == "" || implied.AmountBy != "" {
		m.IgnoreIf = cmp.Or(m.IgnoreIf, implied.IgnoreIf)
	}
	return m
}

func (b Base) impliedMeanings() map[string]schema.Meaning {
	implied := map[string]schema.Meaning{}
	d, _ := b.Node.Catalog().Definitions(b.Schema.Base)
	for _, t := range d.Triggers {
		implied[t.Rules().Record] = schema.Meaning{Role: string(schema.RoleSent)}
		implied[t.Rules().RecordHoldout] = schema.Meaning{Role: string(schema.RoleHeldOut)}
	}
	charges := map[string]schema.Meaning{}
	for _, src := range d.Sources {
		switch p := preset.Named(src.Options["preset"]); {
		case p == nil:
		case p.Targets[0].IsPayment:
			charges[src.Target] = p.Targets[0].Meaning
		default:
			implied[src.Target] = p.Targets[0].Meaning
		}
	}
	hasOrders := slices.ContainsFunc(b.Schema.Events, func(ev schema.EventType) bool {
		roles := Roles(rolesOf(&ev, implied[ev.Name]))
		return len(roles.With(schema.RoleBought)) > 0
	})
	// Beside orders, charges would be the same money again.
	for target, meaning := range charges {
		if ev, exists := b.Schema.Event(target); !hasOrders || exists && ev.Meaning.Role != "" && implied[target].Role == "" {
			implied[target] = meaning
		}
	}
	return implied
}

func rolesOf(ev *schema.EventType, implied schema.Meaning) (all []Events) {
	m := meaningOf(ev, implied)
	common := Events{Type: ev}
	common.Passive = names.PassiveOf(ev).All
	if p, _ := ev.Prop(cmp.Or(m.CampaignBy, "campaign")); p.Type.Kind == schema.KindText || p.Type.Kind == schema.KindInt {
		common.CampaignBy = p
	}
	if p, _ := ev.Prop(cmp.Or(m.AmountBy, "amount")); p.Type.Numeric() {
		common.AmountBy = p
	}
	if p, _ := ev.Prop(implied.AmountBy); p.Type.Numeric() && p.Name != common.AmountBy.Name {
		common.presetAmount = p.Name
	}
	if common.Has(m.IgnoreIf, schema.KindBool) {
		common.Filter = "NOT coalesce(" + Name(m.IgnoreIf) + ", FALSE)"
	}
	for _, r := range m.ByRole() {
		if r.Role == schema.RoleNone || m.RoleBy != "" && !common.Has(m.RoleBy, schema.KindText) {
			continue
		}
		e := common
		e.Role = r.Role
		e.Passive = e.Passive || r.Role == schema.RoleSent || r.Role == schema.RoleHeldOut
		if m.RoleBy != "" {
			e.Filter = AllOf(Among(Name(m.RoleBy), r.Values...), e.Filter)
		}
		all = append(all, e)
	}
	if all == nil {
		return []Events{common}
	}
	return all
}

// Among writes the condition that a value is one of some texts.
func Among(value string, texts ...string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = Text(text)
	}
	return value + " IN (" + strings.Join(quoted, ", ") + ")"
}
