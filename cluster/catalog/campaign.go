package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// A campaign is sent by triggers of its own. One command changes the campaign and these triggers together, so no failure leaves a
// campaign half sent, paused or cancelled.

// OpChangeCampaign applies a CampaignChange.
const OpChangeCampaign Op = "change_campaign"

// MaxCampaigns is how many campaigns one base may have.
const MaxCampaigns = 10_000

// PlanEvent is the event type that has the recipients of all campaigns.
const PlanEvent = names.PlanEvent

// PlannedFor is the property of a PlanEvent that has the id under which a merged contact was planned. The mail's key is made of that.
const PlannedFor = "planned_for"

// CampaignState is how far a campaign has come. Whether it is paused is a matter of its triggers.
type CampaignState string

// The states. Only a change of the time leads back, from CampaignActive to CampaignPlanning.
const (
	CampaignDraft     CampaignState = "draft"
	CampaignPlanning  CampaignState = "planning"
	CampaignActive    CampaignState = "active"
	CampaignDone      CampaignState = "done"
	CampaignCancelled CampaignState = "cancelled"
)

// CampaignDefinition is what CREATE CAMPAIGN says, as canonical texts.
type CampaignDefinition struct {
	Audience string            `json:"audience"`
	Options  map[string]string `json:"options,omitempty"`
	Needs    *SelectList       `json:"needs"` // what these name. It has no Text
	Channels []string          `json:"channels,omitempty"`
}

// Campaign is a stored campaign. One that was handed out is never changed, only replaced.
type Campaign struct {
	Base schema.BaseID `json:"base"`
	Name string        `json:"name"`
	CampaignDefinition
	Version  uint64        `json:"version"`  // of the definition, from 1
	Revision uint64        `json:"revision"` // the index of the command that last changed anything
	State    CampaignState `json:"state"`
	Error    string        `json:"error,omitempty"` // why planning has failed, or else the last mail

	CreatedAt int64 `json:"created_at"` // ms, as all instants here
	SentAt    int64 `json:"sent_at,omitempty"`
	EndedAt   int64 `json:"ended_at,omitempty"`

	// Plan counts the sends that have stored the recipients, from 1. Each change of the time makes another, whose clock is PlanClock.
	Plan      int   `json:"plan,omitempty"`
	PlanClock int64 `json:"plan_clock,omitempty"`
	// MostRecipients is how many the review allows for; nil without a review.
	MostRecipients *int64         `json:"most_recipients,omitempty"`
	Counts         CampaignCounts `json:"counts,omitzero"`
	// KeyTenant, or else KeyBase, is in the keys of its mails. The catalog sets them.
	KeyTenant TenantID      `json:"key_tenant,omitempty"`
	KeyBase   schema.BaseID `json:"key_base,omitempty"`

	// Claims is made by NewClaims. It is 0 if the campaign has no receiver, or was sent under an earlier version.
	Claims uint64   `json:"claims,omitempty"`
	IsTest bool     `json:"is_test,omitempty"` // its split leaves a rest
	RestOf []string `json:"rest_of,omitempty"` // the tests whose plans its audience excludes
	// OnlyPlanned says that it had no receiver, and so was done when its plan was stored.
	OnlyPlanned bool `json:"only_planned,omitempty"`
	// These outlast its triggers: the counts by reason, and by their names the ids of those whose ledgers list the contacts.
	HeldBackBy map[string]int64  `json:"held_back_by,omitempty"`
	Ledgers    map[string]uint64 `json:"ledgers,omitempty"`

	// CancelledWhenDone says that a CANCEL came too late to stop anything. It still holds for a restore to before the campaign's end.
	CancelledWhenDone bool `json:"cancelled_when_done,omitempty"`
}

// CampaignCounts are those of the moment at which a campaign was last planned, or lost its triggers.
type CampaignCounts struct {
	Recipients   int64 `json:"recipients,omitempty"`
	HeldOut      int64 `json:"held_out,omitempty"`
	Sent         int64 `json:"sent,omitempty"`          // recipients who got a message
	FallbackSent int64 `json:"fallback_sent,omitempty"` // messages on the second channel
	Failed       int64 `json:"failed,omitempty"`
	FirstDue     int64 `json:"first_due,omitempty"`
	LastDue      int64 `json:"last_due,omitempty"`
	// Of the Recipients, these are duplicates who stand in for one who is no longer at the address.
	ForAbsent int64 `json:"for_absent,omitempty"`
}

