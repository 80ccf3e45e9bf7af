package catalog

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A declared channel has two parts. Its address and consent are a definition of the schema (schema.Segment.IsChannel). Its receiver, hours
// and cap are a Channel, which the same command stores. That command also writes them into each trigger that names the channel, so
// senders and ledgers read one definition, and no trigger is ever behind its channel.

// Channel is what a declared channel gives to its triggers. Of a definition it has only the receiver, if any, and in Guards the hours, the
// zone, the cap and the rate. One that was handed out is never changed, only replaced.
type Channel struct {
	TriggerDefinition
	Refusals schema.TableID `json:"refusals"`
}

// Channel returns a declared channel, or nil. The name is in lower case.
func (c *Catalog) Channel(base schema.BaseID, name string) *Channel {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Channels[base][name]
}

// Standing returns what a declared channel has recorded about a contact and its address.
func (c *Catalog) Standing(base schema.BaseID, channel, contact, address string) tables.Standing {
	c.mu.RLock()
	defer c.mu.RUnlock()
	ch := c.st.Channels[base][channel]
	sch := c.baseByID(base)
	if ch == nil || sch == nil {
		return tables.Standing{}
	}
	definition, _ := sch.Channel(channel)
	return c.rows[base][ch.Refusals].Standing(scalar.RecipientOf(contact, address)).InScopeOf(definition)
}

// Channels are the declared channels of a base, by their names.
type Channels map[string]*Channel

// Channels returns a copy of those of a base.
func (c *Catalog) Channels(base schema.BaseID) Channels {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return maps.Clone(c.st.Channels[base])
}

// With returns the channels with one more, or with another state of one.
func (all Channels) With(name string, ch *Channel) Channels {
	next := Channels{}
	maps.Copy(next, all)
	next[name] = ch
	return next
}

// Govern returns the definition of a trigger as it is in effect on its channel and on those of its steps, which must be declared.
func (all Channels) Govern(written *TriggerDefinition) *TriggerDefinition {
	d := *written
	if ch := all[d.Rules().Channel]; ch != nil {
		d.Guards = written.Guards.OnChannel(ch.Rules())
		if d.URL == "" {
			d.setReceiver(&ch.TriggerDefinition)
		}
	}
	if d.HasStepChannels() {
		d.Guards = d.Guards.WithStepChannels(written.Guards, func(name string) guardrules.Rules {
			return cmp.Or(all[name], &Channel{}).Rules()
		})
		d.Guards.CountedApart = all.countedApart(d.Guards)
	}
	return &d
}

// countedApart returns guardrules.Rules.CountedApart.
func (all Channels) countedApart(flow *guardrules.Rules) (names []string) {
	if flow.Record == "" || !flow.MixesChannels() {
		return nil
	}
	for _, atStep := range flow.AtAllSteps() {
		if ch := all[atStep.Channel]; ch != nil && ch.Rules().CapOf != flow.Record {
			names = append(names, atStep.Channel)
		}
	}
	return names
}

func (d *TriggerDefinition) setReceiver(from *TriggerDefinition) {
	d.URL = from.URL
	d.Secret = from.Secret
	d.Headers = from.Headers
	d.Options = from.Options
	d.Secrets = from.Secrets
}

// OnDeclaredChannel says whether the trigger's own channel is declared, so that its mails are checked against it.
func (t *Trigger) OnDeclaredChannel() bool { return t.OwnGuards != nil && !t.OnlyStepsOnChannels }

// Written returns the trigger without what it has from its channels. t may be nil.
func (t *Trigger) Written() *Trigger {
	if t == nil || t.OwnGuards == nil {
		return t
	}
	written := *t
	written.Guards = t.OwnGuards
	written.OwnGuards = nil
	written.OnlyStepsOnChannels = false
	written.SharesReceiver = false
	if t.SharesReceiver {
		written.setReceiver(&TriggerDefinition{})
	}
	return &written
}

// followChannel gives a trigger that is about to be stored what its declared channels have.
func (c *Catalog) followChannel(t *Trigger) error { return t.follow(c.st.Channels[t.Base]) }

func (t *Trigger) follow(all Channels) error {
	*t = *t.Written()
	if err := t.checkStepChannels(all); err != nil {
		return err
	}
	if isDeclared := all[t.Rules().Channel] != nil; isDeclared || t.HasStepChannels() {
		t.OwnGuards = t.Guards
		t.OnlyStepsOnChannels = !isDeclared
		t.SharesReceiver = isDeclared && t.URL == ""
		t.TriggerDefinition = *all.Govern(&t.TriggerDefinition)
	}
	switch channel := t.Rules().Channel; {
	case channel != "" && t.URL == "":
		return diag.New(diag.Invalid, diag.Span{}, "neither %q nor its channel %s would have a receiver", t.Name, channel).WithHint("give the channel one with POST 'url'")
	case t.SharesReceiver && t.Produces() && len(t.Request) > 0:
		return diag.New(diag.Invalid, diag.Span{}, "%q makes requests of its own form, and its channel %s would produce to a topic", t.Name, channel).
			WithHint("give it a URL of its own")
	}
	return nil
}

