package api

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/clustertest/apitest"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/internal/usererror"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

// filledShop is a base of 16 shards, more than an answer opens ahead, whose contacts c0 … have n, an INT, and each an event with the same n.
func filledShop(t *testing.T, contacts int) *Session {
	t.Helper()
	s := serve(t, node.Config{})
	must(t, s, "", "CREATE BASE shop WITH (spread = 16)")
	must(t, s, "shop", "CREATE ATTRIBUTE n INT")
	must(t, s, "shop", "CREATE EVENT seen (n INT)")
	var rows, events strings.Builder
	for i := range contacts {
		fmt.Fprintf(&rows, `{"id":"c%d","n":%d}`+"\n", i, i)
		fmt.Fprintf(&events, `{"contact":"c%d","time":"2026-01-01","n":%d}`+"\n", i, i)
	}
	for target, body := range map[string]string{"contacts": rows.String(), "seen": events.String()} {
		if _, err := s.Ingest(context.Background(), intake.Request{Base: "shop", Target: target, Event: target == "seen", Body: strings.NewReader(body)}); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// TestReadersDuringTypeChanges: who asks while an attribute and a property get other types, again and again, has the whole
// answer under one type or another, and never hears of the change.
func TestReadersDuringTypeChanges(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const contacts = 4000
	s := filledShop(t, contacts)
	stop := make(chan struct{})
	var wg sync.WaitGroup
	reader := func(question string, right func(answer string) bool) {
		wg.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				if got, err := ask(s, "shop", question); err != nil || !right(got) {
					t.Errorf("%s: %.200s, %v", question, got, err)
					return
				}
			}
		})
	}
	lines := func(n int) func(string) bool {
		return func(got string) bool { return strings.Count(got, "\n") == n-1 && !strings.Contains(got, "(null)") }
	}
	reader("COUNT TRY_CAST(n AS INT) >= 0", func(got string) bool { return got == fmt.Sprint(contacts) })
	reader("SELECT id, n FROM contacts", lines(contacts))
	reader("SELECT contact, n FROM seen ORDER BY contact LIMIT 50", lines(50))
	reader("SELECT n, count(*) FROM seen GROUP BY n", lines(contacts))
	reader("SELECT n FROM contacts WHERE id = 'c17'", func(got string) bool { return strings.HasPrefix(got, "17") })
	reader("SHOW CONTACT 'c17'", func(got string) bool {
		return strings.Count(got, "|n|17") == 1 && strings.Contains(got, "|event|seen|n = ")
	})
	for i := range 12 {
		must(t, s, "shop", "ALTER ATTRIBUTE n TYPE "+[]string{"DECIMAL(2)", "TEXT", "INT"}[i%3])
		must(t, s, "shop", "ALTER EVENT seen n TYPE "+[]string{"DECIMAL(2)", "TEXT", "INT"}[i%3])
	}
	close(stop)
	wg.Wait()
}

// slowSink takes its time from the first record on.
type slowSink struct {
	apitest.CompactAnswer
	first func()
}

func (s *slowSink) Record(r arrow.Record) error {
	if s.first != nil {
		s.first()
		s.first = nil
	}
	return s.CompactAnswer.Record(r)
}

// TestChangesUnderAnAnswer: an attribute gets another type, and then is dropped, while an answer that asks for it leaves.
// What is to come of the answer is as it was.
func TestChangesUnderAnAnswer(t *testing.T) {
	t.Parallel()
	const contacts = 4000
	s := filledShop(t, contacts)
	for _, change := range []string{"ALTER ATTRIBUTE n TYPE TEXT", "DROP ATTRIBUTE n"} {
		to := &slowSink{first: func() { must(t, s, "shop", change) }}
		if _, err := s.Query(context.Background(), Request{Base: "shop", Text: "SELECT id, n FROM contacts WHERE n IS NOT NULL"}, to); err != nil || len(to.Rows) != contacts {
			t.Errorf("%s in the middle: %d rows, %v", change, len(to.Rows), err)
		}
	}
}

