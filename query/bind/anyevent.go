package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// olderAnyEvent is implemented by Tables, for the reason that OlderRules is.
type olderAnyEvent interface {
	// AnyEventHasMails says that ANY EVENT leaves out no type. The binder asks only where it would leave one out.
	AnyEventHasMails() bool
}

// countedTypes returns those of a selector's types whose events count. The others still lend it the names of their properties, so that no
// stored condition becomes invalid when a base sends its first campaign.
func countedTypes(b *binder, s *ast.Selector, events []*schema.EventType) []*schema.EventType {
	isLeftOut := func(ev *schema.EventType) bool { return names.IsOfCampaigns(ev, b.sch) }
	if !s.Any || !slices.ContainsFunc(events, isLeftOut) {
		return events
	}
	if rules, ok := b.tables.(olderAnyEvent); ok && rules.AnyEventHasMails() {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), isLeftOut)
}
