package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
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
	return Base(verb, auth.Ingest|when(s.Where != nil, auth.Read))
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