// Ended says whether the campaign is done or cancelled.
func (c *Campaign) Ended() bool { return c.State == CampaignDone || c.State == CampaignCancelled }

// OfCampaign ties a trigger on events to its campaign. An event for which its AFTER is null is none of its own.
type OfCampaign struct {
	Name string `json:"name"`
	// EventID is the hash of the id that all its events have. It is 0 for the trigger that follows up recorded mails.
	EventID  uint64 `json:"event_id,omitempty"`
	Fallback bool   `json:"fallback,omitempty"` // it sends on the second channel
	Mailed   string `json:"mailed"`             // the condition for those who have the campaign on its channel
	Planning bool   `json:"planning,omitempty"` // it sends nothing yet
	// Reacted is the condition for a contact whose reaction spares all contacts of its address the follow-up.
	Reacted string `json:"reacted,omitempty"`

	Needs *SelectList `json:"needs"` // those of the campaign
}

// FollowsUp says whether the trigger is on the campaign's recorded mails, and not on its plan.
func (o *OfCampaign) FollowsUp() bool { return o.EventID == 0 }

// CampaignChange is a compare-and-swap of one campaign of the command's base.
type CampaignChange struct {
	Name     string    `json:"name"`
	Expected uint64    `json:"expected,omitempty"` // Campaign.Revision; 0 if there must be none
	Next     *Campaign `json:"next,omitempty"`     // nil drops it

	// Triggers are new ones. Each replaces the campaign's trigger of its name, and keeps only its pause.
	Triggers []*TriggerChange `json:"triggers,omitempty"`
	// Revised are other definitions for triggers that it has. These keep their positions and all that waits.
	Revised []*TriggerChange `json:"revised,omitempty"`
	// Control is done to all its triggers: OpPauseTrigger, OpResumeTrigger, OpDropTrigger or nothing.
	Control Op     `json:"control,omitempty"`
	Reason  string `json:"reason,omitempty"` // of a pause
}

// ErrCampaignChanged refuses a change that was made from an older state.
var ErrCampaignChanged = diag.New(diag.Conflict, diag.Span{}, "the campaign was changed meanwhile").WithHint("SHOW CAMPAIGNS has its state")

// Campaigns returns those of a base, the oldest first. The slice is read only.
func (c *Catalog) Campaigns(base schema.BaseID) []*Campaign {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Campaigns[base]
}

// Campaign returns the campaign of a name, or nil, and its triggers of the same moment.
func (c *Catalog) Campaign(base schema.BaseID, name string) (*Campaign, []*Trigger) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	i := c.campaignAt(base, name)
	if i < 0 {
		return nil, nil
	}
	return c.st.Campaigns[base][i], slices.DeleteFunc(slices.Clone(c.st.Triggers[base]), func(t *Trigger) bool { return !t.sends(name) })
}

// OpenCampaigns returns the campaigns of all active bases that are under way or still have triggers, and a channel that is closed at the
// next change of any campaign.
func (c *Catalog) OpenCampaigns() (open []*Campaign, changed <-chan struct{}) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for base, all := range c.st.Campaigns {
		if !IsActive(c.baseByID(base)) {
			continue
		}
		hasTriggers := map[string]bool{}
		for _, t := range c.st.Triggers[base] {
			if t.Campaign != nil {
				hasTriggers[t.Campaign.Name] = true
			}
		}
		for _, one := range all {
			if hasTriggers[one.Name] || one.State == CampaignPlanning || one.State == CampaignActive {
				open = append(open, one)
			}
		}
	}
	return open, c.campaignsChanged
}

func (c *Catalog) campaignAt(base schema.BaseID, name string) int {
	return slices.IndexFunc(c.st.Campaigns[base], func(one *Campaign) bool { return one.Name == name })
}

func (t *Trigger) sends(campaign string) bool {
	return t.Campaign != nil && t.Campaign.Name == campaign
}

