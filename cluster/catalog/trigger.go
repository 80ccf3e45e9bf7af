package catalog

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of triggers.
const (
	MaxTriggers = 1000   // of one base
	MaxParked   = 10_000 // transitions of one trigger
)

// TriggerDefinition is what CREATE TRIGGER says.
type TriggerDefinition struct {
	Segment schema.SegmentID  `json:"segment"`
	Entered bool              `json:"entered,omitempty"` // it sends who enters
	Left    bool              `json:"left,omitempty"`
	URL     string            `json:"url"`
	Secret  string            `json:"secret"`
	Fields  []string          `json:"fields,omitempty"` // attributes by name, which a change of type keeps
	Batch   int               `json:"batch"`
	Retry   int64             `json:"retry"` // ms for which a batch is tried before it is parked
	Guards  *guardrules.Rules `json:"guards,omitempty"`

	Headers map[string]string `json:"headers,omitempty"` // their values are secrets
	Select  *SelectList       `json:"select,omitempty"`  // instead of Fields
	Request map[string]string `json:"request,omitempty"` // the texts of ast.RequestOptions, by their names

	// ParkErrors parks a transition with a field that cannot be computed. Otherwise that field is sent as null.
	ParkErrors bool `json:"park_errors,omitempty"`

	// OnEvent makes it a trigger on events. Segment is then their schema.EventID.FeedID, and each event counts as Entered.
	OnEvent *OnEvent `json:"on_event,omitempty"`
	// Campaign is given if a campaign owns the trigger.
	Campaign *OfCampaign `json:"campaign,omitempty"`

	// StepConditions has the WHERE of each of Guards.Steps, or nil for a step without one.
	StepConditions []*SelectList `json:"step_conditions,omitempty"`

	// Options and Secrets say how the brokers of a kafka:// URL are reached. The values of Secrets are never shown.
	Options map[string]string `json:"options,omitempty"`
	Secrets map[string]string `json:"secrets,omitempty"`
}

// Produces says whether the trigger writes to a topic of Kafka, and does not post.
func (d *TriggerDefinition) Produces() bool { return strings.HasPrefix(d.URL, "kafka://") }

// Trigger is a trigger with how far it has delivered. It is no part of a schema, which clients and shards get: it has a secret,
// and changes every second. One that was handed out is never changed, only replaced.
type Trigger struct {
	ID   uint64        `json:"id"` // the index of the command that created it
	Base schema.BaseID `json:"base"`
	Name string        `json:"name"`
	TriggerDefinition
	// Revision rises with every change but progress. Rewound is the revision that last set Position.
	Revision uint64 `json:"revision"`
	Rewound  uint64 `json:"rewound"`
	Erasures uint64 `json:"erasures,omitempty"` // how many of the revisions were erasures
	Paused   bool   `json:"paused,omitempty"`
	Reason   string `json:"reason,omitempty"` // why it is paused, if no statement said so
	// Every transition before Position is delivered, in Outbox or in Parked; with Guarding it may also wait in a ledger, or be held back.
	Position  string       `json:"position"`
	Outbox    []Transition `json:"outbox,omitempty"` // to be sent next
	Parked    []Transition `json:"parked,omitempty"` // the oldest first
	Resend    bool         `json:"resend,omitempty"` // Parked is to be tried once more
	Delivered uint64       `json:"delivered,omitempty"`
	Skipped   uint64       `json:"skipped,omitempty"` // transitions that were erased before they were delivered
	Dropped   uint64       `json:"dropped,omitempty"` // parked ones that a statement has given up, since versionOfIdentity
	Guarding  *Guarding    `json:"guarding,omitempty"`
	// Skip holds until a RESUME sets another one, or a position. The transitions that it covers may not even be derived yet.
	Skip guardrules.Skip `json:"skip,omitzero"`
	// SkipEnds has one for each shard, or none if Skip was set before version 8.
	SkipEnds []guardrules.SkipEnd `json:"skip_ends,omitempty"`

	// Replacements counts the changes of its definition, since versionOfChannels.
	Replacements uint64 `json:"replacements,omitempty"`

	// Rewrites counts the revisions by OpRewrite.
	Rewrites uint64 `json:"rewrites,omitempty"`

	// OwnGuards are Guards as they were written, if the trigger or a step is on a declared channel. SharesReceiver says that its receiver
	// is its channel's, and OnlyStepsOnChannels that its own channel is not declared.
	OwnGuards           *guardrules.Rules `json:"own_guards,omitempty"`
	SharesReceiver      bool              `json:"shares_receiver,omitempty"`
	OnlyStepsOnChannels bool              `json:"only_steps_on_channels,omitempty"`

	// OldSecrets sign beside Secret, each until its instant in ms.
	OldSecrets map[string]int64 `json:"old_secrets,omitempty"`
	// KeyID and KeyBase, unless they are 0, take the place of ID and Base in idempotency keys, which a restore must not change.
	KeyID   uint64        `json:"key_id,omitempty"`
	KeyBase schema.BaseID `json:"key_base,omitempty"`
	// KeyScopes has the tenant in which it was created, and one more for each copy since.
	KeyScopes []KeyScope `json:"key_scopes,omitempty"`
}