// TestWritesUnderATypeChange: UPDATE and DELETE FROM change every row once, however the types change under them.
func TestWritesUnderATypeChange(t *testing.T) {
	t.Parallel()
	const contacts = 4000
	s := filledShop(t, contacts)
	must(t, s, "shop", "CREATE ATTRIBUTE visits INT")
	for round := range 4 {
		var wg sync.WaitGroup
		for _, statement := range []string{
			"UPDATE contacts SET visits = visits + 1 WHERE TRY_CAST(n AS INT) >= 0",
			fmt.Sprintf("DELETE FROM seen WHERE TRY_CAST(n AS INT) < %d", 1000*(round+1)),
		} {
			wg.Go(func() {
				want := map[bool]string{true: "4000 contacts updated", false: "1000 events deleted"}[statement[0] == 'U']
				if got, err := ask(s, "shop", statement); got != want {
					t.Errorf("round %d, %s: %q, %v", round, statement, got, err)
				}
			})
		}
		for _, change := range []string{"EVENT seen n TYPE TEXT", "ATTRIBUTE visits TYPE DECIMAL(2)", "ATTRIBUTE n TYPE TEXT", "EVENT seen n TYPE INT", "ATTRIBUTE visits TYPE INT", "ATTRIBUTE n TYPE INT"} {
			must(t, s, "shop", "ALTER "+change)
		}
		wg.Wait()
		if got := must(t, s, "shop", fmt.Sprintf("COUNT visits = %d", round+1)); got != fmt.Sprint(contacts) {
			t.Errorf("round %d: %s contacts were changed once", round, got)
		}
		if got := must(t, s, "shop", "SELECT count(*) FROM seen"); got != fmt.Sprint(contacts-1000*(round+1)) {
			t.Errorf("round %d: %s events are left", round, got)
		}
	}
}

// TestStatementsWiden: statements widen inferred types as rows that are loaded do, and declared ones stay.
func TestStatementsWiden(t *testing.T) {
	t.Parallel()
	s := serve(t, node.Config{})
	must(t, s, "", "CREATE BASE shop")
	must(t, s, "shop", "CREATE ATTRIBUTE declared INT")
	must(t, s, "shop", "UPSERT CONTACT 'a' SET price = 12, age = 41, day = '2026-04-01', declared = 1")
	must(t, s, "shop", "TRACK buy FOR 'a' AT '2026-04-01' (amount = 5)")
	must(t, s, "shop", "UPSERT OBJECT pet 'p' FOR 'a' (age = 3)")
	for statement, want := range map[string]string{
		"UPSERT CONTACT 'b' SET price = 12.50, age = 7":    "; price is DECIMAL(6) now",
		"UPSERT CONTACT 'b' SET day = '2026-04-01 10:00'":  "; day is TIMESTAMP now",
		"TRACK buy FOR 'b' AT '2026-04-01' (amount = 0.5)": "; amount is DECIMAL(6) now",
		"UPSERT OBJECT pet 'q' FOR 'a' (age = '007')":      "; age is TEXT now",
	} {
		if got := must(t, s, "shop", statement); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q does not end in %q", statement, got, want)
		}
	}
	must(t, s, "shop", "UPSERT CONTACT 'a' SET price = price + 0.125")
	if got := must(t, s, "shop", "SELECT id, price, age, sum(buy.amount) FROM contacts ORDER BY id"); got != "a|12.125|41|5\nb|12.5|7|0.5" {
		t.Error(got)
	}
	for _, statement := range []string{"UPSERT CONTACT 'a' SET declared = 1.5", "UPSERT CONTACT 'a' SET declared = declared + 0.5"} {
		if got, err := ask(s, "shop", statement); err == nil {
			t.Errorf("%s: %s", statement, got)
		}
	}
}

// Drivers repeat a statement that fails with 40001, and untilCurrent binds one again only after a conflict.
func TestConflictAfterSomeRowsIsNoSerializationFailure(t *testing.T) {
	for advice, want := range map[string]string{updateAdvice: "40003", otherRowsAdvice: "40003", repeatableAdvice: ""} {
		got := usererror.Of(partialError(diag.New(diag.Conflict, diag.Span{}, "changed"), 1, "row", "updated", advice), "statement")
		if got.Code != diag.Conflict || got.SQLState != want {
			t.Errorf("with the advice %q, the code is %s and the SQLSTATE %q", advice, got.Code, got.SQLState)
		}
	}
}
