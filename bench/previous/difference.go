package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The aspects in which two outcomes can differ.
const (
	aspectStatus  = "status"
	aspectAnswer  = "answer"
	aspectMessage = "message"
	aspectLost    = "lost"   // rows that only the release has stored
	aspectGained  = "gained" // rows that only the candidate has stored
)

var aspects = []string{aspectStatus, aspectAnswer, aspectMessage, aspectLost, aspectGained}

// difference has the lines of one aspect of a step that only one of the programs has.
type difference struct {
	step, text, aspect  string
	released, candidate []string
}

func (d difference) empty() bool { return len(d.released)+len(d.candidate) == 0 }

func textDifference(aspect, released, candidate string) difference {
	was, is := slices.Collect(strings.Lines(released)), slices.Collect(strings.Lines(candidate))
	d := difference{aspect: aspect, released: without(was, is), candidate: without(is, was)}
	if d.empty() && released != candidate { // the order differs
		d.released, d.candidate = was, is
	}
	return d
}

// without returns the lines that remain when each of the others has taken away one that equals it.
func without(lines, others []string) (rest []string) {
	count := map[string]int{}
	for _, line := range others {
		count[line]++
	}
	for _, line := range lines {
		count[line]--
		if count[line] < 0 {
			rest = append(rest, line)
		}
	}
	return rest
}

// The reason of a difference begins with its kind.
const (
	kindCorrects = "Corrects: " // the wrong result of the release follows
	kindAdds     = "Adds: "     // a field, a note or a statement that was refused; nothing of the release is lost
	kindOpen     = "Open: "     // the release was right, and the fault is not mended yet
)

// checkReason refuses a reason that cannot justify some aspects.
func checkReason(reason string, aspects []string) error {
	switch {
	case strings.HasPrefix(reason, kindCorrects), strings.HasPrefix(reason, kindOpen):
		return nil
	case !strings.HasPrefix(reason, kindAdds):
		return fmt.Errorf("begin its reason with %q and the release's wrong result, or with %q or %q", kindCorrects, kindAdds, kindOpen)
	case slices.Contains(aspects, aspectLost):
		return fmt.Errorf("an addition loses no rows; name the wrong result after %q", kindCorrects)
	}
	return nil
}

// intent is a line of the file of intended differences.
type intent struct {
	pattern string
	steps   *regexp.Regexp
	aspects []string
	reason  string
}

// parseIntents reads paragraphs of a reason and, indented below it, lines of a pattern of steps and their aspects.
func parseIntents(text string) (intents []intent, err error) {
	reason := ""
	for i, line := range strings.Split(text, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(line, words[0]) {
			reason = strings.TrimSpace(line)
			continue
		}
		if reason == "" || len(words) < 2 || len(without(words[1:], aspects)) > 0 {
			return nil, fmt.Errorf("line %d: below a reason, write a pattern of steps and some of %s", i+1, strings.Join(aspects, ", "))
		}
		steps, err := regexp.Compile("^(?:" + words[0] + ")$")
		if err := cmp.Or(err, checkReason(reason, words[1:])); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		intents = append(intents, intent{words[0], steps, words[1:], reason})
	}
	return intents, nil
}

func (in intent) covers(d difference) bool {
	return slices.Contains(in.aspects, d.aspect) && in.steps.MatchString(d.step)
}
