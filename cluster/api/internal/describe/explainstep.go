package describe

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// condition writes the steps of the condition.
func (e *explainer) condition(b *branch) *branch {
	if e.facts.Where != nil {
		e.step(b, e.facts.Where, e.q.From != 0)
	}
	return b
}

// step adds the branch of a step and of its children. events says whether the step is evaluated for events or for contacts.
func (e *explainer) step(b *branch, s *eval.Step, events bool) {
	text := ""
	switch s.Kind {
	case eval.StepAll:
		text = "all of these, the cheapest first"
	case eval.StepAny:
		text = "any of these, the cheapest first"
	case eval.StepContact:
		text = "of the event's contact"
	case eval.StepNot:
		text = "all but those of whom this is true"
	case eval.StepTest:
		text = join(e.parts(s), path(s), workOf(s, events))
	}
	b = b.add(join(text, cacheHits(s), e.passed(s)))
	below := events && s.Kind != eval.StepContact || s.Kind == eval.StepTest // the steps of a test are its filter of events
	for _, sub := range s.Steps {
		e.step(b, sub, below)
	}
}

// parts returns the parts of the condition that a step evaluates, as the statement wrote them.
func (e *explainer) parts(s *eval.Step) string {
	var out []string
	for _, p := range s.Parts {
		src, ok := e.sources[p.X]
		whole, within := e.sources[p.Of]
		switch {
		case !ok && within:
			out = append(out, "a part of "+print.Expr(ast.Bare(whole)))
		case !ok:
			continue
		case p.Not:
			out = append(out, print.Expr(&ast.Unary{Op: ast.OpNot, X: &ast.Paren{X: ast.Bare(src)}}))
		default:
			out = append(out, print.Expr(ast.Bare(src)))
		}
	}
	switch {
	case len(out) == 0 && s.Path == eval.PathIDs:
		return "the contacts that are named"
	case len(out) == 0:
		return "a part of the condition"
	}
	return strings.Join(out, " AND ")
}

// path names the access path of a test.
func path(s *eval.Step) string {
	switch s.Path {
	case eval.PathColumn:
		return "column"
	case eval.PathCodes:
		if s.Values == 0 {
			return "dictionary codes"
		}
		return fmt.Sprintf("dictionary codes, %s of %s values pass", number(s.Passed), number(s.Values))
	case eval.PathTexts:
		return "texts, one by one"
	case eval.PathPresence:
		return "bits of who has a value"
	case eval.PathMembers:
		return "list of members"
	case eval.PathPostings:
		return "rows kept for each value of the set"
	case eval.PathIDs:
		return "index of ids, " + number(s.Passed) + " found"
	case eval.PathTimes:
		return "times and ids of the events"
	case eval.PathRows:
		return "row by row, since no faster way is known for it"
	case eval.PathOrder:
		return "events of each contact, held against each other"
	case eval.PathKnown:
		return "found before, by a pass over all contacts"
	case eval.PathVectors:
		return "vectors of values, computed for many rows at once"
	}
	switch {
	case s.Life > 0 && s.Blocks == 0 && s.Counts:
		return "number of each contact's events"
	case s.Life > 0 && s.Blocks == 0:
		return "time of each contact's last event"
	case s.Sums:
		return "blocks of events in the window, summed for each contact"
	case s.Counts:
		return "blocks of events in the window, counted for each contact"
	}
	return "blocks of events in the window, a bit for each contact"
}

// cacheHits says how many chunks were answered from the result cache.
func cacheHits(s *eval.Step) string {
	switch {
	case s.Kept+s.Updated == 0:
		return ""
	case s.Updated == 0:
		return plural(s.Kept, "chunk") + " kept from before"
	}
	return fmt.Sprintf("%s kept from before, %s of them after asking a few rows again", plural(s.Kept+s.Updated, "chunk"), number(s.Updated))
}

// workOf says how much a test has read: the chunks that their zone maps have decided, the chunks scanned, blocks and bytes.
func workOf(s *eval.Step, events bool) string {
	var out []string
	say := func(n uint64, format string) {
		if n > 0 {
			out = append(out, fmt.Sprintf(format, number(n)))
		}
	}
	if s.Path == eval.PathEvents {
		if s.Counts {
			say(s.Life, "%s chunks by the stored counts")
		} else {
			say(s.Life, "%s chunks by the last event")
		}
		if s.Blocks+s.Skipped > 0 {
			out = append(out, fmt.Sprintf("%s read, %s skipped", plural(s.Blocks, "block"), number(s.Skipped)))
		}
	} else {
		say(s.None, "%s none by bounds")
		say(s.All, "%s all by bounds")
		say(s.Scanned, "%s scanned")
		switch {
		case len(out) > 0 && events:
			out[0] = "blocks: " + out[0]
		case len(out) > 0:
			out[0] = "chunks: " + out[0]
		}
	}
	if s.Bytes > 0 {
		out = append(out, size(s.Bytes))
	}
	say(s.Listed, "few rows of %s chunks, listed first")
	say(s.Few, "only the listed rows of %s chunks")
	return strings.Join(out, ", ")
}

// passed gives a step's selectivity: measured under ANALYZE, else estimated from a sample.
func (e *explainer) passed(s *eval.Step) string {
	if e.analyze {
		return fmt.Sprintf("%s → %s rows · %s", number(s.In), number(s.Out), took(time.Duration(s.Nanos)))
	}
	if s.In == 0 {
		return ""
	}
	return fmt.Sprintf("about %s %% pass", strconv.FormatFloat(100*float64(s.Out)/float64(s.In), 'f', 1, 64))
}

// bytesOf sums the bytes of a step and of those below it.
func bytesOf(s *eval.Step) string {
	if s == nil {
		return ""
	}
	return size(s.TotalBytes()) + " read by the condition"
}

func rows(n uint64) string { return plural(n, "row") }

func plural(n uint64, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return number(n) + " " + what + "s"
}

// number formats a number with commas between the thousands.
func number(n uint64) string { return humanize.Comma(int64(min(n, math.MaxInt64))) }

func size(n uint64) string {
	switch {
	case n < 10_000:
		return plural(n, "byte")
	case n < 10_000_000:
		return number(n/1000) + " kB"
	}
	return number(n/1_000_000) + " MB"
}

// took formats a duration in ms, or in µs if it is short.
func took(d time.Duration) string {
	if d < time.Millisecond {
		return strconv.FormatInt(d.Microseconds(), 10) + " µs"
	}
	return strconv.FormatFloat(float64(d.Microseconds())/1000, 'f', 2, 64) + " ms"
}
