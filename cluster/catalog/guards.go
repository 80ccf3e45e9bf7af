package catalog

import (
	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/storage/schema"
)

// Guarding is what the catalog has of a trigger whose transitions pass through the ledgers of the shards (cluster/live/guard).
// A trigger keeps it when it loses its guards, since the ledgers may still have some.
type Guarding struct {
	Sent     uint64           `json:"sent,omitempty"`     // by the count of the ledgers; it is included in Trigger.Delivered
	Burst    guardrules.Burst `json:"burst,omitzero"`     // at Trigger.Position
	Braked   bool             `json:"braked,omitempty"`   // the trigger is paused for the burst
	Approved int64            `json:"approved,omitempty"` // ms: RESUME has let the transitions up to here pass the brake
}

// GuardProgress is the part of Progress that only a trigger with Guarding has.
type GuardProgress struct {
	Sent   uint64            `json:"sent,omitempty"`
	Burst  *guardrules.Burst `json:"burst,omitempty"`
	Braked bool              `json:"braked,omitempty"` // the brake is the reason of Progress.Pause
}

// Arrival is what a transition in the outbox needs to enter a ledger.
type Arrival struct {
	Row    uint32                 `json:"row,omitempty"`
	Number uint64                 `json:"number,omitempty"`
	Kind   guardrules.ArrivalKind `json:"kind,omitempty"`
}

// Rules returns the guards, which may be none.
func (d *TriggerDefinition) Rules() guardrules.Rules {
	if d.Guards == nil {
		return guardrules.Rules{}
	}
	return *d.Guards
}

// hasZone says whether a schema has the attribute that the sending hours need, if they need one.
func (d *TriggerDefinition) hasZone(s *schema.Schema) bool {
	return guardsCanRead(s, d.Rules().Zone)
}

// hasCapAttribute says whether a schema has the attribute that the cap needs, if it needs one.
func (d *TriggerDefinition) hasCapAttribute(s *schema.Schema) bool {
	return guardsCanRead(s, d.Rules().Cap.Attribute)
}

// guardsCanRead says whether the groups have an attribute or a named value. It is true for no name.
func guardsCanRead(s *schema.Schema, name string) bool {
	_, stored := s.Attr(name)
	v, computed := s.Value(name)
	return name == "" || stored || computed && v.ForGuards
}

// ChannelKeep returns the longest period of the caps on a channel of a base, ms.
func (c *Catalog) ChannelKeep(base schema.BaseID, channel string) (keep int64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, t := range c.st.Triggers[base] {
		if t.Guards == nil || !t.Guards.SendsOn(channel) {
			continue
		}
		for _, r := range t.Guards.AtAllSteps() {
			if r.Channel == channel {
				keep = max(keep, r.Cap.Per, r.ChannelCap.Per)
			}
		}
	}
	return keep
}

// changeGuarding replaces the trigger's Guarding by a changed copy, if it has one or needs one.
func (t *Trigger) changeGuarding(change func(*Guarding)) {
	var next Guarding
	if t.Guarding != nil {
		next = *t.Guarding
	} else if t.Guards == nil {
		return
	}
	change(&next)
	t.Guarding = &next
}

func (t *Trigger) defineGuards() {
	t.changeGuarding(func(g *Guarding) {
		if !t.Rules().Brake.Given() {
			g.Burst = guardrules.Burst{}
		}
	})
}

// resumeGuards lets a burst pass only if the user has been told of it, or has chosen another position. One that came during an
// ordinary pause stops the trigger again.
func (t *Trigger) resumeGuards(ch *TriggerChange) {
	t.changeGuarding(func(g *Guarding) {
		if g.Braked || ch.Position != "" {
			g.Braked, g.Approved = false, max(g.Approved, g.Burst.Tripped, ch.At)
		}
	})
}

func (t *Trigger) advanceGuards(p *Progress) {
	t.changeGuarding(func(g *Guarding) {
		if p.Guards.Sent > g.Sent {
			t.Delivered, g.Sent = t.Delivered+p.Guards.Sent-g.Sent, p.Guards.Sent
		}
		if p.Guards.Burst != nil && p.Revision >= t.Rewound {
			g.Burst = *p.Guards.Burst
		}
		g.Braked = g.Braked || p.Guards.Braked
	})
}
