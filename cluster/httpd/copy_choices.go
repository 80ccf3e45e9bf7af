package httpd

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/protocol"
)

// The loader's messages propose options as a statement writes them. The answer repeats these as data, so that no client reads messages.
var (
	readingOption = regexp.MustCompile(`\b(dates|decimal|timezone|null|sets|encoding|delimiter|header|sheet|empty|ids|reuse_ids|json|each|format) = ('(?:[^']|'')*'|true|false)`)
	// The question what the rows are offers whole statements. Those that also need a key are no choice of one option.
	rowsOption = regexp.MustCompile(`(?m)^ +COPY .*\b(rows) = ('\w+')\)`)
)

// copyChoices returns the options that the last line of an answer proposes. failure may be nil.
func copyChoices(result *protocol.Copied, failure *Problem) (all []protocol.CopyChoice) {
	add := func(about, text string, option *regexp.Regexp) {
		for _, found := range option.FindAllStringSubmatch(text, -1) {
			value := strings.TrimSuffix(strings.TrimPrefix(found[2], "'"), "'")
			choice := protocol.CopyChoice{About: about, Name: found[1], Value: strings.ReplaceAll(value, "''", "'")}
			if value != "…" && !slices.Contains(all, choice) {
				all = append(all, choice)
			}
		}
	}
	switch {
	case failure == nil:
	case rowsOption.MatchString(failure.Hint):
		add(failure.Message, failure.Hint, rowsOption)
	default:
		add(failure.Message, failure.Message+"\n"+failure.Hint, readingOption)
	}
	for _, note := range result.Notes {
		add(note, note, readingOption)
	}
	for _, rejected := range result.Reasons {
		if len(rejected.Examples) > 0 {
			add(rejected.Examples[0].Reason, rejected.Examples[0].Reason, readingOption)
		}
	}
	return all
}
