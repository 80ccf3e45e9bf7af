package dump

import (
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// TriggerText returns the CREATE OR REPLACE TRIGGER of a stored trigger. secret writes the values that must not be shown.
type TriggerText func(t *catalog.Trigger, sch *schema.Schema, secret func(name, value string) string) string

func (s *script) triggers() {
	for _, t := range s.Triggers {
		if t.Campaign != nil {
			continue
		}
		s.noteRefusal("trigger "+name(t.Name), s.triggerRefusal(t))
		text := s.TriggerText(t, s.Schema, s.secretsOf("trigger", t.Name))
		s.noteNewSecret(&t.Written().TriggerDefinition)
		// Like all else in the script, it must not replace what a base has.
		s.statement(strings.Replace(text, "CREATE OR REPLACE ", "CREATE ", 1))
		if t.Paused {
			s.statement("PAUSE TRIGGER ", name(t.Name))
		}
	}
}

// ChannelText is TriggerText for a channel.
type ChannelText func(definition *schema.Segment, ch *catalog.Channel, secret func(name, value string) string) string

func (s *script) channel(definition *schema.Segment) {
	ch := s.Channels[definition.Name]
	text := s.ChannelText(definition, ch, s.secretsOf("channel", definition.Name))
	s.noteNewSecret(&ch.TriggerDefinition)
	s.statement(text)
}

// choices writes the refusals of channels, and what has lifted any.
func (s *script) choices() {
	warned := false
	for table, rows := range s.Choices {
		if !warned {
			s.Warn("the script has the base's refusals, as hashes; delete its UNSUBSCRIBE lines if it is a template for another sender")
			warned = true
		}
		s.statement("UNSUBSCRIBE ADDRESS '", strings.Join(rows, "', '"), "' FROM ", name(table))
	}
}

// secretsOf returns what writes the secrets of a receiver as parameters. A URL is one even if it has no secret. So a copy of the base posts
// nothing until somebody says where to.
func (s *script) secretsOf(kind, owner string) func(option, value string) string {
	return func(option, _ string) string {
		if header, isHeader := strings.CutPrefix(option, "header_"); isHeader {
			return s.parameter(owner, header, "the value of a header.")
		}
		return s.parameter(owner, option, "the "+kind+"'s "+option+".")
	}
}

func (s *script) noteNewSecret(d *catalog.TriggerDefinition) {
	if d.URL != "" && !d.Produces() {
		s.comment("The answer has a new signing secret. To keep the old one, add secret = '…'.")
	}
}

// guardValues returns the named values that are the zone or the cap of a channel, and none for another definition.
func (s *script) guardValues(definition *schema.Segment) (ids []schema.SegmentID) {
	if !definition.IsChannel() {
		return nil
	}
	rules := s.Channels[definition.Name].Rules()
	for _, attribute := range []string{rules.Zone, rules.Cap.Attribute} {
		if v, computed := s.Schema.Value(attribute); computed {
			ids = append(ids, v.ID)
		}
	}
	return ids
}
