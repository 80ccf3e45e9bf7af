package load

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/tabular"
)

func TestTheNextNightKeepsMergesAndErasures(t *testing.T) {
	for _, options := range []string{"", " WITH (rows = 'overlap')", " WITH (replace_since = '2026-01-01')", " WITH (key = (no))"} {
		t.Run(options, func(t *testing.T) {
			s := newShop(t)
			rows := "contact,time,no\na,2026-01-05,1\nb,2026-01-05,2\nx,2026-01-05,3\nold-x,2026-01-05,4\ngone,2026-01-05,5\n"
			s.file("o.csv", rows)
			s.says("COPY e FROM '@/o.csv'", "5 rows in")
			s.ask("MERGE CONTACT 'a' INTO 'b'")
			s.ask("MERGE CONTACT 'old-x' INTO 'x'")
			s.ask("DELETE CONTACT 'x' NOW")
			s.ask("DELETE CONTACT 'gone'")
			s.file("o.csv", rows+"c,2026-01-06,6\n")
			s.says("COPY e FROM '@/o.csv' WITH (dry_run)", "2 new, 2 already in", "2 rejected")
			s.says("COPY e FROM '@/o.csv'"+options, "2 new, 2 already in", "was erased", "1 row has the id of a merged contact")
			s.is("SELECT contact, no FROM e ORDER BY no", "b,1\nb,2\ngone,5\nc,6")
			s.is("COUNT", "3")
		})
	}
}

func TestAFileOfContactsBringsNobodyBackUnasked(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT 'a' SET opt_in = true", "UPSERT CONTACT 'b' SET opt_in = false", "MERGE CONTACT 'a' INTO 'b'",
		"DELETE CONTACT 'x' NOW", "DELETE CONTACT 'y' NOW SUPPRESS (id)", "DELETE CONTACT 'z' NOW", "DELETE CONTACT 'w' NOW")
	s.file("c.csv", "id,opt_in,city\na,true,Bonn\nx,true,\ny,true,\nz,true,\n")
	s.says("COPY contacts FROM '@/c.csv'", "3 rejected", "only empty attributes")
	s.is("SELECT id, opt_in, city FROM contacts", "b,false,Bonn")

	s.says("CREATE STATIC SEGMENT listed FROM '@/c.csv'")
	s.is("SELECT id FROM contacts WHERE IN SEGMENT listed", "b")

	s.ask("UPSERT CONTACT 'x' SET opt_in = false")
	s.ask("UNSUPPRESS (id = 'y')")
	s.says("COPY contacts FROM '@/c.csv'", "1 rejected")
	s.is("SELECT id FROM contacts WHERE opt_in ORDER BY id", "x\ny")

	s.says("COPY contacts FROM '@/c.csv' WITH (reuse_ids)")
	s.file("new.csv", "id,created_at\nw,"+time.Now().Add(time.Hour).Format(time.RFC3339)+"\n")
	s.says("COPY contacts FROM '@/new.csv'")
	s.is("SELECT id FROM contacts ORDER BY id", "a\nb\nw\nx\ny\nz")
}

func TestLaterBlocksFollowMergesToo(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT 'a' SET n = 1", "MERGE CONTACT 'a' INTO 'b'", "DELETE CONTACT 'x' NOW",
		"UPSERT CONTACT 'anon:d' SET n = 1", "MERGE CONTACT 'anon:d' INTO 'b'")
	s.file("o.csv", "contact,time\n"+strings.Repeat("c,2026-01-01\n", 2*tabular.BatchRows)+"a,2026-01-01\nx,2026-01-01\nanon:d,2026-01-01\n")
	s.says("COPY e FROM '@/o.csv' AGAIN", "1 rejected")
	s.is("SELECT id, count(e) FROM contacts WHERE id <> 'c'", "b,2")
}

