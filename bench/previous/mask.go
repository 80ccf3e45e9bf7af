package main

import (
	"regexp"
	"strings"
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
	// demoTime matches any time of day, and the long durations between two events. The history of the demo ends at the second in which
	// its server starts, and its times are rounded to seconds.
	demoTime = regexp.MustCompile(`\d\d:\d\d:\d\d(\.\d+)?|\b\d{4,}[sm]\b`)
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
