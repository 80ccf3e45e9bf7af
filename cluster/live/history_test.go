package live_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// The oracle knows no history. So the segments of a walk that ask for it are held to the transitions that the watcher has read.

// question is a condition about another segment, with what it means given a contact's transitions there and whether it is a member.
type question struct {
	about string
	holds func(now int64, moves []recordedMove, member bool) bool
}

func moved(moves []recordedMove, entered bool, from, to int64) bool {
	return slices.ContainsFunc(moves, func(m recordedMove) bool { return m.entered == entered && from < m.stamp && m.stamp <= to })
}

const askerPrefix = "asker"

// ask defines a segment that asks for the history of one of the walk's, or of an asker with a lower number.
func (w *walk) ask(i int) {
	about := w.someLive()
	name := fmt.Sprint(askerPrefix, i)
	if about == nil || w.relative[about.ID] && w.questions[about.Text] == nil || strings.HasPrefix(about.Name, askerPrefix) && about.Name >= name ||
		w.leader.Definitions().Derivation() < 2 || w.leader.Feed().First() > 0 || w.computed[about.ID] || w.movesInSteps(about) {
		return
	}
	d := 1000 * (1 + w.rng.Int64N(min(3*w.gen.Span(), day)/1000+1))
	forms := []struct {
		text  string
		holds func(now int64, moves []recordedMove, member bool) bool
	}{
		{"ENTERED SEGMENT @ WITHIN #", func(now int64, moves []recordedMove, _ bool) bool { return moved(moves, true, now-d, now) }},
		{"LEFT SEGMENT @ BETWEEN ## AND # AGO", func(now int64, moves []recordedMove, _ bool) bool { return moved(moves, false, now-2*d, now-d) }},
		{"IN SEGMENT @ AND NOT LEFT SEGMENT @ WITHIN #", func(now int64, moves []recordedMove, member bool) bool {
			return member && !moved(moves, false, now-d, now)
		}},
		{"IN SEGMENT @ AND NOT ENTERED SEGMENT @ WITHIN #", func(now int64, moves []recordedMove, member bool) bool {
			return member && !moved(moves, true, now-d, now)
		}},
		{"IN SEGMENT @ FOR #", func(now int64, moves []recordedMove, member bool) bool {
			return member && !moved(moves, true, now-d, now)
		}},
	}
	form := pick(w.rng, forms...)
	text := strings.NewReplacer("@", about.Name, "##", fmt.Sprint(2*d/1000, "s"), "#", fmt.Sprint(d/1000, "s")).Replace(form.text)
	w.questions[text] = &question{about.Name, form.holds}
	must(w.t, w.define(name, text, 1))
}

// withoutAskers returns the schema from which conditions for the oracle are drawn.
func withoutAskers(sch *schema.Schema) *schema.Schema {
	out := *sch
	out.Segments = slices.DeleteFunc(slices.Clone(sch.Segments), func(seg schema.Segment) bool { return strings.HasPrefix(seg.Name, askerPrefix) })
	return &out
}

func (b *base) compareWithRecord(seg *schema.Segment, q *question) {
	about, _ := b.schema.Segment(q.about)
	for inner := q; inner != nil; {
		of, _ := b.schema.Segment(inner.about)
		if inner = b.questions[of.Text]; !of.Live() || inner == nil && (b.relative[of.ID] || b.computed[of.ID] || b.movesInSteps(of)) {
			return // it was replaced by one whose members also depend on its REFRESH
		}
	}
	// A walk's segments all claim to be live since the first millisecond, so the history of an earlier life is not cut off.
	if len(b.open) > 0 || b.wentBack || slices.Contains(b.revived, about.ID) {
		return
	}
	members := map[string]bool{}
	for id := range b.members[about.ID] {
		members[id] = true
	}
	for id := range b.recorded[about.ID] {
		members[id] = true
	}
	for id := range members {
		if !q.holds(b.now, b.recorded[about.ID][id], b.members[about.ID][id]) {
			delete(members, id)
		}
	}
	b.compare(seg.ID, "the record", members)
	b.byRecord++
}

// operate begins an operation, goes on with one, writes beside them, or ends one.
func (w *walk) operate() {
	id := 1 + w.rng.Uint64N(2)
	switch w.under = (live.Operation{}); {
	case w.derivation < 2:
	case w.open[id] != nil && w.chance(0.6):
		w.note("operation %d ends", id)
		delete(w.open, id)
		w.commit(entry{stamp: w.now, command: live.End(id)})
	case w.open[id] != nil || w.chance(0.15):
		w.note("under operation %d", id)
		if w.under = (live.Operation{ID: id, Cause: transition.Load, Silent: id == 2}); w.open[id] == nil {
			w.open[id] = map[string]bool{}
		}
	}
}

// checkDue holds what time alone has just brought to the oracle: at its due instant it was true, and a ms before it was not.
// It leaves out so many earlier transitions, since a clock that was set back passes their stamps again.
func (b *base) checkDue(since int64, earlier int) {
	for i := range b.schema.Segments {
		seg := &b.schema.Segments[i]
		if !seg.Live() || b.relative[seg.ID] || b.computed[seg.ID] || b.movesInSteps(seg) || b.hasTooManyDecimals(seg) {
			continue
		}
		for id, moves := range b.recorded[seg.ID] {
			last := moves[len(moves)-1]
			if last.cause != transition.Time || last.stamp != b.now || last.number < earlier || last.due <= since+1000 && (last.due > since || b.wentBack) {
				continue
			}
			wants := map[int64]bool{last.due - 1: !last.entered, last.due: last.entered}
			for clock, want := range wants {
				members, undecided, err := b.oracle.Members(b.parsed[seg.Text], clock)
				if err == nil && len(undecided) == 0 && (last.due <= since || slices.Contains(members, id) != want) {
					b.t.Fatalf("segment %d: %s\n%.20q has moved between %d and %d, but not at %d", seg.ID, seg.Text, id, since, b.now, last.due)
				}
			}
			b.duesChecked++
		}
	}
}