// IDInKeys returns the id with which the trigger was created.
func (t *Trigger) IDInKeys() uint64 { return cmp.Or(t.KeyID, t.ID) }

// Transition is one that a trigger has yet to deliver.
type Transition struct {
	Key     string `json:"key"`
	Contact string `json:"contact"`
	Entered bool   `json:"entered,omitempty"`
	Initial bool   `json:"initial,omitempty"` // a member listed by FROM START
	At      int64  `json:"at"`                // ms
	Error   string `json:"error,omitempty"`   // why it is parked

	Cause   transition.Cause `json:"cause,omitempty"`
	Due     int64            `json:"due,omitempty"`     // ms, where the cause is known
	Guarded bool             `json:"guarded,omitempty"` // a ledger says whether it may be sent
	Arrival Arrival          `json:"arrival,omitzero"`
	Event   EventRef         `json:"event,omitempty"` // see guardrules.Transition.Event
	Step    uint8            `json:"step,omitempty"`  // see guardrules.Transition.Step
	Row     uint32           `json:"-"`               // see eventref.Owned.Row
	After   uint64           `json:"-"`               // see feed.Moment.After; not stored, since a restore renumbers the feeds
}

// EventRef has the bytes of a reference to an event. It is a string so that a Transition can be compared, and base 64 in JSON, whose
// texts must be UTF-8.
type EventRef string

// MarshalText implements encoding.TextMarshaler.
func (r EventRef) MarshalText() ([]byte, error) {
	return base64.StdEncoding.AppendEncode(nil, []byte(r)), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *EventRef) UnmarshalText(text []byte) error {
	raw, err := base64.StdEncoding.AppendDecode(nil, text)
	*r = EventRef(raw)
	return err
}

// TriggerChange is one change of a trigger of the command's base.
type TriggerChange struct {
	Name       string             `json:"name,omitempty"`
	Definition *TriggerDefinition `json:"definition,omitempty"`  // OpPutTrigger
	Replace    bool               `json:"replace,omitempty"`     // OpPutTrigger
	Position   string             `json:"position,omitempty"`    // where a new trigger begins; OpResumeTrigger: empty goes on where it was
	Progress   *Progress          `json:"progress,omitempty"`    // OpAdvanceTrigger
	Contacts   []string           `json:"contacts,omitempty"`    // OpEraseTransitions, which is about all triggers of the base
	Rotation   *Rotation          `json:"rotation,omitempty"`    // OpRotateSecret
	Reason     string             `json:"reason,omitempty"`      // OpPauseTrigger
	At         int64              `json:"at,omitempty"`          // OpResumeTrigger of one with a brake: now, ms
	SkipBefore int64              `json:"skip_before,omitempty"` // OpResumeTrigger: see guardrules.Skip, ms

	SkipEnds []guardrules.SkipEnd `json:"skip_ends,omitempty"` // beside SkipBefore
	Paused   bool                 `json:"paused,omitempty"`    // OpPutTrigger pauses the trigger too
	// Expected makes OpPutTrigger a compare-and-swap: it fails with ErrRevised unless the trigger is still at that revision.
	Expected *TriggerRevision `json:"expected,omitempty"`
}

