package channelplan

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// MayMissOptOuts says whether a write can make a consent false without that reaching the other contacts at the address. isRecorded says
// that the opt-outs among some events become refusals anyway.
func MayMissOptOuts(ch *schema.Segment, sch *schema.Schema, opt bind.Options, isRecorded func(schema.EventType) bool) (bool, error) {
	terms, _, err := bindTerms(ch, sch, opt)
	return slices.ContainsFunc(terms, func(term plan.Expr) bool {
		if onlyAwaitsEvents(term, sch) || onlyChecksRefusals(term) || lastEventsIn(term, sch) != nil {
			return false
		}
		return readsUnrecorded(term, sch, isRecorded)
	}), err
}

// readsUnrecorded says whether a term reads more than attributes, the clock and recorded events.
func readsUnrecorded(term plan.Expr, sch *schema.Schema, isRecorded func(schema.EventType) bool) (reads bool) {
	plan.Walk(term, func(part plan.Expr) {
		switch part := part.(type) {
		case *plan.Call, *plan.Prop:
		case *plan.Did:
			reads = reads || part.Without != nil || slices.ContainsFunc(sch.Events, func(ev schema.EventType) bool {
				return slices.Contains(part.Sel.Events, ev.ID) && !isRecorded(ev)
			})
		default:
			reads = reads || !isOfAttributes(part)
		}
	})
	return reads
}
