package identity_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/testseed"
)

func TestErasureReachesEveryID(t *testing.T) {
	deletions := map[string][]string{
		"at once":             nil,
		"after DELETE FROM":   {"DELETE FROM contacts WHERE id = 'secret-u'"},
		"after two deletions": {"DELETE CONTACT 'secret-u'", "UPSERT CONTACT 'secret-u' SET n = 1", "DELETE CONTACT 'secret-u'"},
	}
	for name, deletion := range deletions {
		for _, hasSource := range testseed.Sample(t, []bool{false, true}) {
			t.Run(fmt.Sprint(name, ", source ", hasSource), func(t *testing.T) {
				s := newShop(t, 1, "UPSERT CONTACT 'other' SET n = 1")
				for _, id := range []string{"secret-1", "secret-2", "secret-3", "anon:secret-d"} {
					s.do("UPSERT CONTACT '"+id+"' SET email = 'secret@example.com'", "TRACK visit FOR '"+id+"' (url = '/secret')")
				}
				beforeMerges := s.backUp()
				s.do("MERGE CONTACT 'secret-1' INTO 'secret-2'", "MERGE CONTACT 'secret-2' INTO 'secret-u'", "MERGE CONTACT 'secret-3' INTO 'secret-u'")
				if hasSource {
					s.do("CREATE SOURCE site TRACKING")
					s.logIn("anon:secret-d", "secret-u")
				} else {
					s.do("MERGE CONTACT 'anon:secret-d' INTO 'secret-u'")
				}
				_, err := s.registry(0).Claim(t.Context(), []identity.Key{identity.Customer("stripe", "secret-cus")}, []string{"secret-u"})
				s.must(err)
				shown := s.do("SHOW CONTACT 'secret-u'")
				for _, row := range []string{"id former secret-1", "id former secret-3", "id device anon:secret-d", "id stripe secret-cus"} {
					if !strings.Contains(shown, row) {
						t.Errorf("SHOW CONTACT lacks %q:\n%s", row, shown)
					}
				}
				s.do(deletion...)
				beforeErasure := s.backUp()

				s.erases("DELETE CONTACT 'secret-u' NOW SUPPRESS (id)", "secret")
				for _, backup := range []string{beforeMerges, beforeErasure} {
					restored := s.restore(backup)
					restored.want("SELECT id FROM contacts", "other")
					restored.wantGone("secret")
					restored.wantSuppressed("UPSERT CONTACT 'secret-1' SET n = 1")
					restored.want("UNSUPPRESS (id = 'stripe:secret-cus')", "1 suppression lifted")
				}
			})
		}
	}
}

func TestErasureSparesWhoHasTakenAFormerID(t *testing.T) {
	s := newShop(t, 1, "UPSERT CONTACT 'old' SET email = 'secret@example.com'")
	ofFirst := s.backUp()
	s.do("MERGE CONTACT 'old' INTO 'new'", "UPSERT CONTACT 'old' SET email = 'second@example.com'")
	ofSecond := s.backUp()
	s.erases("DELETE CONTACT 'new' NOW SUPPRESS (id)", "secret")
	s.do("UPSERT CONTACT 'old' SET n = 1")
	s.want("SELECT id, email FROM contacts", "old second@example.com")
	s.restore(ofFirst).want("COUNT", "0")
	s.restore(ofSecond).want("SELECT id, email FROM contacts", "old second@example.com")
}

func TestErasureOfFormerIDsReachesANodeThatWasDown(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts three nodes")
	}
	s := newShop(t, 3, "UPSERT CONTACT 'secret-old' SET email = 'secret@example.com'", "MERGE CONTACT 'secret-old' INTO 'secret-new'")
	s.cluster.Settle()
	s.cluster.Stop(2)
	if _, err := s.try("DELETE CONTACT 'secret-new' NOW"); err == nil {
		t.Fatal("the erasure succeeds while a node is down")
	}
	s.cluster.Restart(2)
	s.cluster.Settle()
	s.do("DELETE CONTACT 'secret-new' NOW")
	s.wantGone("secret")
}

