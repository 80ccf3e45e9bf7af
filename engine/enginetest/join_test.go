package enginetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/twin"
	"github.com/musterdb/muster/query/bind"
)

// TestJoinsAgainstSQLite asks random joins on the contact and to a look-up. Most must be one plan, and each of those has SQLite's answer.
func TestJoinsAgainstSQLite(t *testing.T) {
	twin.NeedSQLite(t)
	asked, answered := 0, 0
	for s := range seeds(t, 2) {
		w := newTwins(t, s, twin.SQLite)
		db := twin.OpenSQLite(t, w.ForJoins())
		for range twinsPerBase {
			text := w.Join()
			asked++
			if _, err := w.oracle.Flat(text); bind.NeedsGeneralLayer(err) {
				continue
			}
			answered++
			want, got := twin.AskSQLite(t, db, text), w.answer(t, text)
			if !strings.Contains(text, "ORDER BY") {
				slices.SortFunc(want, slices.Compare)
				slices.SortFunc(got, slices.Compare)
			}
			if fmt.Sprint(want) != fmt.Sprint(got) {
				t.Errorf("seed %d:\n%s\nSQLite %v\nengine %v", s, text, want, got)
			}
		}
		w.engine.Close()
		_ = db.Close()
	}
	t.Logf("%d of %d joins are one plan", answered, asked)
	if answered*2 < asked {
		t.Error("want half of them at least")
	}
}
