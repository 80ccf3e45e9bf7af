package catalog

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// A protection limits who is mailed or what is read: a refusal, a mask, a channel, the role unsubscribed, a pause, a cancellation or a
// revocation. No restore may undo one. So the command that changes one also logs it for the stores of backups (protection_log.go), and a
// restore applies those that came after its backup (protection_keep.go).

// SubjectKind says what a protection is about.
type SubjectKind string

// The kinds of subjects.
const (
	RefusalsSubject  SubjectKind = "refusals"
	AttributeSubject SubjectKind = "attribute"
	ChannelSubject   SubjectKind = "channel"
	TriggerSubject   SubjectKind = "trigger"
	CampaignSubject  SubjectKind = "campaign"
	SourceSubject    SubjectKind = "source"
	// EventSubject is an event type with the role unsubscribed. It is Dropped when it loses that role.
	EventSubject SubjectKind = "event type"
	// SuccessorSubject and SurvivorSubject are copies of the tenant (protection_copies.go).
	SuccessorSubject SubjectKind = "successor"
	SurvivorSubject  SubjectKind = "survivor"
	// GapSubject is a Gap.
	GapSubject SubjectKind = "gap"
	// FormerNameSubject is a name that a channel or the role unsubscribed has left behind.
	FormerNameSubject SubjectKind = "former name"
	// ErasedTenantSubject has a store delete all protections of the tenant.
	ErasedTenantSubject SubjectKind = "erased tenant"
	// PrincipalSubject is a token or a user. AllPrincipalsSubject says that all have just been logged, so the others were dropped.
	PrincipalSubject     SubjectKind = "principal"
	AllPrincipalsSubject SubjectKind = "all principals"
	// spentTokenSubject is a token that no longer administers the server. Its name is the hash, and its id that of the principal.
	spentTokenSubject SubjectKind = "spent token"
)

// Subject identifies something in all backups of its tenant.
type Subject struct {
	Kind SubjectKind `json:"kind"`
	Name string      `json:"name,omitempty"` // empty for an attribute, which can be renamed
	// ID tells it from others that have had the name. For an attribute it is the id from before all changes of its type.
	ID uint64 `json:"id,omitempty"`
}

// Protection is the state of a subject after a change. For refusals it is the change itself.
type Protection struct {
	Tenant   TenantID `json:"tenant,omitempty"`
	Sequence int64    `json:"sequence,omitempty"` // see ProtectionLog
	Subject
	Dropped bool `json:"dropped,omitempty"` // the rest is its last state
	// IsNew marks refusals that a restore has found itself, and that the stores therefore lack.
	IsNew bool `json:"is_new,omitempty"`

	Rows [][]byte          `json:"rows,omitempty"` // of refusals: the bytes of tables.Change, in order
	Mask *schema.Attribute `json:"mask,omitempty"` // nil unless the attribute is PERSONAL

	// Definition and Channel are the two parts of a channel.
	Definition *schema.Segment `json:"definition,omitempty"`
	Channel    *Channel        `json:"channel,omitempty"`
	// Reads has the meaning of each definition that a channel reads, directly or not.
	Reads []schema.Segment `json:"reads,omitempty"`

	Paused    bool          `json:"paused,omitempty"`
	Ended     CampaignState `json:"ended,omitempty"`
	CheckedBy string        `json:"checked_by,omitempty"` // the declared channel of a trigger
	// RescheduledAt is the PlanClock of a campaign whose time was changed after SEND.
	RescheduledAt int64 `json:"rescheduled_at,omitempty"`

	Meaning schema.Meaning `json:"meaning,omitzero"` // of an event type
	// TypeIsGone says that the event type was dropped or renamed while it had that Meaning.
	TypeIsGone bool `json:"type_is_gone,omitempty"`

	Former *schema.FormerName `json:"former,omitempty"`
	Copy   *CopyLink          `json:"copy,omitempty"`

	Access *Access     `json:"access,omitempty"`
	Keys   *SourceKeys `json:"keys,omitempty"`
}

// Protections returns the state of all subjects of a base but its refusals and its drafts.
func (c *Catalog) Protections(base schema.BaseID) []Protection {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.protections(base)
}

