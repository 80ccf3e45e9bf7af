package api

import (
	"strings"
	"testing"
)

// TestExplainKept holds what EXPLAIN ANALYZE and SHOW STORAGE tell of a condition that was asked before.
func TestExplainKept(t *testing.T) {
	t.Parallel()
	s := explainBase(t)
	const ask = "COUNT age > 20 AND DID purchase WITHIN 30d"
	if got := must(t, s, "shop", "EXPLAIN ANALYZE "+ask); strings.Contains(got, "kept") {
		t.Errorf("kept before it was asked:\n%s", got)
	}
	for range 3 {
		must(t, s, "shop", ask)
	}
	if got := must(t, s, "shop", "EXPLAIN ANALYZE "+ask); !strings.Contains(got, "4 chunks kept from before") {
		t.Errorf("asked three times, but not kept:\n%s", got)
	}
	if got := must(t, s, "shop", "SHOW STORAGE"); !strings.Contains(got, "kept answers") || strings.Contains(got, "kept answers |  | 0") {
		t.Errorf("kept answers have no bytes:\n%s", got)
	}
	if got := s.CacheStats(); got.Made != 4 || got.Leaves != 4 {
		t.Errorf("%+v", got)
	}
}
