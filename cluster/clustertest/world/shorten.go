package world

import "slices"

// shorten leaves out parts of a history as long as it still fails. Most failures need only a few people and actions, so those go
// first, with all their steps. Then go ever smaller runs of steps, and the settings.
func shorten(h History, stillFails func(History) bool) History {
	failsWith := func(steps []step) bool {
		shorter := h
		shorter.steps = steps
		return stillFails(shorter)
	}
	h.steps = leaveOutGroups(h.steps, failsWith)
	h.steps = leaveOut(h.steps, failsWith)
	h.settings = leaveOut(h.settings, func(settings []string) bool {
		shorter := h
		shorter.settings = settings
		return stillFails(shorter)
	})
	return h
}

// stepGroup is all steps of one customer, or all steps of one action of another role.
type stepGroup struct {
	person int
	action *action
}

func (s step) group() stepGroup {
	if s.action.role == customer {
		return stepGroup{person: s.person}
	}
	return stepGroup{action: s.action}
}

func leaveOutGroups(steps []step, isEnough func([]step) bool) []step {
	var groups []stepGroup
	for _, s := range steps {
		if !slices.Contains(groups, s.group()) {
			groups = append(groups, s.group())
		}
	}
	stepsOf := func(kept []stepGroup) []step {
		return where(steps, func(s step) bool { return slices.Contains(kept, s.group()) })
	}
	return stepsOf(leaveOut(groups, func(kept []stepGroup) bool { return isEnough(stepsOf(kept)) }))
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