func (c *Catalog) protections(base schema.BaseID) (all []Protection) {
	sch := c.baseByID(base)
	if sch == nil {
		return nil
	}
	for _, a := range sch.Attrs {
		p := Protection{Subject: SubjectOfAttribute(sch, a.ID)}
		if a.Personal {
			p.Mask = &schema.Attribute{ID: a.ID, Name: a.Name, Type: a.Type, Personal: true}
		}
		all = append(all, p)
	}
	for _, ch := range sch.Channels {
		all = append(all, Protection{
			Subject:    Subject{Kind: ChannelSubject, Name: ch.Name},
			Definition: &ch,
			Channel:    c.st.Channels[base][ch.Name],
			Reads:      meaningsReadBy(&ch, sch),
		})
	}
	for i := range sch.Events {
		ev := &sch.Events[i]
		if slices.ContainsFunc(ev.Meaning.ByRole(), func(r schema.RoleValues) bool { return r.Role == schema.RoleUnsubscribed }) {
			meaning := schema.Meaning{Role: ev.Meaning.Role, RoleBy: ev.Meaning.RoleBy, IgnoreIf: ev.Meaning.IgnoreIf}
			all = append(all, Protection{Subject: Subject{Kind: EventSubject, Name: ev.Name}, Meaning: meaning})
		}
	}
	for _, f := range sch.FormerNames {
		if sch.GuardsMail(f.Present()) {
			all = append(all, Protection{Subject: Subject{Kind: FormerNameSubject, Name: f.Owner + "." + f.Name}, Former: &f})
		}
	}
	pausedCampaigns := map[string]bool{}
	for _, t := range c.st.Triggers[base] {
		if t.Campaign != nil {
			pausedCampaigns[t.Campaign.Name] = pausedCampaigns[t.Campaign.Name] || t.IsStopped()
			continue
		}
		p := Protection{Subject: t.Subject(), Paused: t.IsStopped()}
		if t.OnDeclaredChannel() {
			p.CheckedBy = t.Guards.Channel
		}
		all = append(all, p)
	}
	for _, one := range c.st.Campaigns[base] {
		p := Protection{Subject: one.Subject(), Paused: pausedCampaigns[one.Name]}
		if one.Plan > 1 {
			p.RescheduledAt = one.PlanClock
		}
		if one.Ended() {
			p.Ended = one.State
		}
		if one.CancelledWhenDone {
			p.Ended = CampaignCancelled
		}
		if one.State != CampaignDraft {
			all = append(all, p)
		}
	}
	for _, s := range c.st.Sources[base] {
		all = append(all, Protection{Subject: s.Subject(), Paused: s.IsStopped(), Keys: c.keysOf(s)})
	}
	return all
}

// Subject identifies a trigger that belongs to no campaign.
func (t *Trigger) Subject() Subject { return Subject{TriggerSubject, t.Name, t.IDInKeys()} }

// Subject identifies the campaign.
func (c *Campaign) Subject() Subject { return Subject{CampaignSubject, c.Name, uint64(c.CreatedAt)} }

// Subject identifies the source.
func (s *Source) Subject() Subject { return Subject{SourceSubject, s.Name, s.ID} }

// SubjectOfAttribute identifies an attribute.
func SubjectOfAttribute(sch *schema.Schema, id schema.AttrID) Subject {
	first := uint32(id)
	for _, c := range slices.Backward(sch.Conversions) {
		if c.Event == 0 && c.To == first {
			first = c.From
		}
	}
	return Subject{Kind: AttributeSubject, ID: uint64(first)}
}

// BySubject indexes the last protection of each subject.
func BySubject(all []Protection) map[Subject]Protection {
	index := make(map[Subject]Protection, len(all))
	for _, p := range all {
		index[p.Subject] = p
	}
	return index
}

// DroppedBetween returns the subjects that only the first of two states has, marked as dropped.
func DroppedBetween(before, after []Protection) (dropped []Protection) {
	remaining := BySubject(after)
	for _, p := range before {
		if _, remains := remaining[p.Subject]; !remains {
			p.Dropped = true
			dropped = append(dropped, p)
		}
	}
	return dropped
}

// MergeProtections returns one protection for each subject, with the effect that all have in their order. They are of one tenant.
func MergeProtections(all []Protection) (merged []Protection) {
	places := map[Subject]int{}
	for _, p := range all {
		i, known := places[p.Subject]
		switch {
		case !known:
			places[p.Subject] = len(merged)
			p.Rows = slices.Clip(p.Rows)
			merged = append(merged, p)
		case p.Kind == RefusalsSubject:
			merged[i].Rows = append(merged[i].Rows, p.Rows...)
			merged[i].Sequence = p.Sequence
		case p.Dropped: // a drop takes back neither a mask nor a cancellation
			merged[i].Dropped = true
			merged[i].Sequence = p.Sequence
		default:
			merged[i] = p
		}
	}
	return merged
}
