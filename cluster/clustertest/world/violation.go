package world

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The numbers of the laws.
const (
	lawOfRefusals = 1 + iota
	lawOfDelivery
	lawOfHolds
	lawOfIdentity
	lawOfOrders
	lawOfReports
	lawOfRestores
	lawOfPast
	laws = lawOfPast
)

// symptom is one way to break a law.
type symptom struct {
	law  int // 0 if Muster has not let the history go on
	name string
}

var (
	mailAfterRefusal = symptom{lawOfRefusals, "mail-after-refusal"}
	wrongCache       = symptom{lawOfRefusals, "wrong-cache"}
	strangeMail      = symptom{lawOfDelivery, "strange-mail"}
	missingMail      = symptom{lawOfDelivery, "missing-mail"}
	secondKey        = symptom{lawOfDelivery, "second-key"}
	sharedKey        = symptom{lawOfDelivery, "shared-key"}
	mailDuringHold   = symptom{lawOfHolds, "mail-during-hold"}
	erasedIsBack     = symptom{lawOfIdentity, "erased-is-back"}
	mergedIsBack     = symptom{lawOfIdentity, "merged-is-back"}
	missingOrder     = symptom{lawOfOrders, "missing-order"}
	doubledOrder     = symptom{lawOfOrders, "doubled-order"}
	wrongOrder       = symptom{lawOfOrders, "wrong-order"}
	repeatedReshard  = symptom{lawOfOrders, "repeated-reshard"}
	recordedUnposted = symptom{lawOfReports, "recorded-unposted"}
	postedUnrecorded = symptom{lawOfReports, "posted-unrecorded"}
	wrongReport      = symptom{lawOfReports, "wrong-report"}
	countedTwice     = symptom{lawOfReports, "counted-twice"}
	maskLifted       = symptom{lawOfRestores, "mask-lifted"}
	wrongPast        = symptom{lawOfPast, "wrong-past"}
	requestFailed    = symptom{0, "request-failed"}
	neverAtRest      = symptom{0, "never-at-rest"}
)

// circumstances are words for what happened around a violation.
type circumstances []string

// restored is the circumstance that a restore went back to before the fact in question.
const restored = "restored"

func (c circumstances) with(word string, applies bool) circumstances {
	if applies {
		return append(c, word)
	}
	return c
}

// Violation is a case in which Muster has broken a law.
type Violation struct {
	Law           int // 0 if Muster has not let the history go on
	Symptom       string
	Circumstances []string
	Detail        string
}

func (w *world) violate(s symptom, c circumstances, format string, args ...any) {
	if slices.Contains(c, restored) && (s == mailAfterRefusal || s == mailDuringHold) {
		s.law = lawOfRestores
	}
	c = slices.Compact(slices.Sorted(slices.Values(c)))
	w.Violations = append(w.Violations, Violation{s.law, s.name, c, fmt.Sprintf(format, args...)})
}

func (v Violation) isLike(other Violation) bool {
	return v.Law == other.Law && v.Symptom == other.Symptom
}

// String has the law, the symptom, its circumstances and the case, in one line.
func (v Violation) String() string {
	signature := append([]string{v.Symptom}, v.Circumstances...)
	text := strings.Join(signature, " ") + ": " + strings.Join(strings.Fields(v.Detail), " ")
	if v.Law == 0 {
		return text
	}
	return fmt.Sprintf("law %d, %s", v.Law, text)
}

// varyingDetails are the keys of mails and the readings of the clock, which differ between two plays of a history.
var varyingDetails = regexp.MustCompile(`(,| under the) key [\w-]+| (at|of) \d+\.\d{3}\b`)

// verdict returns the violations in a form by which two plays can be compared.
func (o Outcome) verdict() (lines []string) {
	for _, v := range o.Violations {
		lines = append(lines, varyingDetails.ReplaceAllString(v.String(), ""))
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
