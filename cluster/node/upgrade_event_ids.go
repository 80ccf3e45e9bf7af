package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// Before catalog.VersionOfSafeDefaults, a type without an ID kept every row. Its event_id may therefore name an order, and not an event.
// The first write with ids examines such a type once, and the schema remembers the result.

// markNewEventTypes spares the types that an edit creates that examination. An older cluster cannot remember a rule, so there
// a type that loses its ID is left to the examination.
func (n *Node) markNewEventTypes(now, next *schema.Schema) {
	remembers := n.cat.ClusterVersion() >= catalog.VersionOfSafeDefaults
	for i := range next.Events {
		switch ev := &next.Events[i]; {
		case !remembers && ev.Repeats != schema.RepeatsUnexamined:
			if was, existed := now.EventByID(ev.ID); existed && was.HasID {
				ev.Repeats = schema.RepeatsUnexamined
			}
		case remembers && ev.ID >= now.NextEvent && !ev.Object && ev.Repeats == schema.RepeatsUnexamined:
			ev.Repeats = schema.RepeatsChecked
		}
	}
}

// examineRepeats decides and stores the rule of a type that has none.
func (n *Node) examineRepeats(ctx context.Context, sch *schema.Schema, event schema.EventID) (rule schema.RepeatRule, _ error) {
	ctx = internalRead(ctx, consistency.Demand{})
	// Edits of a base take turns, so concurrent writes wait for one examination.
	_, err := n.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		ev, exists := now.EventByID(event)
		if !exists || now.Base != sch.Base {
			return now, nil
		}
		rule = ev.Repeats
		if rule != schema.RepeatsUnexamined {
			return now, nil
		}
		var err error
		rule, err = n.findRepeatRule(ctx, now, ev)
		if err != nil {
			return nil, err
		}
		next := now.Clone()
		ev, _ = next.EventByID(event)
		ev.Repeats = rule
		return next, nil
	})
	return rule, err
}

// findRepeatRule is examineRepeats that stores nothing.
func (n *Node) findRepeatRule(ctx context.Context, sch *schema.Schema, ev *schema.EventType) (schema.RepeatRule, error) {
	differ, err := n.holdsDifferingEvents(internalRead(ctx, consistency.Demand{}), sch, ev)
	// A type that is too large to examine must stay writable, and keeping every row loses nothing.
	if refusal, isKnown := errors.AsType[*diag.Error](err); differ || isKnown && refusal.Code == diag.Limit {
		return schema.RepeatsKept, nil
	}
	return schema.RepeatsChecked, err
}

// propsPerExamination keeps one condition far below the limits of a statement.
const propsPerExamination = 16

// holdsDifferingEvents says whether a contact has events with one id and different times or values. Nothing tells whether a stored
// time is that of a retry's arrival, and keeping every row loses nothing.
func (n *Node) holdsDifferingEvents(ctx context.Context, sch *schema.Schema, ev *schema.EventType) (bool, error) {
	hasGroup := func(condition string) (bool, error) {
		stmt, err := parse.Statement(fmt.Sprintf("COUNT DID %s[event_id IS NOT NULL] PER event_id [%s]", lex.Quote(ev.Name, '"'), condition))
		if err != nil {
			return false, err
		}
		q, err := bind.Query(stmt, sch, bind.Options{Clock: n.Clock(sch), Tables: n.Tables(sch)})
		if err != nil {
			return false, err
		}
		contacts, err := n.Count(ctx, q, sch)
		return contacts > 0, err
	}
	hasRepeats, err := hasGroup("count(*) > 1")
	if err != nil || !hasRepeats {
		return false, err
	}
	timesDiffer, err := hasGroup("max(time) > min(time)")
	if err != nil || timesDiffer {
		return timesDiffer, err
	}
	for props := range slices.Chunk(ev.Props, propsPerExamination) {
		var tests []string
		for _, p := range props {
			if p.Type.Kind == schema.KindSet { // sets cannot be counted, and keeping every row loses nothing
				return true, nil
			}
			tests = append(tests, fmt.Sprintf("count(DISTINCT %[1]s) > 1 OR (count(%[1]s) > 0 AND count(%[1]s) < count(*))", lex.Quote(p.Name, '"')))
		}
		differ, err := hasGroup(strings.Join(tests, " OR "))
		if err != nil || differ {
			return differ, err
		}
	}
	return false, nil
}
