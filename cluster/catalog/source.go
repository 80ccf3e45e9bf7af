package catalog

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The operations on sources.
const (
	OpPutSource     Op = "put_source"
	OpDropSource    Op = "drop_source"
	OpPauseSource   Op = "pause_source"
	OpResumeSource  Op = "resume_source"
	OpRotateKey     Op = "rotate_key"
	OpClaimNames    Op = "claim_names"
	OpAdvanceSource Op = "advance_source"
)

var sourceOps = []Op{OpPutSource, OpDropSource, OpPauseSource, OpResumeSource, OpRotateKey, OpClaimNames, OpAdvanceSource, OpNoteNested}

// Limits of sources.
const (
	MaxSources = 100 // of one base
	maxOldKeys = 4   // of one source
)

// SourceKind says how rows reach a source.
type SourceKind string

// The kinds of sources.
const (
	Tracking SourceKind = "tracking"
	Webhook  SourceKind = "webhook"
	Kafka    SourceKind = "kafka"
)

// Where RESUME SOURCE has a source of the kind Kafka begin anew.
const (
	FromStart = "start"
	FromNow   = "now"
)

// SourceDefinition is what CREATE SOURCE says.
type SourceDefinition struct {
	Kind    SourceKind `json:"kind"`
	URL     string     `json:"url,omitempty"`     // of a topic
	Target  string     `json:"target,omitempty"`  // behind INTO
	Mapping string     `json:"mapping,omitempty"` // the canonical list of COPY, with its brackets
	Mapped  []string   `json:"mapped,omitempty"`  // the attributes or properties that it gives values
	Where   string     `json:"where,omitempty"`   // the canonical condition that records must meet
	// FindsBy is the attribute of contact BY attribute = … in the list; empty without BY.
	FindsBy string `json:"finds_by,omitempty"`
	// Others are the event types and types of objects that a preset writes into beside Target.
	Others []string `json:"others,omitempty"`
	// Attributes are those in the list of a preset with customers.
	Attributes []string `json:"attributes,omitempty"`
	// Options and Lists are the options that were given, by their names. Secrets are those whose values are never shown.
	Options map[string]string   `json:"options,omitempty"`
	Lists   map[string][]string `json:"lists,omitempty"`
	Secrets map[string]string   `json:"secrets,omitempty"`
	// Rewrites counts the renames that it has followed, and MappedAs is what source.HowMapped returned before the first.
	Rewrites uint64 `json:"rewrites,omitempty"`
	MappedAs string `json:"mapped_as,omitempty"`
}

// OptionAddress is the option of a tracking source that names the attribute with the address.
const OptionAddress = "address"

// RecordPrefix begins the names by which a mapping reads the key, the time and the headers of a record.
const RecordPrefix = "_record."

// OptionKeyFormat says how the keys of a topic are written.
const OptionKeyFormat = "key_format"

// Source is a way by which rows come into a base without a login. One that was handed out is never changed, only replaced.
type Source struct {
	ID   uint64        `json:"id"` // the index of the command that created it
	Base schema.BaseID `json:"base"`
	Name string        `json:"name"`
	SourceDefinition
	Revision uint64 `json:"revision"` // rises with every change but progress and claims
	Paused   bool   `json:"paused,omitempty"`
	Reason   string `json:"reason,omitempty"` // why it is paused, if no statement said so

	// Key is the hash of the key of a source that is posted to. OldKeys work beside it, each until its instant in ms.
	Key     string           `json:"key,omitempty"`
	OldKeys map[string]int64 `json:"old_keys,omitempty"`
	// Claimed are the names that the source was allowed to add to the base's schema, and that were not dropped since.
	Claimed []SchemaName `json:"claimed,omitempty"`
	// Nested are the attributes that the source has taken from objects of traits.
	Nested []NestedTrait `json:"nested,omitempty"`

	// Moves counts the changes of Position and From, which say how far a topic is read. Position belongs to its reader.
	Moves    uint64          `json:"moves,omitempty"`
	Position json.RawMessage `json:"position,omitempty"`
	From     string          `json:"from,omitempty"` // FromStart or FromNow, until the reader has turned that into a Position
}

// SourceRef identifies a source in its cluster. A restored base keeps the ids of its sources, which its data refers to.
type SourceRef struct {
	Base schema.BaseID
	ID   uint64
}