func (c *Catalog) changeCampaign(index uint64, in *Command) error {
	s, ch := c.baseByID(in.Base), in.Campaign
	if s == nil || ch == nil {
		return c.noBase(in.Name)
	}
	all, i := slices.Clone(c.st.Campaigns[s.Base]), c.campaignAt(s.Base, ch.Name)
	switch {
	case i < 0 && (ch.Expected != 0 || ch.Next == nil), i >= 0 && all[i].Revision != ch.Expected:
		return ErrCampaignChanged
	case i < 0 && len(all) >= MaxCampaigns:
		return diag.New(diag.Limit, diag.Span{}, "a base has at most %d campaigns", MaxCampaigns).WithHint("drop old ones; their events stay")
	case ch.Next != nil && ch.Next.State == CampaignDraft && ch.Next.Missing(s) != "":
		return ErrStale
	}
	var old *Campaign
	if i >= 0 {
		old = all[i]
	}
	keys := c.keysOfCampaign(s, old, ch)
	triggers, err := c.withCampaignTriggers(index, s, ch, keys)
	if err != nil {
		return err
	}
	if triggers != nil {
		c.st.Triggers[s.Base] = ch.controlled(triggers)
	}
	if ch.Next != nil {
		ch.Next.Revision = index
		ch.Next.KeyBase = keys.base
		ch.Next.KeyTenant = keys.tenant
	}
	switch {
	case ch.Next == nil:
		all = slices.Delete(all, i, i+1)
	case i < 0:
		all = append(all, ch.Next)
	default:
		all[i] = ch.Next
	}
	if c.st.Campaigns == nil {
		c.st.Campaigns = map[schema.BaseID][]*Campaign{}
	}
	c.st.Campaigns[s.Base] = all
	c.signalRevised(s.Base)
	c.signalCampaignsChanged()
	return nil
}

func (c *Catalog) signalCampaignsChanged() {
	close(c.campaignsChanged)
	c.campaignsChanged = make(chan struct{})
}

// siblingShift makes distinct ids for the triggers that one command creates. No index of a log has such bits.
const siblingShift = 50

// withCampaignTriggers returns a copy of a base's triggers that has the revised and the new ones of a change.
func (c *Catalog) withCampaignTriggers(index uint64, s *schema.Schema, ch *CampaignChange, keys campaignKeys) ([]*Trigger, error) {
	all := slices.Clone(c.st.Triggers[s.Base])
	for _, put := range ch.Revised {
		i := c.triggerAt(s.Base, put.Name)
		if i < 0 || !all[i].sends(ch.Name) {
			return nil, ErrCampaignChanged
		}
		next, err := c.revisedTrigger(all[i], OpPutTrigger, put, s)
		if err != nil {
			return nil, err
		}
		all[i] = next
	}
	if len(ch.Triggers) == 0 {
		return all, nil
	}
	for n, put := range ch.Triggers {
		t := &Trigger{ID: index | uint64(n)<<siblingShift, Base: s.Base, Name: put.Name, TriggerDefinition: *put.Definition, Position: put.Position}
		t.KeyBase = keys.base
		if keys.tenant != "" {
			t.KeyScopes = []KeyScope{{Tenant: keys.tenant}}
		}
		if err := c.followChannel(t); err != nil {
			return nil, err
		}
		t.defineGuards()
		switch i := c.triggerAt(s.Base, put.Name); {
		case !t.fits(s):
			return nil, ErrStale
		case i < 0:
			all = append(all, t)
		case all[i].sends(ch.Name):
			t.Paused = all[i].Paused
			t.Reason = all[i].Reason
			all[i] = t
		default:
			return nil, diag.New(diag.Exists, diag.Span{}, "there is a trigger %q, and the campaign needs that name", put.Name).WithHint("give the campaign another name")
		}
	}
	if len(all) > MaxTriggers {
		return nil, diag.New(diag.Limit, diag.Span{}, "a base has at most %d triggers, with those of its running campaigns", MaxTriggers).WithHint("drop one, or wait until a campaign is done")
	}
	return all, nil
}

// DraftTrigger returns a trigger as a campaign would get it now, but without an ID.
func (c *Catalog) DraftTrigger(base schema.BaseID, put *TriggerChange) (*Trigger, error) {
	t := &Trigger{Base: base, Name: put.Name, TriggerDefinition: *put.Definition}
	return t, t.follow(c.Channels(base))
}