func TestIDsOfOtherContactsAreAskedAbout(t *testing.T) {
	s := newShop(t, "CREATE EVENT e (no INT) ID no")
	s.file("o.csv", "contact,time,no\na,2026-01-05,1\na,2026-01-05,2\na,2026-01-05,3\n")
	s.says("COPY e FROM '@/o.csv'")
	s.file("o.csv", "contact,time,no\na,2026-01-05,1\nb,2026-01-05,2\nc,2026-01-07,3\nb,2026-01-05,4\n")
	s.says("COPY e FROM '@/o.csv' WITH (dry_run)", "error:", "2 new rows have ids that another contact has, first line 3")
	s.says("COPY e FROM '@/o.csv' WITH (replace_by_id)", "error:", "2 new rows have ids that another contact has")
	s.says("COPY e FROM '@/o.csv' WITH (replace_by_id, accept = 'shared_keys')", "3 new")
	s.says("COPY e FROM '@/o.csv' WITH (replace_since = '2026-01-01')")
	s.is("SELECT contact FROM e ORDER BY no", "a\nb\nc\nb")
}

func TestRedirectedOrderStaysWhenItsIDReturns(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT 'a' SET n = 1", "UPSERT CONTACT 'b' SET n = 1", "MERGE CONTACT 'b' INTO 'a'")
	s.later.Add(time.Hour.Milliseconds())
	order := func(no int) string {
		return fmt.Sprintf("b,%s,%d\n", time.Now().Add(time.Duration(no)*time.Minute).UTC().Format(time.RFC3339), no)
	}
	first, second := "contact,time,no\n"+order(1), order(2)
	s.file("o.csv", first)
	s.says(copyBuy + " WITH (rows = 'repeat')")
	s.file("o.csv", first+second)
	s.says(copyBuy + " WITH (rows = 'repeat', dry_run)")
	s.ask("TRACK visit FOR 'b'")
	s.says(copyBuy + " WITH (rows = 'repeat')")
	s.is("SELECT contact, no FROM buy ORDER BY no", "a,1\nb,2")
}

func TestARowUnderAMergedIDCanWithdrawConsent(t *testing.T) {
	s := newShop(t)
	night := func(consent, reachable string) {
		t.Helper()
		s.file("c.csv", "id,email,ok\n1,x@example.com,true\n2,y@example.com,"+consent+"\n3,z@example.com,true\n")
		s.says("COPY contacts FROM '@/c.csv' AGAIN")
		s.ask("CREATE CHANNEL IF NOT EXISTS mail ADDRESS email CONSENT (ok)")
		s.is("COUNT REACHABLE BY mail", reachable)
	}
	night("true", "3")
	s.ask("MERGE CONTACT '2' INTO '1'")
	s.ask("MERGE CONTACT '3' INTO '1'")
	night("", "1")
	night("false", "0")
	night("true", "0") // a redirected row never opts in
	night("false", "0")
	s.ask("SUBSCRIBE CONTACT '1' TO mail")
	night("false", "1")
}

func TestARedirectedObjectYieldsToTheTargetsRow(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE OBJECT pet (n INT, name TEXT)", "UPSERT CONTACT 'a' SET x = 1", "UPSERT CONTACT 'b' SET x = 1", "MERGE CONTACT 'a' INTO 'b'")
	const own, redirected = "b,1,2,Rex\n", "a,1,1,Tom\n"
	for night, rows := range []string{own + redirected, redirected + own, own + strings.Repeat("c,1,1,\n", tabular.BatchRows) + redirected} {
		s.file("o.csv", fmt.Sprintf("contact,id,n,name\n%sa,2,%d,Kit\n", rows, night))
		s.says("COPY pet FROM '@/o.csv'")
		s.is("SELECT n, name FROM pet WHERE contact = 'b' ORDER BY id", fmt.Sprintf("2,Rex\n%d,Kit", night))
	}
}

// The block with the yes is still on its way when the rejected no is read.
func TestRejectedOptOutFollowsEarlierBlocks(t *testing.T) {
	s := newShop(t)
	s.ask("CREATE ATTRIBUTE email TEXT")
	s.ask("CREATE ATTRIBUTE ok BOOL")
	s.ask("CREATE ATTRIBUTE age INT")
	s.ask("CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	s.file("c.csv", "id,email,ok,age\n"+strings.Repeat("a,a@example.com,true,1\n", tabular.BatchRows)+"a,a@example.com,false,many\n")
	s.says("COPY contacts FROM '@/c.csv' ON ERROR SKIP")
	s.is("COUNT REACHABLE BY mail", "0")
}