// TriggerRevision names one state of a trigger's definition.
type TriggerRevision struct {
	ID       uint64 `json:"id"`
	Revision uint64 `json:"revision"`
}

// SkipEnd returns the end of Skip in a shard.
func (t *Trigger) SkipEnd(shard int) guardrules.SkipEnd {
	if shard >= len(t.SkipEnds) {
		return 0
	}
	return t.SkipEnds[shard]
}

// Triggers returns the triggers of a base, the oldest first.
func (c *Catalog) Triggers(base schema.BaseID) []*Trigger {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Clone(c.st.Triggers[base])
}

// Trigger returns the trigger of that name, or nil.
func (c *Catalog) Trigger(base schema.BaseID, name string) *Trigger {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if i := c.triggerAt(base, name); i >= 0 {
		return c.st.Triggers[base][i]
	}
	return nil
}

// AllTriggers returns the triggers of all bases, in no order.
func (c *Catalog) AllTriggers() (all []*Trigger) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, of := range c.st.Triggers {
		all = append(all, of...)
	}
	return all
}

// HadTriggers says whether a base has or had a trigger, so that the catalog's log and images may have ids of its contacts.
func (c *Catalog) HadTriggers(base schema.BaseID) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	_, had := c.st.Triggers[base]
	return had
}

// TriggersRevised has a value after a trigger was created, dropped or got a new Revision. It is for one reader.
func (c *Catalog) TriggersRevised() <-chan struct{} { return c.revised }

// TakeRevisedBases returns the bases for which TriggersRevised has got a value since the last call. Some may be dropped.
func (c *Catalog) TakeRevisedBases() []schema.BaseID { return c.revisedBases.Take(deadline.Now) }

func (c *Catalog) signalRevised(base schema.BaseID) {
	c.revisedBases.Wake(base)
	select {
	case c.revised <- struct{}{}:
	default:
	}
}

func (c *Catalog) triggerAt(base schema.BaseID, name string) int {
	return slices.IndexFunc(c.st.Triggers[base], func(t *Trigger) bool { return t.Name == name })
}

// changeTrigger applies the operations that statements ask for.
func (c *Catalog) changeTrigger(index uint64, in *Command) error {
	s, ch := c.st.Bases[in.Name], in.Trigger
	if s == nil || s.Base != in.Base {
		return c.noBase(in.Name)
	}
	if ch == nil || in.Op == OpPutTrigger && ch.Definition == nil {
		return diag.New(diag.Internal, diag.Span{}, "the operation %q needs a trigger", in.Op)
	}
	if in.Op == OpPutTrigger {
		if err := refuseLoop(withTrigger(c.st.Triggers[s.Base], ch), s); err != nil {
			return err
		}
	}
	defer c.signalRevised(s.Base)
	all, i := c.st.Triggers[s.Base], c.triggerAt(s.Base, ch.Name)
	if i >= 0 {
		if err := c.keepOwned(all[i], in.Op, ch); err != nil {
			return err
		}
	}
	switch {
	case in.Op == OpEraseTransitions:
		eraseTransitions(all, ch.Contacts)
		return nil
	case ch.Expected != nil && (i < 0 || *ch.Expected != TriggerRevision{ID: all[i].ID, Revision: all[i].Revision}):
		return ErrRevised
	case in.Op == OpPutTrigger && i < 0:
		return c.addTrigger(index, s, ch)
	case i < 0:
		return diag.New(diag.Name, diag.Span{}, "there is no trigger %q", ch.Name).WithHint("SHOW TRIGGERS lists those there are")
	case in.Op == OpDropTrigger:
		c.st.Triggers[s.Base] = slices.Delete(all, i, i+1)
		return nil
	}
	next, err := c.revisedTrigger(all[i], in.Op, ch, s)
	if err == nil {
		all[i] = next
	}
	return err
}

