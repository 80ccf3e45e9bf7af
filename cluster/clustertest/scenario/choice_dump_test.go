package scenario_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
)

// remake replaces the base by the one that its dump makes, whose own dump must be the same.
func (f *mailing) remake() {
	f.Helper()
	script := f.do("SHOW DEFINITIONS")
	f.do("DROP BASE shop; " + strings.NewReplacer("USE shop;\n", "", ";\n", "; ").Replace(strings.TrimSpace(script)))
	if again := f.do("SHOW DEFINITIONS"); again != script || strings.Contains(script, "@") {
		f.Fatalf("the script\n%s\nmakes a base with\n%s", script, again)
	}
}

func TestRefusalsAreInDumps(t *testing.T) {
	f := newMailing(t)
	f.do("UPSERT CONTACT 'a' SET email = 'a@x'; CREATE EVENT bye WITH (role = unsubscribed); TRACK bye FOR 'b'; CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
	f.do("UNSUBSCRIBE CONTACT 'a' FROM mail; UPSERT CONTACT 'a' SET email = 'new@x'; UPSERT CONTACT 'd' SET email = 'other@x'; UNSUBSCRIBE CONTACT 'd' FROM mail")
	f.warns("UNSUBSCRIBE ADDRESS 'c@x' FROM mail", "1 address matches no contact")
	f.remake()
	f.do("INSERT INTO contacts (id, email) VALUES ('a', 'new@x'), ('b', 'b@x'), ('c', 'c@x'), ('d', 'd@x'); CREATE CHANNEL push ADDRESS id CONSENT (TRUE)")
	f.reaches("d")
	f.answers("SELECT id FROM contacts WHERE NOT REACHABLE BY push", "b")
	f.refuses("UNSUBSCRIBE ADDRESS 'muster-choices:1:AAAA' FROM mail", "not a row of refusals")
}

func TestDumpKeepsTheNoThatAMergeHasDropped(t *testing.T) {
	f := newMailing(t)
	const target = "UPSERT CONTACT 'b' SET email = 'b@x', ok = TRUE"
	f.do(target + "; UPSERT CONTACT 'a' SET email = 'a@x', ok = FALSE; CREATE CHANNEL mail ADDRESS email CONSENT (ok); MERGE CONTACT 'a' INTO 'b'")
	f.remake()
	f.do(target)
	f.answers("COUNT REACHABLE BY mail", "0")
}

func TestDumpKeepsTheWithdrawalOfAMergedContact(t *testing.T) {
	f := newMailing(t)
	const target = "UPSERT CONTACT 'b' SET email = 'b@x', ok = TRUE"
	f.do(target + "; UPSERT CONTACT 'a' SET email = 'a@x', ok = TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (ok) WITH (consent_scope = 'contact')")
	f.do("UPSERT CONTACT 'a' SET ok = FALSE; MERGE CONTACT 'a' INTO 'b'")
	f.remake()
	f.do(target)
	f.answers("COUNT REACHABLE BY mail", "0")
}

// A take-back that found no choices would be acknowledged, and the base's restore would bring them back.
func TestChoicesOfADroppedBaseAreNotListedAsNone(t *testing.T) {
	f := newMailing(t)
	f.do("UPSERT CONTACT 'a' SET email = 'a@x'; CREATE CHANNEL mail ADDRESS email CONSENT (TRUE); UNSUBSCRIBE CONTACT 'a'")
	sch, _ := f.node.Schema("shop")
	f.do("DROP BASE shop")
	reserve := func(int64) error {
		t.Error("the listing goes on without the base's rows")
		return nil
	}
	if _, err := consent.Of(f.node, sch).List(t.Context(), consent.Selection{}, reserve); !errors.Is(err, node.ErrBaseDropped) {
		t.Errorf("got %v", err)
	}
}

func TestDumpKeepsATakeBackOnOneChannel(t *testing.T) {
	f := newMailing(t)
	const load = "CREATE ATTRIBUTE IF NOT EXISTS email TEXT; INSERT INTO contacts (id, email) VALUES ('a', 'a@x'), ('b', 'b@x'), ('c', 'c@x')"
	f.do(load + "; CREATE CHANNEL mail ADDRESS email CONSENT (TRUE); CREATE CHANNEL offers ADDRESS email CONSENT (TRUE)")
	f.do("UNSUBSCRIBE ADDRESS 'a@x', 'b@x', 'c@x'; DELETE FROM channel_choices WHERE channel = 'mail' AND contact = 'a'; SUBSCRIBE CONTACT 'b' TO mail")
	f.remake()
	f.do(load)
	f.reaches("a", "b")
	f.answers("COUNT REACHABLE BY offers", "0")
	f.do("UPDATE contacts SET email = id || '@new' WHERE TRUE")
	f.reaches("a", "b")
	f.answers("COUNT REACHABLE BY offers", "0")
}

func TestDumpedRefusalsFollowReloadedContacts(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE ATTRIBUTE email TEXT")
	f.do(`INSERT INTO contacts (id, email) VALUES ('stays', 'stays@x'), ('neighbour', 'stays@x'), ('moves', 'old@x'), ('source', 'source@x'),
		('target', 'target@x'), ('returns', 'returns@x'), ('reused', 'reused@x'), ('overruled', 'overruled@x'), ('other', 'home@x')`)
	f.do("CREATE CHANNEL mail ADDRESS email CONSENT (TRUE); UNSUBSCRIBE CONTACTS WHERE (id NOT IN ('neighbour', 'target', 'other'))")
	f.pass(time.Minute)
	f.do("MERGE CONTACT 'source' INTO 'target'; SUBSCRIBE CONTACT 'returns' TO mail; SUBSCRIBE CONTACT 'other' TO mail")
	f.do("UPSERT CONTACT 'moves' SET email = 'moves@x'; UPSERT CONTACT 'overruled' SET email = 'home@x'")
	f.reaches("other", "returns")
	f.remake()
	f.remake() // no contact is loaded yet
	f.do(`INSERT INTO contacts (id, email) VALUES ('stays', 'stays@x'), ('neighbour', 'stays@x'), ('moves', 'moves@x'), ('target', 'target@x'),
		('returns', 'returns@x'), ('reused', 'somebody.else@x'), ('overruled', 'home@x'), ('other', 'home@x')`)
	f.reaches("other", "returns", "reused")
	f.do("UPDATE contacts SET email = id || '@new' WHERE TRUE")
	f.reaches("neighbour", "other", "returns", "reused")
	f.do("DELETE FROM channel_choices WHERE contact = 'stays'; SUBSCRIBE CONTACT 'moves' TO mail")
	f.reaches("moves", "neighbour", "other", "returns", "reused", "stays")
}

func TestDumpedRefusalsFindContactsThatAreThereAlready(t *testing.T) {
	for _, first := range []string{"", "; CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)"} {
		t.Run(first, func(t *testing.T) {
			f := newMailing(t)
			const load = "CREATE ATTRIBUTE IF NOT EXISTS email TEXT; INSERT INTO contacts (id, email) VALUES ('a', 'a@x'), ('b', 'b@x')"
			const channel = "CREATE OR REPLACE CHANNEL mail ADDRESS email CONSENT (TRUE)"
			f.do(load + "; " + channel + "; UNSUBSCRIBE CONTACT 'a' FROM mail; UNSUBSCRIBE CONTACT 'b'")
			f.do("DELETE FROM channel_choices WHERE channel = 'mail' AND contact = 'b'")
			script := f.do("SHOW DEFINITIONS")
			f.do("DROP BASE shop; CREATE BASE shop; " + load + first)
			for statement := range strings.SplitSeq(script, ";\n") {
				if strings.HasPrefix(statement, "UNSUBSCRIBE") {
					f.do(statement)
				}
			}
			f.do(channel + "; UPDATE contacts SET email = id || '@new' WHERE TRUE")
			f.reaches("b")
		})
	}
}

func TestDumpedWithdrawalInEventsEndsWithALaterYes(t *testing.T) {
	f := newMailing(t)
	const answers = "TRACK answer FOR 'a' AT '2020-01-01' (given = TRUE); TRACK answer FOR 'a' AT '2020-02-01' (given = FALSE)"
	f.do("UPSERT CONTACT 'a' SET email = 'a@x'; CREATE EVENT answer (given BOOL); CREATE CHANNEL mail ADDRESS email CONSENT (last(answer).given); " + answers)
	f.remake()
	f.do("UPSERT CONTACT 'a' SET email = 'a@x'; TRACK answer FOR 'a' AT '2020-01-01' (given = TRUE)")
	f.answers("COUNT REACHABLE BY mail", "0")
	f.do("TRACK answer FOR 'a' AT '2020-03-01' (given = TRUE)")
	f.reaches("a")
}

func TestDumpedWithdrawalClosesTheAddressThatItsContactLeaves(t *testing.T) {
	f := newMailing(t)
	const load = "UPSERT CONTACT 'twin' SET email = 'a@x', ok = TRUE; UPSERT CONTACT 'a' SET email = 'a@x', ok = "
	f.do(load + "TRUE; CREATE CHANNEL mail ADDRESS email CONSENT (ok); UPSERT CONTACT 'a' SET ok = FALSE")
	f.remake()
	f.do(load + "FALSE; UPSERT CONTACT 'a' SET email = 'new@x'")
	f.answers("COUNT REACHABLE BY mail", "0")
	f.do("UPSERT CONTACT 'a' SET ok = TRUE")
	f.reaches("a", "twin")
}

// 0.3.0 has written these statements. The address a@x has left mail, and the contact b, who had no address, all channels.
func TestDumpOfThePreviousReleaseIsRead(t *testing.T) {
	f := newMailing(t)
	const ofB = "'muster-choices:-1573588911311429904:gQAEAJqKxayvNIDQm_P1LZDC2Inx2KDrFQAMdW5zdWJzY3JpYmVkAAA'"
	const ofA = "'muster-choices:2628294519812776474:gQAEAM2KxayvNIDQm_P1LQAADHVuc3Vic2NyaWJlZAAA'"
	f.do("UNSUBSCRIBE ADDRESS " + ofB + ` FROM "All channels"; UNSUBSCRIBE ADDRESS ` + ofB + ", " + ofA + " FROM mail")
	f.do("CREATE ATTRIBUTE email TEXT; CREATE CHANNEL mail ADDRESS email CONSENT (TRUE); CREATE CHANNEL offers ADDRESS email CONSENT (TRUE)")
	f.do("INSERT INTO contacts (id, email) VALUES ('a', 'a@x'), ('b', 'b@x'), ('c', 'c@x')")
	f.reaches("c")
	f.answers("SELECT id FROM contacts WHERE REACHABLE BY offers ORDER BY id", "a", "c")
}