// Ref returns that of the source.
func (s *Source) Ref() SourceRef { return SourceRef{s.Base, s.ID} }

// SourceChange is one change of a source of the command's base.
type SourceChange struct {
	Name       string            `json:"name"`
	ID         uint64            `json:"id,omitempty"`         // unless 0, the source must be this one, and no later one of its name
	Definition *SourceDefinition `json:"definition,omitempty"` // OpPutSource
	Replace    bool              `json:"replace,omitempty"`    // OpPutSource
	Paused     bool              `json:"paused,omitempty"`     // OpPutSource: it also pauses the source
	Key        string            `json:"key,omitempty"`        // OpPutSource of a new source, OpRotateKey
	At         int64             `json:"at,omitempty"`         // OpRotateKey: now, ms
	Until      int64             `json:"until,omitempty"`      // OpRotateKey: when the earlier keys end at the latest
	Reason     string            `json:"reason,omitempty"`     // OpPauseSource; OpAdvanceSource pauses too if it has one
	From       string            `json:"from,omitempty"`       // OpResumeSource
	Names      []SchemaName      `json:"names,omitempty"`      // OpClaimNames: those that Budget has room for are granted, in this order
	Budget     *Budget           `json:"budget,omitempty"`     // OpClaimNames
	Nested     []NestedTrait     `json:"nested,omitempty"`     // OpNoteNested
	Moves      uint64            `json:"moves,omitempty"`      // OpAdvanceSource: those that the source must have; it then has one more
	Position   json.RawMessage   `json:"position,omitempty"`   // OpAdvanceSource
}

// Sources returns the sources of a base, the oldest first.
func (c *Catalog) Sources(base schema.BaseID) []*Source {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Clone(c.st.Sources[base])
}

// AllSources returns the sources of all bases, in no order.
func (c *Catalog) AllSources() (all []*Source) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, of := range c.st.Sources {
		all = append(all, of...)
	}
	return all
}

// SourcesRevised returns a channel that is closed when a source is next created, dropped or gets a new Revision.
func (c *Catalog) SourcesRevised() <-chan struct{} {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.sourcesRevised
}

func (c *Catalog) signalSourcesRevised() {
	close(c.sourcesRevised)
	c.sourcesRevised = make(chan struct{})
}

// Source returns the source of that name, or nil.
func (c *Catalog) Source(base schema.BaseID, name string) *Source {
	return c.findSource(base, func(s *Source) bool { return s.Name == name })
}

// SourceByID returns the newest state of a source, or nil if it was dropped.
func (c *Catalog) SourceByID(base schema.BaseID, id uint64) *Source {
	return c.findSource(base, func(s *Source) bool { return s.ID == id })
}

func (c *Catalog) findSource(base schema.BaseID, is func(*Source) bool) *Source {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if i := slices.IndexFunc(c.st.Sources[base], is); i >= 0 {
		return c.st.Sources[base][i]
	}
	return nil
}

// SourceWithKey returns the source that the key with a hash opens at an instant in ms, or nil.
func (c *Catalog) SourceWithKey(hash string, now int64) *Source {
	c.mu.RLock()
	base, known := c.baseOfKey[hash]
	c.mu.RUnlock()
	if !known {
		return nil
	}
	return c.findSource(base, func(s *Source) bool { return s.Key == hash || s.OldKeys[hash] > now })
}

// indexKeys follows every change of the keys that there are.
func (c *Catalog) indexKeys() {
	c.baseOfKey = map[string]schema.BaseID{}
	for base, all := range c.st.Sources {
		if c.st.Restoring[base] != nil {
			continue
		}
		for _, s := range all {
			if s.Key != "" {
				c.baseOfKey[s.Key] = base
			}
			for hash := range s.OldKeys {
				c.baseOfKey[hash] = base
			}
		}
	}
}