func TestErasureReachesDefinitionsThatAreGone(t *testing.T) {
	const quoted = "email = 'secret@example.com'"
	for name, statements := range map[string][]string{
		"replaced live segment": {"CREATE LIVE SEGMENT s AS " + quoted, "CREATE OR REPLACE LIVE SEGMENT s AS n = 1"},
		"dropped live segment":  {"CREATE LIVE SEGMENT s AS " + quoted, "DROP SEGMENT s"},
		"after another erasure": {"CREATE LIVE SEGMENT s AS " + quoted, "DELETE CONTACT 'b' NOW", "DROP SEGMENT s"},
		"dropped segment":       {"CREATE SEGMENT s AS " + quoted, "DROP SEGMENT s"},
		"named value":           {"CREATE ATTRIBUTE v AS " + quoted, "CREATE OR REPLACE ATTRIBUTE v AS n = 1"},
		"live named value":      {"CREATE ATTRIBUTE v AS " + quoted, "CREATE LIVE SEGMENT s AS v", "CREATE OR REPLACE ATTRIBUTE v AS n = 1"},
		"trigger":               {"CREATE EVENT e (n INT)", "CREATE TRIGGER t ON EVENT e WHERE " + quoted + " POST 'http://127.0.0.1:9/'", "DROP TRIGGER t"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, 1, "UPSERT CONTACT 'a' SET n = 1, "+quoted)
			s.do(statements...)
			s.erases("DELETE CONTACT 'a' NOW SUPPRESS (email)", "secret")
		})
	}
}

func TestSuppressionOutlastsRenames(t *testing.T) {
	s := newShop(t, 1, "UPSERT CONTACT 'a' SET mail = 'a@example.com', email2 = 'b@example.com'")
	beforeRename := s.backUp()
	s.do("RENAME ATTRIBUTE mail TO email", "DELETE CONTACT 'a' NOW SUPPRESS (email, email2)")
	s.do("DROP ATTRIBUTE email", "RENAME ATTRIBUTE email2 TO email")
	s.wantSuppressed("UPSERT CONTACT 'z' SET email = 'a@example.com'")
	s.wantSuppressed("UPSERT CONTACT 'z' SET email = 'b@example.com'")
	s.restore(beforeRename).wantSuppressed("UPSERT CONTACT 'z' SET mail = 'a@example.com'")

	s.do("UNSUPPRESS (email = 'a@example.com')", "UPSERT CONTACT 'z' SET email = 'a@example.com'")
	s.restore(beforeRename).do("UPSERT CONTACT 'z' SET mail = 'a@example.com'")
}

func TestErasureLeavesOnlyKeyedHashes(t *testing.T) {
	testseed.SkipIfQuick(t)
	s := newShop(t, 1, "CREATE SOURCE site TRACKING", "UPSERT CONTACT 'old' SET n = 1", "MERGE CONTACT 'old' INTO 'new'", "DELETE CONTACT 'deleted'")
	before := s.backUp()
	s.do("DELETE CONTACT 'new' NOW", "DELETE CONTACT 'second' NOW")
	for _, s := range []*shop{s, s.restore(before), s.restore(s.backUp())} {
		pasts, err := s.registry(0).Pasts(t.Context(), []string{"old", "new", "second"})
		s.must(err)
		for _, id := range []string{"old", "new", "second", "deleted"} {
			unkeyed := change.TombstoneKey([]byte(id))
			s.wantGone(string(binary.AppendUvarint(nil, unkeyed)))
			s.wantGone(string(binary.LittleEndian.AppendUint64(nil, unkeyed)))
			erased, err := s.registry(0).WereErased(t.Context(), []identity.Ref{{ID: id, Earliest: 1}})
			s.must(err)
			if !erased[0] || id != "deleted" && !pasts[id].Deletion.Lasting {
				t.Errorf("the tombstone of %q is not found", id)
			}
		}
	}
}
