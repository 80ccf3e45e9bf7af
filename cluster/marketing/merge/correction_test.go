package merge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
)

// TestCorrectionAtEveryPoint crashes a merge, corrects an event whose mail waits, and finishes the merge.
func TestCorrectionAtEveryPoint(t *testing.T) {
	s := newShop(t, "")
	s.ask("CREATE TRIGGER t ON EVENT visit AFTER 1d POST 'https://receiver.invalid/'; PAUSE TRIGGER t")
	// The sender has taken the ledgers over once it has read an event.
	s.ask("TRACK visit FOR 'first'")
	for s.ask("SHOW HELD OF TRIGGER t") == "" {
		time.Sleep(5 * time.Millisecond)
	}
	sch, _ := s.node.Schema("shop")
	visit, _ := sch.Event("visit")
	for point, crashed := 0, true; crashed && !t.Failed(); point++ {
		s.pair++
		s.ask("TRACK visit FOR 'anon@' ID 'v' (n = 1); TRACK visit FOR 'anon@' (n = 2)")
		_, err := s.merge(&disturbed{Node: s.node, left: point, do: crash}, "anon@", "known@")
		crashed = err != nil
		correction := &change.Track{Event: visit.ID, Corrects: true, Times: []int64{1000}, EventIDs: []uint64{xxh3.HashString("v")}}
		correction.IDs.AppendString(s.ask("SELECT id FROM contacts WHERE id IN ('anon@', 'known@') ORDER BY id LIMIT 1"))
		if _, err := s.node.Write(t.Context(), sch, &change.Change{Parts: []change.Part{correction}}, node.Batch{}); err != nil {
			t.Fatal(err)
		}
		s.mustMerge()
		s.is("SELECT count(*), sum(n) FROM visit WHERE contact = 'known@'", "2 2")
	}
	held := s.ask("SHOW HELD OF TRIGGER t")
	if strings.Count(held, "waiting") != 2*s.pair+1 || strings.Contains(held, "anon") {
		t.Errorf("want two mails to wait for each of %d targets: %s", s.pair, held)
	}
}

// TestChangesOfTheSourceAtEveryPoint holds that the target ends as if the merge had come after the changes.
func TestChangesOfTheSourceAtEveryPoint(t *testing.T) {
	s := newShop(t, "")
	changeSource := func() {
		s.ask(`UPSERT CONTACT 'anon@' SET opt_in = FALSE, phone = NULL, country = 'FR', tags = ('d'); ALTER SEGMENT listed REMOVE 'anon@';
			UPSERT OBJECT pet 'p' FOR 'anon@' (name = 'new'); UPSERT OBJECT pet 'q' FOR 'anon@' (name = 'Max'); DELETE OBJECT pet 'r' FOR 'anon@';
			DELETE FROM sale WHERE contact = 'anon@'; TRACK sale FOR 'anon@' AT '2026-01-02' (no = 'x', amount = 200);
			TRACK sale FOR 'anon@' AT '2026-01-02' (no = 'y', amount = 20); TRACK sale FOR 'anon@' AT '2026-01-03' (no = 'z', amount = 40)`)
	}
	for _, setUp := range []string{"COUNT", "CREATE SOURCE site TRACKING"} { // the latter gives values their write times
		s.ask(setUp)
		for _, outcome := range []error{nil, errCrash} {
			for point := 0; !t.Failed(); point++ {
				s.pair++
				s.ask(`UPSERT CONTACT 'known@' SET country = 'DE', tags = ('b', 'c'); UPSERT OBJECT pet 'p' FOR 'known@' (name = 'Tom');
					TRACK sale FOR 'known@' (no = 'x', amount = 5);
					UPSERT CONTACT 'anon@' SET opt_in = TRUE, phone = '1', country = 'DE', tags = ('a', 'c'); ALTER SEGMENT listed ADD 'anon@';
					UPSERT OBJECT pet 'q' FOR 'anon@' (name = 'Rex'); UPSERT OBJECT pet 'r' FOR 'anon@' (name = 'Bo');
					TRACK sale FOR 'anon@' AT '2026-01-02' (no = 'x'); TRACK sale FOR 'anon@' AT '2026-01-02' (no = 'y'); TRACK sale FOR 'anon@' (no = 'z')`)
				changed := false
				_, _ = s.merge(&disturbed{Node: s.node, left: point, do: func() error {
					changed = s.ask("COUNT id = 'anon@'") == "1"
					if changed {
						changeSource()
					}
					return outcome
				}}, "anon@", "known@")
				s.mustMerge()
				if !changed {
					break
				}
				s.is("SELECT opt_in, phone IS NULL, country, tags, IN SEGMENT listed, count(sale), sum(sale.amount) = 65 FROM contacts WHERE id = 'known@'",
					`false true DE ["b","c","d"] false 3 true`)
				s.is("SELECT name FROM pet WHERE contact = 'known@' ORDER BY id", "Tom Max")
			}
		}
	}
}

func TestCopiesOfEventsFollowTheSourceAtEveryPoint(t *testing.T) {
	s := newShop(t, "")
	for _, edit := range []string{
		"DELETE FROM bill@ WHERE contact = 'anon@' AND no = 1; TRACK bill@ FOR 'anon@' AT '2026-01-02' (no = 1, total = 11)",
		"DELETE FROM bill@ WHERE contact = 'anon@' AND no = 1; TRACK bill@ FOR 'anon@' AT '2026-01-03' (no = 1, total = 11)",
		`TRACK bill@ FOR 'known@' AT '2026-01-02' (no = 1, total = 10); DELETE FROM bill@ WHERE contact = 'anon@' AND no = 1;
			TRACK bill@ FOR 'anon@' AT '2026-01-02' (no = 3, total = 1)`,
		"ALTER EVENT bill@ total TYPE DECIMAL(2); TRACK bill@ FOR 'known@' (no = 3, total = 1)",
	} {
		for point := 0; !t.Failed(); point++ {
			s.pair++
			s.ask(`CREATE EVENT bill@ (no INT, total INT);
				TRACK bill@ FOR 'anon@' AT '2026-01-02' (no = 1, total = 10); TRACK bill@ FOR 'anon@' AT '2026-01-02' (no = 2, total = 20)`)
			_, _ = s.merge(&disturbed{Node: s.node, left: point, do: crash}, "anon@", "known@")
			if s.ask("COUNT id = 'anon@'") == "0" {
				break
			}
			s.ask(edit)
			for again := 0; s.ask("COUNT id = 'anon@'") == "1" && again < 50; again++ {
				_, _ = s.merge(&disturbed{Node: s.node, left: again, do: crash}, "anon@", "known@")
			}
			s.mustMerge()
			s.is("SELECT sum(total) = 31 FROM bill@", "true")
		}
	}
}