func (c *Catalog) changeSource(index uint64, in *Command) error {
	sch, ch := c.baseByID(in.Base), in.Source
	if sch == nil {
		return c.noBase(in.Name)
	}
	if ch == nil || in.Op == OpPutSource && ch.Definition == nil || in.Op == OpClaimNames && ch.Budget == nil {
		return diag.New(diag.Internal, diag.Span{}, "the operation %q needs a source", in.Op)
	}
	if in.Op == OpPutSource || in.Op == OpDropSource || in.Op == OpRotateKey {
		defer c.indexKeys()
	}
	all := c.st.Sources[sch.Base]
	i := slices.IndexFunc(all, func(s *Source) bool { return s.Name == ch.Name && (ch.ID == 0 || ch.ID == s.ID) })
	switch {
	case in.Op == OpPutSource && i < 0 && ch.ID == 0:
		return c.addSource(index, sch, ch)
	case i < 0:
		return diag.New(diag.Name, diag.Span{}, "there is no source %q", ch.Name).WithHint("SHOW SOURCES lists those there are")
	case in.Op == OpDropSource:
		c.st.Sources[sch.Base] = slices.Delete(all, i, i+1)
		c.signalSourcesRevised()
		return nil
	}
	next := *all[i]
	if in.Op == OpPauseSource && c.st.Cluster >= versionOfHolds {
		// A user's pause outlasts a freeze, whichever comes first.
		if next.IsStopped() && ch.Reason == PausedByFreeze {
			return nil
		}
		if next.Reason == PausedByFreeze {
			next.Reason = ""
		}
	}
	if err := next.revise(in.Op, ch); err != nil {
		return err
	}
	if next.Revision != all[i].Revision {
		c.signalSourcesRevised()
	}
	all[i] = &next
	return nil
}

func (c *Catalog) addSource(index uint64, sch *schema.Schema, ch *SourceChange) error {
	if len(c.st.Sources[sch.Base]) >= MaxSources {
		return diag.New(diag.Limit, diag.Span{}, "a base has at most %d sources", MaxSources).WithHint("drop one; many senders can share a source")
	}
	if c.st.Sources == nil {
		c.st.Sources = map[schema.BaseID][]*Source{}
	}
	c.addParked(sch)
	s := &Source{ID: index, Base: sch.Base, Name: ch.Name, SourceDefinition: *ch.Definition, Key: ch.Key, Paused: ch.Paused}
	// A restored source may have an index of another cluster's log.
	for slices.ContainsFunc(c.st.Sources[sch.Base], func(other *Source) bool { return other.ID == s.ID }) {
		s.ID += 1 << siblingShift
	}
	c.st.Sources[sch.Base] = append(c.st.Sources[sch.Base], s)
	c.signalSourcesRevised()
	return nil
}

func (s *Source) revise(op Op, ch *SourceChange) error {
	if op != OpClaimNames && op != OpAdvanceSource && op != OpNoteNested {
		s.Revision++
	}
	switch op {
	case OpPutSource:
		if err := s.Replaceable(ch); err != nil {
			return err
		}
		s.SourceDefinition = *ch.Definition
		s.Paused = s.Paused || ch.Paused
	case OpPauseSource:
		s.Paused, s.Reason = true, cmp.Or(ch.Reason, s.Reason)
	case OpResumeSource:
		if s.Paused, s.Reason = false, ""; ch.From != "" {
			s.Moves, s.From = s.Moves+1, ch.From
		}
	case OpRotateKey:
		return s.rotateKey(ch)
	case OpClaimNames:
		s.Claimed = slices.Concat(s.Claimed, ch.Budget.Grant(s.Claimed, ch.Names))
	case OpNoteNested:
		s.noteNested(ch.Nested)
	case OpAdvanceSource:
		// A freeze goes ahead once no block is open, so a consumer that has not yet seen its pause must not open another.
		overtaken := s.Reason == PausedByFreeze && !s.HasOpenBlock()
		if s.Moves != ch.Moves || overtaken {
			return ErrStale
		}
		if s.Moves, s.Position, s.From = s.Moves+1, ch.Position, ""; ch.Reason != "" {
			s.Paused, s.Reason, s.Revision = true, ch.Reason, s.Revision+1
		}
	}
	return nil
}

// Replaceable says why the definition of a change cannot take the place of the source's.
func (s *Source) Replaceable(ch *SourceChange) error {
	if !ch.Replace {
		return diag.New(diag.Exists, diag.Span{}, "there is a source %q already", s.Name).WithHint("CREATE OR REPLACE SOURCE changes it, and keeps its key or its position")
	}
	if ch.Definition.Kind != s.Kind {
		return diag.New(diag.Invalid, diag.Span{}, "the source %q is of the kind %s", s.Name, s.Kind).WithHint("drop it first: its key or its position belongs to that kind")
	}
	return nil
}

