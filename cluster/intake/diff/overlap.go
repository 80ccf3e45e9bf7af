package diff

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
)

// Two files that have nothing to do with each other may still have a few rows with the same contact and time, above all if their
// times are days. An export that overlaps looks different: where it covers the same time as the stored events, most of its rows
// are stored, or most of those events are in it.
const (
	// chanceShare says that at most one in so many rows, and one in so many stored events, may be paired by chance.
	chanceShare = 10
	// chanceEqual is how many rows may equal a stored event by chance. More are what a load has left that broke off.
	chanceEqual = 100
	// edgePairs is how many pairs show that a file overlaps at its edge, if none of them is equal.
	edgePairs = 3
	// linesNamed is how many lines a note names.
	linesNamed = 5
)

// decide takes back the pairs that are none, once all are known, and fills the tally.
func (e *events) decide(ctx context.Context, t *Tally) error {
	counts, _ := e.held.count()
	rough := counts[roughlyIn] + counts[roughlyDiffers]
	switch isRounded := e.rough.convincing && rough >= e.inExtent-counts[alreadyIn]-counts[differs]-rough; {
	case isRounded:
		t.note(fmt.Sprintf("%s with stored events whose times differ only by seconds that one of the two has lost", counted(rough, "row was paired", "rows were paired")))
	case rough > 0:
		if err := e.noteLines(t, rough, "the contact and the minute of a stored event, but not its instant", roughlyIn, roughlyDiffers); err != nil {
			return err
		}
		e.held.unpair(roughlyIn, roughlyDiffers)
		counts[roughlyIn], counts[roughlyDiffers] = 0, 0
	}

	byChance, err := e.pairedByChance(ctx, counts)
	if err != nil {
		return err
	}
	if byChance {
		why := "the contact and the time of a stored event, but the file does not overlap with those events"
		if err := e.noteLines(t, counts[alreadyIn]+counts[differs], why, alreadyIn, differs); err != nil {
			return err
		}
		e.held.unpair(alreadyIn, differs)
	}
	return e.fill(t)
}

// pairedByChance says whether the file does not overlap with the stored events, although some rows have counterparts.
func (e *events) pairedByChance(ctx context.Context, counts [verdicts]int64) (bool, error) {
	equal, paired := counts[alreadyIn], counts[alreadyIn]+counts[differs]
	switch {
	case paired == 0, e.Options.Replaces(), e.pairedByID, counts[roughlyIn]+counts[roughlyDiffers] > 0:
		return false, nil
	case paired*chanceShare > e.inExtent, equal > chanceEqual, equal > 0 && e.afterCutOff:
		return false, nil
	}
	if atEdge, err := e.pairedAtAnEdge(equal > 0); atEdge || err != nil {
		return false, err
	}
	// The file has many rows that the base lacks. That is also so if the base has only a few events, and the file has them all.
	shared := match.Span{From: max(e.span.From, e.stored.From), To: min(e.span.To, e.stored.To)}
	answer, err := e.Ask(ctx, &Question{Kind: match.AskCount, Target: e.Stmt.Target.Name, Span: shared})
	if err != nil {
		return false, err
	}
	return paired*chanceShare <= answer.Count, nil
}

// pairedAtAnEdge says whether the file's earliest or latest rows are mostly paired. An export that begins where the one before ended
// shares only those, however many events other sources have stored since. The edge reaches to the middle pair in time.
func (e *events) pairedAtAnEdge(someAreEqual bool) (bool, error) {
	var pairs []int64
	err := e.eachHeldTime(func(ms int64, v verdict) {
		if v == alreadyIn || v == differs {
			pairs = append(pairs, ms)
		}
	})
	if err != nil || !someAreEqual && len(pairs) < edgePairs {
		return false, err
	}
	slices.Sort(pairs)
	earliest := match.Span{From: e.span.From, To: pairs[len(pairs)/2] + 1}
	latest := match.Span{From: pairs[(len(pairs)-1)/2], To: e.span.To}
	for _, edge := range []match.Span{earliest, latest} {
		if edge.From < e.stored.From || edge.To > e.stored.To { // rows that were not held lie there, and have no pair
			continue
		}
		pairedLessOthers := 0
		err := e.eachHeldTime(func(ms int64, v verdict) {
			switch {
			case !edge.Has(ms):
			case v == alreadyIn, v == differs:
				pairedLessOthers++
			default:
				pairedLessOthers--
			}
		})
		if pairedLessOthers > 0 || err != nil {
			return true, err
		}
	}
	return false, nil
}

