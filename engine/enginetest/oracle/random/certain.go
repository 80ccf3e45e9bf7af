package random

import "strconv"

// Certain returns a condition over contacts that is never unknown.
func (run *Run) Certain(depth int) string {
	for range 20 {
		if text, ok := run.certain(depth); ok {
			return text
		}
	}
	return "created_at IS NOT NULL"
}

func (run *Run) certain(depth int) (text string, ok bool) {
	switch run.r.IntN(11) {
	case 0:
		return run.did(depth), true
	case 1:
		return run.sequence(depth), true
	case 2:
		return run.without(depth), true
	case 3:
		return run.lastOf(depth)
	case 4:
		return run.each(depth), true
	case 5:
		return "HAS " + run.objectSelector(depth), len(run.objects()) > 0
	case 6:
		return run.same(depth), true
	case 7:
		return run.segment(), true
	case 8:
		return "IN TOP " + strconv.Itoa(1+run.r.IntN(9)) + " BY " + run.ranked() + run.among(depth), true
	case 9:
		return "KNOWN FOR " + run.duration(), true
	}
	f, ok := run.field(place{}, kinds...)
	return f.text + pick(run, []string{" IS NULL", " IS NOT NULL"}), ok
}

// Ranked returns a value by which contacts can be ranked.
func (run *Run) Ranked() string { return run.ranked() }
