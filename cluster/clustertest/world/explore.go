package world

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// Explorer plays histories, and sums up what they have shown.
type Explorer struct {
	// Play runs a history on a new deployment.
	Play func(t *testing.T, h History) Outcome
	// Shortening is how long it may try to shorten a history that has failed.
	Shortening time.Duration

	histories int
	judged    [laws + 1]int
	met       map[[2]string]bool
}

// Explore plays the history of a seed. A violation fails the test.
func (e *Explorer) Explore(t *testing.T, seed uint64) {
	t.Helper()
	h := Draw(seed)
	outcome := e.Play(t, h)
	e.count(outcome)
	failures := outcome.Violations
	if len(failures) == 0 {
		return
	}
	// A shorter history may end the process, so this cannot wait for the test's log.
	fmt.Printf("seed %d fails, and is being shortened: %s\n", seed, failures[0])
	isAlike := func(v Violation) bool { return v.symptom == failures[0].symptom }
	deadline := time.Now().Add(e.Shortening)
	h = shorten(h, func(shorter History) bool {
		if time.Now().After(deadline) {
			return false
		}
		again := e.Play(t, shorter)
		if !slices.ContainsFunc(again.Violations, isAlike) {
			return false
		}
		outcome = again
		return true
	})
	t.Errorf("MUSTER_SEED=%d: %s\nin %d of %d steps, with the settings %q:\n%s",
		seed, where(outcome.Violations, isAlike)[0], len(h.steps), stepsInHistory, h.settings, strings.Join(outcome.Transcript, "\n"))
}

// shorten leaves out ever smaller runs of steps, and then settings, as long as the history still fails.
func shorten(h History, stillFails func(History) bool) History {
	h.steps = leaveOut(h.steps, func(steps []step) bool { return stillFails(History{h.Seed, h.settings, steps}) })
	h.settings = leaveOut(h.settings, func(settings []string) bool { return stillFails(History{h.Seed, settings, h.steps}) })
	return h
}

func leaveOut[T any](all []T, isEnough func([]T) bool) []T {
	for run := (len(all) + 1) / 2; run > 0; run /= 2 {
		for end := len(all); end > 0; end -= run {
			fewer := slices.Concat(all[:max(0, end-run)], all[end:])
			if isEnough(fewer) {
				all = fewer
			}
		}
	}
	return all
}

// meetingDistance is how close two features must have been at work to have met. A mail waits about that long.
const meetingDistance = 5 * time.Second

func (e *Explorer) count(outcome Outcome) {
	if e.histories == 0 {
		e.met = map[[2]string]bool{}
	}
	e.histories++
	for law, cases := range outcome.Judged {
		e.judged[law] += cases
	}
	for _, a := range outcome.happenings {
		for _, b := range outcome.happenings {
			if a.overlaps(b.began.Add(-meetingDistance), b.ended.Add(meetingDistance)) {
				e.met[[2]string{a.feature, b.feature}] = true
			}
		}
	}
}

// Summary says how many cases each law has judged, and which pairs of features never met.
func (e *Explorer) Summary() string {
	return fmt.Sprintf("%d histories; the cases of laws 1 to %d: %v\n%s", e.histories, laws, e.judged[1:], e.unmetPairs())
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
