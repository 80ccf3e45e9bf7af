package schema

import "testing"

func TestVersionID(t *testing.T) {
	// Clients hold such an id across an upgrade.
	if got := (&Segment{ID: 1, Name: "s", Created: 5, Text: "n > 1"}).VersionID(); got != "v09b22eb8dd444260" {
		t.Errorf("the derivation has changed: %s", got)
	}
	// All of these are stored in the same millisecond.
	seen := map[string]bool{}
	for _, seg := range []Segment{
		{ID: 1, Text: "a"}, {ID: 2, Text: "a"}, {ID: 1, Text: "b"}, {ID: 1, Text: "a", LiveSince: 1}, {ID: 1, Text: "a", LiveSince: 1, Refresh: 1},
		{ID: 1, Attr: 7}, {ID: 1, Attr: 8}, {ID: 1, Parts: []Part{{Name: "a", Text: "bc"}}}, {ID: 1, Parts: []Part{{Name: "ab", Text: "c"}}},
	} {
		if seen[seg.VersionID()] {
			t.Errorf("%+v has the version of another definition", seg)
		}
		seen[seg.VersionID()] = true
	}
}
