package catalog

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A trigger that records its mails can fire the triggers on that event type, and those on the live segments that read it. If that leads
// back to it, one event could cause mails without end. Whether conditions or guards would stop them is not examined.

// CheckLoop refuses a trigger that would close a loop. The catalog checks that again when it stores the trigger.
func (c *Catalog) CheckLoop(s *schema.Schema, ch *TriggerChange) error {
	return refuseLoop(withTrigger(c.Triggers(s.Base), ch), s)
}

// refuseLoop names the first loop among some triggers, or returns nil.
func refuseLoop(triggers []*Trigger, s *schema.Schema) error {
	f := loopFinder{sch: s, done: map[string]bool{}, readers: map[string]map[schema.SegmentID]bool{}}
	for _, t := range triggers {
		// Those of a campaign send at most once to each of its contacts.
		if t.Rules().Record != "" && t.Campaign == nil {
			f.recording = append(f.recording, t)
		}
	}
	for _, t := range f.recording {
		if loop := f.search(t); loop != nil {
			return diag.New(diag.Invalid, diag.Span{}, "this makes a loop of triggers, which could send without end: %s", f.describe(loop)).
				WithHint("record another event type; a trigger's WHERE, or cap = 3 PER 7d OF an event, can count mails without a loop")
		}
	}
	return nil
}

// loopFinder is a depth-first search in the graph of the triggers that record.
type loopFinder struct {
	sch       *schema.Schema
	recording []*Trigger
	path      []*Trigger
	done      map[string]bool                      // by name: the triggers from which no loop can be reached
	readers   map[string]map[schema.SegmentID]bool // caches readersOf
}

// search returns the triggers of a loop that can be reached from one, each of which fires the next.
func (f *loopFinder) search(t *Trigger) []*Trigger {
	if i := slices.Index(f.path, t); i >= 0 {
		return f.path[i:]
	}
	if f.done[t.Name] {
		return nil
	}
	f.path = append(f.path, t)
	fired := f.readersOf(t.Guards.Record)
	for _, next := range f.recording {
		if !fired[next.Segment] && !f.readersOf(t.Guards.RecordHoldout)[next.Segment] {
			continue
		}
		if loop := f.search(next); loop != nil {
			return loop
		}
	}
	f.path = f.path[:len(f.path)-1]
	f.done[t.Name] = true
	return nil
}

// readersOf returns the feed of an event type and the segments and named values that can change with a new event of it.
func (f *loopFinder) readersOf(event string) map[schema.SegmentID]bool {
	ev, ok := f.sch.Event(event)
	if !ok || f.readers[event] != nil {
		return f.readers[event]
	}
	found := map[schema.SegmentID]bool{ev.ID.FeedID(): true}
	for seg := range f.sch.Definitions() {
		if !seg.Static() && (slices.Contains(seg.Events, ev.ID) || ReadsAnyEvent(seg)) {
			found[seg.ID] = true
		}
	}
	// A segment that was replaced may use later ones, so one pass is not enough.
	for grown := true; grown; {
		grown = false
		for seg := range f.sch.Definitions() {
			if !found[seg.ID] && !seg.Static() && slices.ContainsFunc(seg.Uses, func(id schema.SegmentID) bool { return found[id] }) {
				found[seg.ID] = true
				grown = true
			}
		}
	}
	f.readers[event] = found
	return found
}

// ReadsAnyEvent says whether a segment has ANY EVENT, for which Segment.Events lists no type.
func ReadsAnyEvent(seg *schema.Segment) bool {
	return hasAnyEvent(seg.Text) || slices.ContainsFunc(seg.Parts, func(p schema.Part) bool { return hasAnyEvent(p.Text) })
}

func hasAnyEvent(condition string) (found bool) {
	if !strings.Contains(condition, "ANY EVENT") { // it is canonical
		return false
	}
	cond, err := parse.Condition(condition)
	if err != nil {
		return true
	}
	ast.Walk(cond, func(x ast.Expr) bool {
		found = found || slices.ContainsFunc(ast.Selectors(x), func(s *ast.Selector) bool { return s.Any })
		return !found
	})
	return found
}

// describe says how each trigger of a loop fires the next.
func (f *loopFinder) describe(loop []*Trigger) string {
	steps := make([]string, len(loop))
	for i, t := range loop {
		next := loop[(i+1)%len(loop)]
		recorded := t.Guards.Record
		if !f.readersOf(recorded)[next.Segment] {
			recorded = t.Guards.RecordHoldout
		}
		steps[i] = phrase.Name(t.Name) + " records " + phrase.Name(recorded)
		if next.OnEvent == nil {
			steps[i] += ", which moves the live segment " + phrase.Name(next.SegmentName(f.sch))
		}
		steps[i] += ", which fires " + phrase.Name(next.Name)
	}
	return strings.Join(steps, "; ")
}
