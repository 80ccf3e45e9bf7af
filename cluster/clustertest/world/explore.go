package world

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// Explorer plays histories, and sums up what they have shown.
type Explorer struct {
	// Play runs a history on a new deployment.
	Play func(t *testing.T, h History) Outcome
	// Shortening is how many plays it may spend on shortening a history that has failed.
	Shortening int
	// Folder is where it saves such a history. Without one, the history goes to the test's log.
	Folder string

	histories, failures int
	auditedCrashes      int
	judged              [laws + 1]int
	met                 map[[2]string]bool
}

// Explore plays a history. A violation fails the test, but does not stop it.
func (e *Explorer) Explore(t *testing.T, h History) {
	t.Helper()
	outcome := e.Play(t, h)
	e.count(outcome)
	if len(outcome.Violations) > 0 {
		first := outcome.Violations[0]
		t.Errorf("%s: %s\n%s", h.name(), first, e.keep(t, h, outcome, first))
	}
}

// keep shortens a history while it shows the symptom of a violation. It returns where it has saved the result, or else its text.
func (e *Explorer) keep(t *testing.T, h History, outcome Outcome, violation Violation) string {
	plays := 0
	h = shorten(h, func(shorter History) bool {
		plays++
		if plays > e.Shortening {
			return false
		}
		again := e.Play(t, shorter)
		if !slices.ContainsFunc(again.Violations, violation.isLike) {
			return false
		}
		outcome = again
		return true
	})
	text := describe(h, outcome)
	if e.Folder == "" {
		return text
	}
	path := filepath.Join(e.Folder, violation.Symptom+"-"+h.name()+".txt")
	err := os.MkdirAll(e.Folder, 0o750)
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o600)
	}
	if err != nil {
		return fmt.Sprintf("the history is not saved: %v\n%s", err, text)
	}
	return fmt.Sprintf("%d steps are saved in %s", len(h.steps), path)
}

// describe returns the text of a history with its violations, and its transcript as a comment.
func describe(h History, outcome Outcome) string {
	h.violates = outcome.verdict()
	transcript := "\n" + strings.Join(outcome.Transcript, "\n")
	return h.String() + strings.ReplaceAll(transcript, "\n", "\n# ") + "\n"
}

// meetingDistance is how close two features must have been at work to have met. A mail waits about that long.
const meetingDistance = 5 * time.Second

func (e *Explorer) count(outcome Outcome) {
	if e.histories == 0 {
		e.met = map[[2]string]bool{}
	}
	e.histories++
	e.auditedCrashes += outcome.AuditedCrashes
	if len(outcome.Violations) > 0 {
		e.failures++
	}
	for law, cases := range outcome.Judged {
		e.judged[law] += cases
	}
	for _, pair := range outcome.Met {
		e.met[pair] = true
	}
}

// meetings returns the pairs of features that were at work together.
func meetings(all []happening) [][2]string {
	met := map[[2]string]bool{}
	for _, a := range all {
		for _, b := range all {
			if a.overlaps(b.began.Add(-meetingDistance), b.ended.Add(meetingDistance)) {
				met[[2]string{a.feature, b.feature}] = true
			}
		}
	}
	return slices.Collect(maps.Keys(met))
}

// Summary says how many histories have failed, how many cases each law has judged, and which pairs of features never met.
func (e *Explorer) Summary() string {
	rate := 1000 * float64(e.failures) / float64(max(e.histories, 1))
	return strings.Join([]string{
		fmt.Sprintf("%d of %d histories failed: %.1f failures per thousand", e.failures, e.histories, rate),
		fmt.Sprintf("the cases of laws 1 to %d: %v", laws, e.judged[1:]),
		fmt.Sprintf("kills after which the caches were compared with the rules: %d", e.auditedCrashes),
		e.unmetPairs(),
	}, "\n")
}

func (e *Explorer) unmetPairs() string {
	features := slices.Clone(settings)
	for _, a := range actions {
		features = append(features, a.name)
	}
	var lines strings.Builder
	hasHappened := func(feature string) bool { return e.met[[2]string{feature, feature}] }
	if absent := slices.DeleteFunc(slices.Clone(features), hasHappened); len(absent) > 0 {
		fmt.Fprintf(&lines, ", besides those of what never happened: %s", strings.Join(absent, " "))
	}
	features = where(features, hasHappened)
	unmet := 0
	for i, a := range features {
		strangers := where(features[:i], func(b string) bool { return !e.met[[2]string{a, b}] })
		unmet += len(strangers)
		if len(strangers) > 0 {
			fmt.Fprintf(&lines, "\n  %s: %s", a, strings.Join(strangers, " "))
		}
	}
	return fmt.Sprintf("%d of %d pairs of features never met%s", unmet, len(features)*(len(features)-1)/2, &lines)
}
