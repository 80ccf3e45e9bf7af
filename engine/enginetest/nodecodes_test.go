package enginetest_test

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/change"
)

// sameWithout compares statements with their answers without a fast path, which each must come to take.
func (w *textWorld) sameWithout(path fastpath.Path, statements ...string) {
	w.t.Helper()
	for _, statement := range statements {
		ask := func() oracle.Answer {
			got, err := w.base.Eval(statement, w.now)
			if err != nil {
				w.t.Fatalf("%s: %v", statement, err)
			}
			return got
		}
		got := ask()
		asked := fastpath.Without([]fastpath.Path{path}, func() {
			if want := ask(); !reflect.DeepEqual(got, want) {
				w.t.Errorf("%s has another answer without %s", statement, path)
			}
		})
		if !slices.Contains(asked, path) {
			w.t.Errorf("%s does not take the path %s", statement, path)
		}
	}
}

// TestNodeCodes asks while the shards gain texts that others have, and lose texts by an erasure.
func TestNodeCodes(t *testing.T) {
	w := newVisits(t, 4, 5500)
	const patterns = "SELECT CASE WHEN page LIKE '%1_' THEN 'a' WHEN NOT sid ~ 'a.*b' THEN 'b' END, count(*) FROM visit GROUP BY 1"
	check := func() {
		t.Helper()
		w.sameWithout(fastpath.NodeCodes, patterns,
			"SELECT count(*) FROM visit WHERE page ~ '1.*2' OR NOT page LIKE '%3%'",
			"SELECT page, count(*) FROM visit GROUP BY 1",
			"SELECT substr(page, 1, 5), count(DISTINCT page), count(DISTINCT sid) FROM visit GROUP BY 1",
			"SELECT upper(page), count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5",
			"SELECT page, count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5",
			"SELECT sid, sum(n) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5")
	}
	w.judge("SELECT page, count(*) FROM visit WHERE contact IN ('c1', 'c2', 'c3', 'c4', 'c5', 'c6') GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5")
	if w.base.CodeBytes() != 0 {
		t.Error("a statement about a few contacts has made codes")
	}
	w.judge(patterns)
	check()
	if w.base.CodeBytes() == 0 {
		t.Error("no codes are counted")
	}

	for contact := range 60 {
		w.visit(contact, "kiosk", "/p/new/12", 5)
	}
	check()

	for contact := range 100 {
		w.both(func(target oracle.Target) error { return target.Delete(fmt.Sprint("c", contact), w.now) })
	}
	w.both(func(target oracle.Target) error { return target.Retain(w.now) })
	for _, s := range w.base.Shards() {
		if _, err := s.Apply(&change.Change{Parts: []change.Part{&change.Forget{}}}, w.now); err != nil {
			t.Fatal(err)
		}
	}
	check()

	w.base.Shards()[1].Close()
	if left := w.base.CodeBytes(); left != 0 {
		t.Errorf("%d bytes of codes outlast a shard", left)
	}
}

// TestSparseIntegerKeys prunes groups by hashes of their keys, with and without the contact.
func TestSparseIntegerKeys(t *testing.T) {
	w := newVisits(t, 4, 0)
	for range 9000 {
		w.visit(w.rng.IntN(100), fmt.Sprint(w.rng.IntN(30)), "/", 1_000_003*int64(math.Pow(5000, w.rng.Float64()))-5_000_000)
	}
	const top = "SELECT n, count(*), count(DISTINCT contact) FROM visit GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5"
	w.sameWithout(fastpath.TopGroups, top,
		"SELECT n, sid, count(DISTINCT contact) FROM visit GROUP BY 1, 2 ORDER BY 3 DESC LIMIT 90",
		"SELECT n, sum(n) FROM visit WHERE sid <> '3' GROUP BY 1 ORDER BY 2 DESC LIMIT 7",
		"SELECT n, count(*) FROM visit GROUP BY 1 HAVING count(*) >= 6",
		"SELECT contact, n, count(*) FROM visit GROUP BY 1, 2 HAVING count(*) >= 2",
		"SELECT contact, n, page, max(time) FROM visit WHERE sid <> '3' GROUP BY 1, 2, 3 HAVING count(DISTINCT sid) > 2 AND min(n) > 0")
	if made := w.groupsMade(top); made > 100 {
		t.Errorf("%d groups are made of %s", made, top)
	}
}