// controlled applies a change to the campaign's triggers among some, which it overwrites.
func (ch *CampaignChange) controlled(all []*Trigger) []*Trigger {
	if ch.Next == nil || ch.Control == OpDropTrigger {
		return slices.DeleteFunc(all, func(t *Trigger) bool { return t.sends(ch.Name) })
	}
	planning := ch.Next.State == CampaignPlanning
	for i, t := range all {
		if !t.sends(ch.Name) || ch.Control == "" && t.Campaign.Planning == planning {
			continue
		}
		next := *t
		_ = next.revise(ch.Control, &TriggerChange{Reason: ch.Reason}, nil) // neither a pause nor its end can fail
		next.Campaign = new(*t.Campaign)
		next.Campaign.Planning = planning
		next.Resend = ch.Control == OpResumeTrigger && len(next.Parked) > 0 && !planning
		// A rewind has the ledgers give up what waits, and record the mails that may have arrived.
		if ch.Next.State == CampaignCancelled {
			next.Rewound = next.Revision
		}
		all[i] = &next
	}
	return all
}

// keepOwned refuses a statement about a trigger that would make its campaign lose mails, or send them when it must not.
func (c *Catalog) keepOwned(t *Trigger, op Op, ch *TriggerChange) error {
	if t.Campaign == nil || op == OpPauseTrigger || op == OpEraseTransitions {
		return nil
	}
	i := c.campaignAt(t.Base, t.Campaign.Name)
	if op == OpResumeTrigger && ch.Position == "" && i >= 0 && c.st.Campaigns[t.Base][i].State != CampaignCancelled {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "the trigger %q belongs to the campaign %q", t.Name, t.Campaign.Name).
		WithHint("use ALTER, PAUSE, RESUME or CANCEL CAMPAIGN")
}

// Missing returns the kind and the name of something that the definition names and a schema lacks, or "".
func (d *CampaignDefinition) Missing(s *schema.Schema) string {
	for _, name := range d.Channels {
		if _, declared := s.Channel(name); !declared {
			return "channel " + name
		}
	}
	return d.Needs.missing(s)
}

// keepCampaigns refuses a schema that lacks what a campaign may yet read.
func (c *Catalog) keepCampaigns(now, next *schema.Schema) error {
	for _, one := range c.st.Campaigns[now.Base] {
		if one.Ended() {
			continue
		}
		what := one.Missing(next)
		if one.Plan > 0 && !keepsPlans(now, next) {
			what = "event " + PlanEvent
		}
		if what != "" && what != one.Missing(now) {
			return diag.New(diag.Conflict, diag.Span{}, "the %s is used by the campaign %q", what, one.Name).WithHint("change, cancel or drop the campaign first")
		}
	}
	return nil
}

// keepsPlans says whether PlanEvent keeps its ID and its properties.
func keepsPlans(now, next *schema.Schema) bool {
	before, existed := now.Event(PlanEvent)
	after, exists := next.Event(PlanEvent)
	if !existed || !exists {
		return !existed
	}
	isLost := func(p schema.Property) bool {
		_, kept := after.PropByID(p.ID)
		return !kept
	}
	return after.HasID == before.HasID && !slices.ContainsFunc(before.Props, isLost)
}

// outdateDrafts gives a new version to the drafts whose segments or named values a command has redefined, since their review no longer
// holds. before is the base's schema before the command, and may be nil.
func (c *Catalog) outdateDrafts(index uint64, before *schema.Schema) {
	if before == nil || len(c.st.Campaigns[before.Base]) == 0 {
		return
	}
	now := c.st.Bases[before.Name]
	if now == nil || now == before {
		return
	}
	all := slices.Clone(c.st.Campaigns[now.Base])
	for i, one := range all {
		if one.State == CampaignDraft && !maps.Equal(one.usedVersions(before), one.usedVersions(now)) {
			all[i] = new(*one)
			all[i].Version++
			all[i].Revision = index
		}
	}
	c.st.Campaigns[now.Base] = all
}

// usedVersions returns the versions of the definitions that a campaign uses, also through others.
func (d *CampaignDefinition) usedVersions(s *schema.Schema) map[schema.SegmentID]string {
	versions := map[schema.SegmentID]string{}
	var visit func(*schema.Segment, bool)
	visit = func(g *schema.Segment, exists bool) {
		if !exists || versions[g.ID] != "" {
			return
		}
		versions[g.ID] = g.VersionID()
		for _, id := range g.Uses {
			visit(s.Definition(id))
		}
	}
	for _, name := range d.Needs.Segments {
		visit(s.Segment(name))
	}
	for _, name := range d.Needs.Attrs {
		visit(s.Value(name))
	}
	for _, name := range slices.Concat(d.Channels, d.Needs.Channels) {
		visit(s.Channel(name))
	}
	return versions
}
