package membership

import "testing"

func TestLineageKnowsItsStamps(t *testing.T) {
	copied := lineage{}.with(100, true).with(200, false)
	original := copied.with(300, true).with(400, false)
	w := witnessed{of: map[string]int64{}}
	if !w.note("n", original) || !w.note("n", copied.with(300, true)) || !w.note("n", lineage{}) || w.get("n") != 400 {
		t.Fatalf("a late report of the same run: %v", w.of)
	}
	for _, clock := range []int64{500, 50} { // at the start from the copy
		back := copied.with(clock, true)
		if back.has(400) {
			t.Errorf("%+v has a stamp of the original", back)
		}
		if owned, before := back.owning(400); !owned.has(400) || !owned.has(300) || before < 200 || before > 201 || back.has(400) {
			t.Errorf("%+v, after %d", owned, before)
		}
	}
	if w.note("n", copied.with(500, true)) || w.get("n") != 400 {
		t.Errorf("the evidence is gone: %v", w.of)
	}
	for run := range int64(2 * keptRuns) {
		original = original.with(1000+10*run, true)
	}
	if len(original.Runs) != keptRuns || !original.has(400) || original.has(original.newest()-1) {
		t.Errorf("after many starts: %+v", original)
	}
}
