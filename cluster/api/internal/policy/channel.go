package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// OfShowChannels returns the rule of SHOW CHANNELS.
func OfShowChannels(s *ast.ShowChannels) Rule {
	if s.Contact != nil {
		return Base("SHOW CONTACT", auth.Read)
	}
	return Base("SHOW CHANNELS", AnyRole)
}

// OfSubscription returns the rule of UNSUBSCRIBE and SUBSCRIBE.
func OfSubscription(s *ast.Subscription) Rule {
	verb, _ := s.Words()
	effects := effectsOf(s.Options)
	return OfDefinition(OfRows(Base(verb, auth.Ingest|when(s.Where != nil, auth.Read)), effects), effects)
}

// PermitChoices refuses a caller who may not read the choices in some tables of refusals. Even without addresses, those of a hidden
// channel would let the caller test a guess of one, by unsubscribing it.
func (p Policy) PermitChoices(channels []string) error {
	if !p.Roles.Has(auth.Read) {
		return needsRead("a SELECT from " + names.ChoicesTable)
	}
	if p.Mask == nil || !slices.ContainsFunc(channels, p.Mask.hidesChoices) {
		return nil
	}
	return diag.New(diag.Forbidden, diag.Span{}, "the choices of a channel that may depend on a PERSONAL attribute need the role personal").
		WithHint("name another channel with WHERE channel = 'name', or ask an administrator for the role")
}

// PermitCopyOfRefusals refuses to copy the refusals of a hidden channel to one on which the caller would see them.
func (p Policy) PermitCopyOfRefusals(from, to string) error {
	if p.Mask == nil || !p.Mask.hidesChoices(from) || p.Mask.hidesChoices(to) {
		return nil
	}
	return diag.New(diag.Forbidden, diag.Span{}, "the refusals of the channel %s may depend on a PERSONAL attribute, so copying them needs the role personal", phrase.Name(from)).
		WithHint("ask an administrator for the role")
}

func (m *Mask) hidesChoices(channel string) bool {
	if channel == tables.CommonRefusals { // it is listed with the addresses of all channels
		return slices.ContainsFunc(m.sch.Channels, func(ch schema.Segment) bool { return m.Segment(ch.ID) })
	}
	ch, isDeclared := m.sch.Channel(channel)
	return !isDeclared || m.Segment(ch.ID) // nothing records what a dropped one has read
}

// channel refuses a declared channel whose address or consent is hidden.
func (c *checker) channel(n ast.Ident) {
	if c.Mask == nil {
		return
	}
	if ch, ok := c.sch.Channel(n.Name); ok {
		c.note(c.CheckSegment(ch.ID, n.At))
	}
}

// changedChannel refuses to change a hidden channel, or one that a hidden segment uses.
func (c *checker) changedChannel(n ast.Ident) {
	if old, ok := c.sch.Channel(n.Name); ok {
		c.users(n, func(g *schema.Segment) bool { return g == old || slices.Contains(g.Uses, old.ID) })
	}
}
