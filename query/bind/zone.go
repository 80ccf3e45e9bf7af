package bind

import (
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// A statement may have its own time zone (Options.Zone), but a segment always uses the base's. The binder resolves windows
// and constants, so these can mix zones. Shards evaluate functions such as hour(time) in a single zone, Query.Zone. So a
// statement is rejected if both a segment and the rest of it need that.

// segmentZones tracks the inlined segments that need the base's zone at run time.
type segmentZones struct {
	// deferred says that resolveZone will see the whole plan. Otherwise the first such segment is refused.
	deferred bool
	nodes    map[plan.Expr]bool // of these segments, those that use the zone
	conflict error              // if the rest uses the zone too; nil while there is no such segment
}

// noteZoneOf records the zone-dependent nodes of an inlined segment, in a statement with its own zone. withRelatives is set
// if the segment may use relatives.
func (b *binder) noteZoneOf(of definition, at diag.Span, cond plan.Expr, withRelatives bool) error {
	// A plan may share its nodes, so that a walk takes far longer than binding did.
	if err := checkPlanSize(plan.Size(cond, maxNodes), at); err != nil {
		return err
	}
	z := &b.segmentZones
	usesZone := false
	plan.VisitExpr(cond, func(x plan.Expr) {
		if !plan.UsesZone(x) {
			return
		}
		if z.nodes == nil {
			z.nodes = map[plan.Expr]bool{}
		}
		z.nodes[x] = true
		usesZone = true
	})
	// The statement may share a relative with the segment, so the nodes of relatives count for both.
	if withRelatives {
		plan.Visit(&plan.Query{Relatives: b.rels.list}, func(x plan.Expr) { usesZone = usesZone || plan.UsesZone(x) })
	}
	if !usesZone {
		return nil
	}
	z.conflict = diag.New(diag.Invalid, at, "the segment %s computes days or hours in the base's time zone %s, and the statement is asked in %s",
		of.name(), b.baseZone.Name(), b.zone.Name()).WithHint("SET TIME ZONE '%s', and write AT TIME ZONE where another is meant", b.baseZone.Name())
	if z.deferred {
		return nil
	}
	return z.conflict
}

// resolveZone gives a plan the base's zone if a segment in it needs that.
func (b *binder) resolveZone(q *plan.Query) error {
	z := &b.segmentZones
	if z.conflict == nil {
		return nil
	}
	restUsesZone := false
	plan.Visit(q, func(x plan.Expr) { restUsesZone = restUsesZone || !z.nodes[x] && plan.UsesZone(x) })
	if restUsesZone {
		return z.conflict
	}
	q.Zone = b.baseZone.Name()
	return nil
}