// revisedTrigger returns what an operation makes of a stored trigger.
func (c *Catalog) revisedTrigger(t *Trigger, op Op, ch *TriggerChange, s *schema.Schema) (*Trigger, error) {
	next := *t.Written()
	if err := next.revise(op, ch, s); err != nil {
		return nil, err
	}
	if err := c.followChannel(&next); err != nil {
		return nil, err
	}
	if c.st.Cluster >= versionOfIdentity {
		next.Dropped += uint64(len(t.Parked) - len(next.Parked))
	}
	if c.st.Cluster >= versionOfChannels && op == OpPutTrigger {
		next.Replacements++
	}
	return &next, nil
}

func (c *Catalog) addTrigger(index uint64, s *schema.Schema, ch *TriggerChange) error {
	if len(c.st.Triggers[s.Base]) >= MaxTriggers {
		return diag.New(diag.Limit, diag.Span{}, "a base has at most %d triggers", MaxTriggers).WithHint("drop one, or follow many segments with one WATCH")
	}
	if !ch.Definition.fits(s) {
		return ErrStale
	}
	t := &Trigger{ID: index, Base: s.Base, Name: ch.Name, TriggerDefinition: *ch.Definition, Position: ch.Position, Paused: ch.Paused}
	if c.st.Cluster >= versionOfProtections {
		t.KeyScopes = []KeyScope{{Tenant: c.tenant(s)}}
	}
	if err := c.followChannel(t); err != nil {
		return err
	}
	t.defineGuards()
	c.st.Triggers[s.Base] = append(c.st.Triggers[s.Base], t)
	return nil
}

func (t *Trigger) revise(op Op, ch *TriggerChange, s *schema.Schema) error {
	t.Revision++
	switch op {
	case OpPutTrigger:
		if err := t.Replaceable(ch); err != nil {
			return err
		}
		if ch.Definition.Secret != t.Secret {
			t.OldSecrets = nil
		}
		if t.TriggerDefinition = *ch.Definition; !t.fits(s) {
			return ErrStale
		}
		t.Paused = t.Paused || ch.Paused
		t.defineGuards()
	case OpPauseTrigger:
		t.Paused, t.Resend, t.Reason = true, false, cmp.Or(ch.Reason, t.Reason)
	case OpRotateSecret:
		return t.rotate(ch.Rotation)
	case OpResumeTrigger:
		t.Paused, t.Reason = false, ""
		t.resumeGuards(ch)
		if ch.Position != "" {
			t.Position, t.Outbox, t.Rewound = ch.Position, nil, t.Revision
			t.Skip = guardrules.Skip{}
			t.SkipEnds = nil
		}
		if ch.SkipBefore != 0 {
			t.skipBefore(ch.SkipBefore)
			t.SkipEnds = ch.SkipEnds
		}
	case OpResendParked:
		t.Resend = len(t.Parked) > 0
	case OpDropParked:
		t.Parked, t.Resend = nil, false
	}
	return nil
}

// skipBefore sets Skip, and drops the parked transitions that it covers. Those have been attempted, so their hours had begun.
func (t *Trigger) skipBefore(instant int64) {
	rules := t.Rules()
	t.Skip = guardrules.Skip{Before: instant, After: rules.After, Hours: rules.Hours}
	t.Parked = slices.DeleteFunc(slices.Clone(t.Parked), func(tr Transition) bool {
		return !tr.Initial && t.Skip.Covers(cmp.Or(tr.Due, tr.At), nil)
	})
}

// Replaceable says why the definition of a change cannot take the place of the trigger's.
func (t *Trigger) Replaceable(ch *TriggerChange) error {
	if !ch.Replace {
		return diag.New(diag.Exists, diag.Span{}, "there is a trigger %q already", t.Name).WithHint("CREATE OR REPLACE TRIGGER changes it and keeps its position")
	}
	if ch.Definition.Segment != t.Segment && t.OnEvent != nil {
		return diag.New(diag.Invalid, diag.Span{}, "the trigger %q is on the event %s", t.Name, t.OnEvent.Event).WithHint("drop it first: its position and what waits belong to those events")
	}
	if ch.Definition.Segment != t.Segment {
		return diag.New(diag.Invalid, diag.Span{}, "the trigger %q is on another segment", t.Name).WithHint("drop it first: its position and what is parked belong to that segment")
	}
	return nil
}

