package world

import (
	"fmt"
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
	laws = lawOfRestores
)

// symptom is one way to break a law.
type symptom struct {
	law  int // 0 if Muster has not let the history go on
	name string
}

var (
	mailAfterRefusal = symptom{lawOfRefusals, "mail-after-refusal"}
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
	recordedUnposted = symptom{lawOfReports, "recorded-unposted"}
	postedUnrecorded = symptom{lawOfReports, "posted-unrecorded"}
	wrongReport      = symptom{lawOfReports, "wrong-report"}
	countedTwice     = symptom{lawOfReports, "counted-twice"}
	maskLifted       = symptom{lawOfRestores, "mask-lifted"}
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
	symptom       symptom
	circumstances circumstances
	detail        string
}

func (w *world) violate(s symptom, c circumstances, format string, args ...any) {
	if slices.Contains(c, restored) && (s == mailAfterRefusal || s == mailDuringHold) {
		s.law = lawOfRestores
	}
	c = slices.Compact(slices.Sorted(slices.Values(c)))
	w.Violations = append(w.Violations, Violation{s, c, fmt.Sprintf(format, args...)})
}

// signature returns the symptom and its circumstances.
func (v Violation) signature() []string { return append([]string{v.symptom.name}, v.circumstances...) }

// String has the law, the signature and the case.
func (v Violation) String() string {
	text := strings.Join(v.signature(), " ") + ": " + v.detail
	if v.symptom.law == 0 {
		return text
	}
	return fmt.Sprintf("law %d, %s", v.symptom.law, text)
}
