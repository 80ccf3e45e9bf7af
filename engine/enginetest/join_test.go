package enginetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/oracle/twin"
	"github.com/musterdb/muster/query/bind"
)

// TestJoinsAgainstSQLite asks random joins on the contact and to a look-up. Most must be one plan, and each of those has SQLite's answer.
func TestJoinsAgainstSQLite(t *testing.T) {
	twin.NeedSQLite(t)
	seed, given := firstSeed(t)
	enough, asked, answered := newQuota(time.Second), 0, 0
	for s := seed; ; s++ {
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
		if given || t.Failed() || enough.met(asked) {
			break
		}
	}
	t.Logf("seeds from %d: %d of %d joins are one plan", seed, answered, asked)
	if answered*2 < asked {
		t.Error("want half of them at least")
	}
}