// putChannelDefinition stores a new channel in a schema, or another state of one that is there.
func putChannelDefinition(s *schema.Schema, ch *schema.Segment) error {
	id := NextSegment(s)
	if old, exists := s.Channel(ch.Name); exists {
		id = old.ID
	}
	if ch.ID != id {
		return diag.New(diag.Internal, diag.Span{}, "the channel %q has id %d, and must have %d", ch.Name, ch.ID, id)
	}
	if err := needs(s, ch); err != nil {
		return err
	}
	s.PutDefinition(ch)
	return nil
}

// changeChannel does what a change of a channel's definition needs outside the schema. It does nothing for other definitions, and nothing
// if it fails.
func (c *Catalog) changeChannel(now *schema.Schema, change *SegmentChange) error {
	if change.Channel != nil && change.Segment != nil {
		return c.putChannel(now, change.Segment.Name, change.Channel)
	}
	dropped, ok := now.Definition(change.ID)
	if !ok || !dropped.IsChannel() {
		return nil
	}
	if users := c.channelUsers(now.Base, dropped.Name); len(users) > 0 {
		return diag.New(diag.Conflict, diag.Span{}, "the channel %s is used by %s", dropped.Name, phrase.List(users)).WithHint("drop those first, or give them another channel")
	}
	delete(c.st.Channels[now.Base], dropped.Name)
	return nil
}

// channelUsers returns the names of what names a channel.
func (c *Catalog) channelUsers(base schema.BaseID, channel string) (users []string) {
	for _, t := range c.st.Triggers[base] {
		if t.Rules().SendsOn(channel) {
			users = append(users, t.Name)
		}
	}
	for _, s := range c.st.Sources[base] {
		if s.Options["channel"] == channel {
			users = append(users, s.Name)
		}
	}
	return users
}

func (c *Catalog) putChannel(s *schema.Schema, name string, ch *Channel) error {
	if err := ch.keepGuards(name, s); err != nil {
		return err
	}
	triggers := slices.Clone(c.st.Triggers[s.Base])
	old := c.st.Channels[s.Base][name]
	all := Channels(c.st.Channels[s.Base]).With(name, ch)
	for i, t := range triggers {
		if !t.Rules().SendsOn(name) {
			continue
		}
		next := *t
		if err := next.follow(all); err != nil {
			return err
		}
		// A revision cuts off the request under way. Another consent needs none, since senders read it for each attempt.
		// The receiver of a step is not copied into the trigger: its sender reads it when it starts.
		movesStep := slices.Contains(t.Rules().StepChannels, name) && !reflect.DeepEqual(old, ch)
		if movesStep || !reflect.DeepEqual(&next, t) {
			next.Revision++
			triggers[i] = &next
		}
	}
	copy(c.st.Triggers[s.Base], triggers)
	if c.st.Channels == nil {
		c.st.Channels = map[schema.BaseID]map[string]*Channel{}
	}
	if c.st.Channels[s.Base] == nil {
		c.st.Channels[s.Base] = map[string]*Channel{}
	}
	c.st.Channels[s.Base][name] = ch
	c.signalRevised(s.Base)
	return nil
}

// keepChannels refuses a schema that lacks what the hours or the cap of a channel read.
func (c *Catalog) keepChannels(next *schema.Schema) error {
	all := c.st.Channels[next.Base]
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := all[name].keepGuards(name, next); err != nil {
			return err
		}
	}
	return nil
}

func (ch *Channel) keepGuards(name string, s *schema.Schema) error {
	for _, attribute := range []string{ch.Rules().Zone, ch.Rules().Cap.Attribute} {
		if !guardsCanRead(s, attribute) {
			return diag.New(diag.Conflict, diag.Span{}, "the attribute %s has the zones or the caps of the channel %s", attribute, name).
				WithHint("change that option with ALTER CHANNEL first")
		}
	}
	counted := ch.Rules().CapOf
	if ev, exists := s.Event(counted); counted != "" && (!exists || ev.Keep > 0 && ch.Outlasts(ev)) {
		return diag.New(diag.Conflict, diag.Span{}, "the cap of the channel %s counts the events %s", name, counted).WithHint("change that option with ALTER CHANNEL first")
	}
	return nil
}

// forgetLostChannels drops the channels that an adopted schema has lost, with the triggers that could no longer be checked.
func (c *Catalog) forgetLostChannels(s *schema.Schema) {
	maps.DeleteFunc(c.st.Channels[s.Base], func(name string, _ *Channel) bool {
		_, kept := s.Channel(name)
		return !kept
	})
	if all := c.st.Triggers[s.Base]; len(all) > 0 {
		isLost := func(name string) bool { return c.st.Channels[s.Base][name] == nil }
		c.st.Triggers[s.Base] = slices.DeleteFunc(all, func(t *Trigger) bool { return slices.ContainsFunc(t.DeclaredChannels(), isLost) })
	}
}