// rotateKey keeps every key whose overlap has not ended: senders may still have the first one if the answer to a rotation was lost.
func (s *Source) rotateKey(ch *SourceChange) error {
	old := map[string]int64{s.Key: ch.Until}
	for hash, until := range s.OldKeys {
		old[hash] = min(until, ch.Until)
	}
	maps.DeleteFunc(old, func(hash string, until int64) bool { return hash == "" || hash == ch.Key || until <= ch.At })
	if len(old) > maxOldKeys {
		return diag.New(diag.Limit, diag.Span{}, "%d old keys of the source %q still work, and no more may", maxOldKeys, s.Name).
			WithHint("wait until an overlap has ended, or end them all with OVERLAP 0s")
	}
	s.Key, s.OldKeys = ch.Key, old
	return nil
}

// keepSources refuses a schema that lacks what a source is defined to write, and gives sources back the names that it has lost.
func (c *Catalog) keepSources(now, next *schema.Schema) error {
	all := c.st.Sources[now.Base]
	lost := func(n SchemaName) bool { return n.In(now) && !n.In(next) }
	for _, s := range all {
		for _, target := range append([]string{s.Target}, s.Others...) {
			if target != "" && lost(SchemaName{Event: target}) {
				return diag.New(diag.Conflict, diag.Span{}, "the source %q writes into %s", s.Name, target).
					WithHint("give it another target with CREATE OR REPLACE SOURCE, or drop the source first")
			}
		}
		if err := s.keepLookupAttribute(now, next); err != nil {
			return err
		}
		for _, name := range s.mappedNames() { // the next record would make the name again, with another type and not PERSONAL
			if lost(name) {
				return diag.New(diag.Conflict, diag.Span{}, "the source %q writes %s", s.Name, name.Field).
					WithHint("pause the source, and change its list with CREATE OR REPLACE SOURCE first")
			}
		}
	}
	for i, s := range all {
		if slices.ContainsFunc(s.Claimed, lost) {
			freed := *s
			freed.Claimed = slices.DeleteFunc(slices.Clone(s.Claimed), lost)
			all[i] = &freed
		}
	}
	return nil
}

func (s *Source) mappedNames() (names []SchemaName) {
	for _, field := range s.Mapped {
		names = append(names, NameIn(s.Target, field))
	}
	for _, attribute := range s.Attributes {
		names = append(names, SchemaName{Field: attribute})
	}
	return names
}

// keepLookupAttribute refuses a schema in which the source could no longer find contacts by the attribute of BY, or of the option address.
func (s *Source) keepLookupAttribute(now, next *schema.Schema) error {
	name, needed := s.FindsBy, "TEXT, INT or SET"
	kinds := []schema.Kind{schema.KindText, schema.KindInt, schema.KindSet}
	if address := s.Options[OptionAddress]; address != "" {
		name, needed = address, "TEXT"
		kinds = []schema.Kind{schema.KindText}
	}
	const hint = "change the source with CREATE OR REPLACE SOURCE, or drop it first"
	before, existed := now.Attr(name)
	after, exists := next.Attr(name)
	switch {
	case existed && !exists:
		return diag.New(diag.Conflict, diag.Span{}, "the source %q finds contacts by %s", s.Name, name).WithHint(hint)
	case exists && after.Type != before.Type && !slices.Contains(kinds, after.Type.Kind):
		// Not a conflict: a source whose value asks for the type would try again and again.
		return diag.New(diag.Type, diag.Span{}, "the source %q needs %s as %s, to find contacts by it", s.Name, name, needed).WithHint(hint)
	}
	return nil
}

// CreatesByAddress says whether a source makes a contact of a value of FindsBy that nobody has.
func (s *Source) CreatesByAddress() bool { return s.Options["unmatched"] == "create" }

// HasOpenBlock says whether the shards may have a part of some records that the source will read from its topic again.
func (s *Source) HasOpenBlock() bool {
	var position struct {
		Open json.RawMessage `json:"open"`
	}
	return json.Unmarshal(s.Position, &position) == nil && position.Open != nil
}