// eraseTransitions revises every trigger, also one that holds nothing of the contacts: its sender may have read their ids, and
// must not save them afterwards.
func eraseTransitions(all []*Trigger, contacts []string) {
	erased := func(tr Transition) bool { return slices.Contains(contacts, tr.Contact) }
	for i, t := range all {
		next := *t
		next.Revision++
		next.Erasures++
		next.Outbox = slices.DeleteFunc(slices.Clone(t.Outbox), erased)
		next.Parked = slices.DeleteFunc(slices.Clone(t.Parked), erased)
		next.Skipped += uint64(len(t.Outbox) - len(next.Outbox) + len(t.Parked) - len(next.Parked))
		all[i] = &next
	}
}

func (d *TriggerDefinition) fits(s *schema.Schema) bool {
	return d.segmentIsLive(s) && d.missingOfEvents(s) == "" && d.missingField(s) == "" && d.hasZone(s) && d.hasCapAttribute(s)
}

func (d *TriggerDefinition) segmentIsLive(s *schema.Schema) bool {
	if d.OnEvent != nil {
		return d.hasEventFeed(s)
	}
	i := segmentAt(s, d.Segment)
	return i >= 0 && s.Segments[i].Live()
}

// missingField returns the kind and the name of something that the fields need and a schema lacks, or "".
func (d *TriggerDefinition) missingField(s *schema.Schema) string {
	for _, name := range d.Fields {
		if _, ok := s.Attr(name); !ok {
			return "attribute " + name
		}
	}
	return d.Select.missing(s)
}

// SegmentName returns the name of the trigger's segment, empty if the schema does not have it.
func (d *TriggerDefinition) SegmentName(s *schema.Schema) string {
	if i := segmentAt(s, d.Segment); i >= 0 {
		return s.Segments[i].Name
	}
	return ""
}

// keepTriggers refuses a schema that lacks what a trigger of its base uses, or begins to build a static segment in the
// place of a trigger's.
func (c *Catalog) keepTriggers(now, next *schema.Schema) error {
	if err := c.keepCampaigns(now, next); err != nil {
		return err
	}
	if err := c.keepChannels(next); err != nil {
		return err
	}
	for _, t := range c.st.Triggers[now.Base] {
		if err := t.keepEvents(next); err != nil {
			return err
		}
		if err := t.keepMailRecord(now, next); err != nil && c.st.Cluster >= VersionOfSafeDefaults {
			return err
		}
		name := t.SegmentName(now)
		replaces := func(g schema.Segment) bool { return g.Building && g.Name == name && segmentAt(now, g.ID) < 0 }
		if !t.segmentIsLive(next) || slices.ContainsFunc(next.Segments, replaces) {
			return diag.New(diag.Conflict, diag.Span{}, "the live segment %s is used by the trigger %q", name, t.Name).
				WithHint("drop the trigger first; CREATE OR REPLACE LIVE SEGMENT changes the condition and keeps it")
		}
		if what := t.missingField(next); what != "" {
			return diag.New(diag.Conflict, diag.Span{}, "the %s is used by the trigger %q", what, t.Name).
				WithHint("take it out of the fields with CREATE OR REPLACE TRIGGER, or drop the trigger first")
		}
		if !t.hasZone(next) {
			return diag.New(diag.Conflict, diag.Span{}, "the attribute %s has the zones for the sending hours of the trigger %q", t.Guards.Zone, t.Name).
				WithHint("take the option zone out with ALTER TRIGGER … UNSET (zone), or drop the trigger first")
		}
		if !t.hasCapAttribute(next) {
			return diag.New(diag.Conflict, diag.Span{}, "the attribute %s has the caps of the trigger %q", t.Guards.Cap.Attribute, t.Name).
				WithHint("give it another cap with ALTER TRIGGER, or drop the trigger first")
		}
	}
	return refuseLoop(c.st.Triggers[now.Base], next)
}
