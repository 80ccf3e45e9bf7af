package load

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func requestHas(r *http.Request, text string) bool {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return strings.Contains(r.URL.RawQuery, text) || bytes.Contains(body, []byte(text))
}

// before runs statements once, ahead of the first request that has a text in its URL or its body.
func (s *shop) before(text string, statements ...string) {
	var once sync.Once
	s.t.Cleanup(func() { once.Do(func() { s.t.Errorf("no request had %s", text) }) })
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if requestHas(r, text) {
			once.Do(func() {
				for _, statement := range statements {
					s.ask(statement)
				}
			})
		}
		handler.ServeHTTP(w, r)
	})
}

const (
	firstBlock = "load="
	fivePeople = "INSERT INTO contacts (id) VALUES ('a'), ('b'), ('c'), ('d'), ('e')"
)

var departures = []string{
	"MERGE CONTACT 'a' INTO 'via'", "MERGE CONTACT 'via' INTO 'b'", "MERGE CONTACT 'd' INTO 'c'", "DELETE CONTACT 'c' NOW", "UPSERT CONTACT 'c'",
}

func TestARunningCopyBringsNobodyBack(t *testing.T) {
	t.Parallel()
	var events strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&events, "%c,2026-01-05,%d\n", 'a'+i%5, i)
	}
	for target, c := range map[string]struct{ file, leftOut, value, want string }{
		"buy":      {"contact,time,n\n" + events.String(), "4,000 rows", "count(buy)", "b,4000\nc,0\ne,2000"},
		"contacts": {"id,n\nb,2\na,1\nc,3\nd,4\ne,5\n", "2 rows", "n", "b,2\nc,\ne,5"},
		"card":     {"contact,id,n\na,k,1\nc,k,3\nd,k,4\ne,k,5\n", "2 rows", "count(card)", "b,1\nc,0\ne,1"},
	} {
		s := newShop(t, fivePeople, "CREATE OBJECT card (n INT)")
		s.file("rows.csv", c.file)
		s.before(firstBlock, departures...)
		s.says("COPY "+target+" FROM '@/rows.csv'", c.leftOut+" left out for an erasure")
		s.is("SELECT id, "+c.value+" FROM contacts ORDER BY id", c.want)
	}
}

func TestAMergeAtAnyStepOfACorrectionKeepsEachOrderOnce(t *testing.T) {
	t.Parallel()
	const byKey, byRange = "rows = 'corrected', key = (no)", "replace_since = '2026-01-01'"
	for _, c := range [][2]string{
		{byKey, `"kind":"pasts"`}, {byKey, `"kind":"events"`}, {byKey, firstBlock},
		{byRange, `"kind":"events"`}, {byRange, `"kind":"list"`}, {byRange, firstBlock},
	} {
		t.Run(c[0]+c[1], func(t *testing.T) {
			s := newShop(t, fivePeople, "MERGE CONTACT 'd' INTO 'e'")
			s.file("old.csv", "contact,time,no,total\na,2026-01-05,1,10\na,2026-01-06,2,20\nb,2026-01-07,3,30\n")
			s.file("new.csv", "contact,time,no,total\na,2026-01-05,1,10\na,2026-01-06,2,21\nb,2026-01-07,3,30\na,2026-01-08,4,40\n")
			s.says("COPY buy FROM '@/old.csv'", "3 rows in")
			s.before(c[1], "MERGE CONTACT 'a' INTO 'b'")
			s.says("COPY buy FROM '@/new.csv' WITH ("+c[0]+")", "1 new, 2 already in, 1 replaced")
			s.is("SELECT contact, total FROM buy ORDER BY no", "b,10\nb,21\nb,30\nb,40")
		})
	}
}

func TestAnOrderThatMovesToTheTargetOfAMergeIsStoredOnce(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for _, identity := range []string{"WITH (key = (no))", "ID no"} {
		for _, total := range []string{"10", "11"} {
			for _, step := range []string{`"kind":"events"`, `"kind":"list"`, firstBlock} {
				t.Run(identity+total+step, func(t *testing.T) {
					s := newShop(t, fivePeople, "CREATE EVENT bill (no TEXT, total INT) "+identity)
					s.file("old.csv", "contact,time,no,total\na,2026-01-05,x,10\nc,2026-01-06,y,20\n")
					s.file("new.csv", "contact,time,no,total\nb,2026-01-05,x,"+total+"\nc,2026-01-06,y,20\n")
					s.says("COPY bill FROM '@/old.csv'", "2 rows in")
					s.before(step, "MERGE CONTACT 'a' INTO 'b'")
					const nightly = "COPY bill FROM '@/new.csv' WITH (replace_since = '2026-01-01', allow_removal)"
					_, err := s.copy(t.Context(), nightly)
					if err != nil && strings.Contains(err.Error(), "took part in a merge") {
						s.says(nightly, "0 new")
					}
					s.is("SELECT contact, total FROM bill ORDER BY no", "b,"+total+"\nc,20")
				})
			}
		}
	}
}

func TestNewerEventsOfAFileFollowAMerge(t *testing.T) {
	t.Parallel()
	s := newShop(t, fivePeople, "MERGE CONTACT 'a' INTO 'b'", "MERGE CONTACT 'c' INTO 'b'", "UPSERT CONTACT 'c'")
	s.file("new.csv", "contact\na\nc\n")
	s.says("COPY buy FROM '@/new.csv' (contact = contact, time = now() + 1 MINUTE)", "2 rows in")
	s.later.Store(120_000)
	s.is("SELECT contact FROM buy ORDER BY contact", "b\nc")
}

func TestASuppressedRowIsNotCountedAsNew(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("two.csv", "contact,time\na,2026-01-05\nb,2026-01-06\n")
	s.says("COPY buy FROM '@/two.csv'", "2 rows in")
	s.ask("DELETE CONTACT 'a' NOW SUPPRESS (id)")
	s.says("COPY buy FROM '@/two.csv'", "1 rejected", "0 new, 1 already in", "suppressed")
}