func (e *events) eachHeldTime(f func(ms int64, v verdict)) error {
	for block := range e.held.blocks {
		part, err := e.held.part(block)
		if err != nil {
			return err
		}
		for row, ms := range part.(*change.Track).Times {
			f(ms, e.held.blocks[block].verdicts[row]&^repeatsID)
		}
	}
	return nil
}

// roughEvidence tells times that were cut from events that follow each other closely. Cut times occur in several minutes. Where
// the stored ones are the round times, the rows must also not all come the same while after them.
type roughEvidence struct {
	seen       bool
	minute     uint64
	delay      int64 // ms from the stored event to the row
	convincing bool
}

func (r *roughEvidence) add(row, event *entry) {
	delay := row.time - event.time
	if !r.seen {
		*r = roughEvidence{seen: true, minute: row.at, delay: delay}
	}
	if row.at != r.minute && (delay < 0 || delay != r.delay) {
		r.convincing = true
	}
}

// noteLines says that the rows with one of two verdicts are taken for new events, and what they have.
func (e *events) noteLines(t *Tally, rows int64, what string, one, other verdict) error {
	if rows == 0 {
		return nil
	}
	var lines []string
	for _, at := range e.held.first(linesNamed, func(v verdict) bool { return v == one || v == other }) {
		line, err := e.held.line(at)
		if err != nil {
			return err
		}
		lines = append(lines, strconv.FormatInt(line, 10))
	}
	where := "line "
	if len(lines) > 1 {
		where = "lines "
	}
	where += strings.Join(lines, ", ")
	if rows > int64(len(lines)) {
		where += ", …"
	}
	t.note(fmt.Sprintf("%s %s; counted as new: %s", counted(rows, "row has", "rows have"), what, where))
	return nil
}

// fill counts the verdicts, and finds the lines that the answer names.
func (e *events) fill(t *Tally) (err error) {
	counts, repeats := e.held.count()
	listed, _ := e.listed.count()
	t.New = e.passed + counts[unpaired]
	t.AlreadyIn = counts[alreadyIn] + counts[roughlyIn]
	t.Differing = counts[differs] + counts[roughlyDiffers]
	t.Replaced, t.Removed, t.RepeatedIDs = counts[replaces], listed[unpaired], repeats
	t.Counted = e.DryRun || e.Options.Replaces() || t.AlreadyIn+t.Differing+t.RepeatedIDs > 0

	if e.outOfScope > 0 {
		t.note(counted(e.outOfScope, "row has", "rows have") + " the contact and the minute of a stored event with another value for a constant of the statement; counted as new")
	}
	if e.expired > 0 {
		t.note(counted(e.expired, "row is", "rows are") + " older than KEEP allows; no statement sees such events, and every load finds them new")
	}

	t.repeatLine = e.repeats.line
	for _, at := range e.held.first(1, func(v verdict) bool { return v == unpaired|repeatsID }) {
		if t.repeatLine, err = e.held.line(at); err != nil {
			return err
		}
	}
	for _, at := range e.held.first(1, func(v verdict) bool { return v&^repeatsID == differs || v&^repeatsID == roughlyDiffers }) {
		row := e.firstOf[*e.held.verdict(at)&^repeatsID]
		if t.FirstDiffering, err = e.held.line(at); err != nil {
			return err
		}
		way := "replace_since and replace_before replace a range of time with what the file has, and AGAIN stores all rows as further events"
		if row.kind == rowByID {
			way = "WITH (replace_by_id) replaces such events"
		}
		t.note(fmt.Sprintf("line %d differs from its stored event in %s, and the stored event stays; %s", t.FirstDiffering, e.columnName(&row), way))
	}
	return nil
}

// columnName returns in what a row differs first.
func (e *events) columnName(row *entry) string {
	switch {
	case row.distance == 0:
		return "time"
	case int(row.column) < len(e.columns):
		return phrase.Name(e.columns[row.column].Name)
	case e.Options.Replaces():
		return "a value that the file does not have"
	}
	return "event_id"
}
