package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/calendar"
)

const proposalText = `what the rows are to the stored events was inferred; [^(]*\(rows = '\w+'\)`

var (
	// perRun matches what no two runs share.
	perRun = regexp.MustCompile(strings.Join([]string{
		`127\.0\.0\.1:\d+`,
		`\b(ms[a-z]|whsec)_[\w+/=-]{16,}`, // secrets
		`\bv[0-9a-f]{16}\b`,               // versions of segments
		`\([0-9.µms]+, [0-9,]+ rows/s\)`,
		`"(elapsed_ms|clock)":[0-9.]+`,
		`[0-9][0-9.,]* ([nµm]?s|rows a second)\b`, // of EXPLAIN ANALYZE
		`(process,[a-z ]+|\bbytes,),\d+`,          // memory
		`,(kept answers|total),"",\d+`,            // these include caches
	}, "|"))
	// proposal matches the declaration that nearly every repeated load proposes. To list it as intended would hide all other notes.
	proposal = regexp.MustCompile(`(?m)^ *` + proposalText + `\n|,"` + proposalText + `"|"` + proposalText + `",|^"rows":"\w+"\n`)
	// restated matches the fields that repeat the message and the hint of an error or a warning, which are compared themselves.
	restated = regexp.MustCompile(`,"(plain|advice)":\{(,?"\w+":"(\\.|[^"\\])*")+\}`)
	// eventCache matches the row of SHOW STORAGE that is there once live segments have filled their cache in the background.
	eventCache = regexp.MustCompile(`(?m)^\w+,live segments,events by contact,\d+\n`)
	// clockTime matches a time of day with parts of a second. Examples write none, so it comes from the clock.
	clockTime = regexp.MustCompile(`\d\d:\d\d:\d\d\.\d+`)
	// demoTime matches any time of day. The history of the demo ends at the second in which its server starts.
	demoTime = regexp.MustCompile(`\d\d:\d\d:\d\d(\.\d+)?`)
	// wholeDuration matches a duration in one unit.
	wholeDuration = regexp.MustCompile(`\b\d+[smhd]\b`)
)

// mask returns a text without what differs between two runs of one program.
func (in *instance) mask(text string) string {
	text = strings.ReplaceAll(text, in.dir, "…")
	text = proposal.ReplaceAllString(text, "")
	text = restated.ReplaceAllString(text, "")
	text = eventCache.ReplaceAllString(text, "")
	return in.maskClock(perRun.ReplaceAllString(text, "…"))
}

func (in *instance) maskClock(text string) string {
	if !in.scenario.clocked {
		return text
	}
	if in.scenario.demo {
		return demoTime.ReplaceAllString(text, "…")
	}
	return clockTime.ReplaceAllString(text, "…")
}

// differByASecond says whether two texts are equal but for durations that are at most a second apart. So are those between the events
// of two demos that have started in different seconds, since their times are rounded.
func differByASecond(a, b string) bool {
	isClose := func(x, y string) bool {
		first, _ := calendar.ParseDuration(x)
		second, _ := calendar.ParseDuration(y)
		return max(first.MS-second.MS, second.MS-first.MS) <= calendar.Second
	}
	return slices.Equal(wholeDuration.Split(a, -1), wholeDuration.Split(b, -1)) &&
		slices.EqualFunc(wholeDuration.FindAllString(a, -1), wholeDuration.FindAllString(b, -1), isClose)
}
