package httpd

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/protocol"
)

// The loader's messages propose options as a statement writes them. The answer repeats these as data, so that no client reads messages.
var readingOption = regexp.MustCompile(`\b(dates|decimal|timezone|null|sets|encoding|delimiter|header|sheet|empty|ids|reuse_ids|json|each|format) = ('(?:[^']|'')*'|true|false)`)

// copyChoices returns the options that the last line of an answer proposes. failure may be nil.
func copyChoices(result *protocol.Copied, failure *Problem) (all []protocol.CopyChoice) {
	add := func(about, text string) {
		for _, found := range readingOption.FindAllStringSubmatch(text, -1) {
			value := strings.TrimSuffix(strings.TrimPrefix(found[2], "'"), "'")
			choice := protocol.CopyChoice{About: about, Name: found[1], Value: strings.ReplaceAll(value, "''", "'")}
			if value != "…" && !slices.Contains(all, choice) {
				all = append(all, choice)
			}
		}
	}
	if failure != nil {
		add(failure.Message, failure.Message+"\n"+failure.Hint+"\n"+failure.Question.Render())
	}
	for _, note := range result.Notes {
		add(note, note)
	}
	for _, rejected := range result.Reasons {
		if len(rejected.Examples) > 0 {
			add(rejected.Examples[0].Reason, rejected.Examples[0].Reason)
		}
	}
	return all
}
