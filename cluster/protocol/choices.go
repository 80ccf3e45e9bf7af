package protocol

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/phrase"
)

// ChoiceCounts are the numbers in the answer to UNSUBSCRIBE or SUBSCRIBE. A client that sends a file in parts adds them up.
type ChoiceCounts struct {
	Recorded  int
	Overruled int // by a later choice
	Blank     int
	Unmatched int // addresses that no contact has
	// Lifted counts, by its kind, the addresses at which SUBSCRIBE has ended a refusal.
	Lifted map[string]int
	// Kind is what UNSUBSCRIBE has recorded, such as "a complaint".
	Kind string
	// OfContacts says that the numbers are those of contacts, since these have an address on each channel.
	OfContacts bool
}

const (
	liftedPrefix    = "this has lifted "
	kindClause      = "recorded as "
	overruledClause = " left as before, because of a later word"
	blankClause     = " without an address"
	unmatchedClause = " no contact; the choice still applies to contacts who come later"
)

// Answer returns the statement's message. channel is empty for all channels.
func (c ChoiceCounts) Answer(subscribes bool, channel string) string {
	noun, verb := "addresses", "unsubscribed from"
	switch {
	case c.OfContacts && c.Recorded == 1:
		noun = "contact"
	case c.OfContacts:
		noun = "contacts"
	case c.Recorded == 1:
		noun = "address"
	}
	if subscribes {
		verb = "subscribed to"
	}
	answer := fmt.Sprintf("%d %s %s %s", c.Recorded, noun, verb, cmp.Or(channel, "all channels"))
	if c.Overruled > 0 {
		answer += "; " + strconv.Itoa(c.Overruled) + overruledClause
	}
	if c.Blank > 0 {
		answer += "; " + strconv.Itoa(c.Blank) + blankClause
	}
	if c.Kind != "" {
		answer += "; " + kindClause + c.Kind
	}
	return answer
}

// Warning tells of the unmatched addresses.
func (c ChoiceCounts) Warning() string {
	if c.Unmatched == 1 {
		return "1 address matches" + unmatchedClause
	}
	return strconv.Itoa(c.Unmatched) + " addresses match" + unmatchedClause
}

// LiftedWarning tells of the lifted refusals.
func (c ChoiceCounts) LiftedWarning() string {
	var counts []string
	for _, kind := range slices.Sorted(maps.Keys(c.Lifted)) {
		counts = append(counts, phrase.Counted(uint64(c.Lifted[kind]), kind))
	}
	return liftedPrefix + strings.Join(counts, ", ")
}

// LiftedConsents tells for how many contacts a load or a batch has lifted a withdrawn consent, or would.
func LiftedConsents(contacts uint64, isDryRun bool) string {
	if isDryRun {
		return phrase.Counted(contacts, "withdrawn consent") + " would be lifted"
	}
	return phrase.Counted(contacts, "withdrawn consent") + " lifted"
}

func (c *ChoiceCounts) addLifted(counts string) {
	if c.Lifted == nil {
		c.Lifted = map[string]int{}
	}
	for count := range strings.SplitSeq(counts, ", ") {
		_, kinds, _ := strings.Cut(count, " ")
		c.Lifted[strings.TrimSuffix(kinds, "s")] += leadingNumber(count)
	}
}

// Add adds the numbers of an answer, and returns the warnings that have none of them.
func (c *ChoiceCounts) Add(answer string, warnings []string) (others []string) {
	for i, clause := range strings.Split(answer, "; ") {
		switch {
		case i == 0:
			c.Recorded += leadingNumber(clause)
		case strings.HasSuffix(clause, overruledClause):
			c.Overruled += leadingNumber(clause)
		case strings.HasSuffix(clause, blankClause):
			c.Blank += leadingNumber(clause)
		case strings.HasPrefix(clause, kindClause):
			c.Kind = strings.TrimPrefix(clause, kindClause)
		}
	}
	for _, warning := range warnings {
		if n := leadingNumber(warning); warning == (ChoiceCounts{Unmatched: n}).Warning() {
			c.Unmatched += n
		} else if counts, ok := strings.CutPrefix(warning, liftedPrefix); ok {
			c.addLifted(counts)
		} else {
			others = append(others, warning)
		}
	}
	return others
}

// leadingNumber returns 0 if a text begins with none.
func leadingNumber(text string) int {
	digits, _, _ := strings.Cut(text, " ")
	n, _ := strconv.Atoi(digits)
	return n
}
