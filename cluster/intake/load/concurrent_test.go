package load

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// The retry runs from start to end ahead of one request of the first load.
func TestARetryAtAnyStepKeepsEachOrderOnce(t *testing.T) {
	t.Parallel()
	const byRange = " WITH (replace_since = '2026-01-01')"
	const withKey = "WITH (rows = 'corrected', key = (no))"
	const added = "b,2026-01-06T10:00:08,2,20\n"
	for _, c := range []struct{ identity, options, step, added string }{
		{withKey, "", "event_ids", added},
		{withKey, byRange, `"kind":"list"`, added},
		{withKey, byRange, firstBlock, added},
		{"ID no", byRange, `"kind":"list"`, added},
		{"", byRange, `"kind":"list"`, ""},
		{"", byRange, firstBlock, ""},
	} {
		t.Run(c.identity+c.options+c.step, func(t *testing.T) {
			s := newShop(t, "CREATE EVENT bill (no INT, total INT) "+c.identity)
			const head = "contact,time,no,total\na,2026-01-05T09:00:07,1,"
			s.file("old.csv", head+"9\n")
			s.file("first.csv", head+"10\n"+c.added)
			s.file("retry.csv", head+"10\n"+c.added)
			s.says("COPY bill FROM '@/old.csv'")
			var hasRun atomic.Bool
			s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
				if requestHas(r, c.step) && !hasRun.Swap(true) {
					s.says("COPY bill FROM '@/retry.csv'" + c.options)
				}
				handler.ServeHTTP(w, r)
			})
			s.says("COPY bill FROM '@/first.csv'" + c.options)
			if !hasRun.Load() {
				t.Errorf("no request had %s", c.step)
			}
			want := "10"
			if c.added != "" {
				want = "10\n20"
			}
			s.is("SELECT total FROM bill ORDER BY no", want)
		})
	}
}

func TestACorrectionIsComparedAgainIfItsAnswerIsLost(t *testing.T) {
	t.Parallel()
	const track = "TRACK bill FOR 'a' AT '2026-01-05' (total = %d)"
	s := newShop(t, fmt.Sprintf(track, 9))
	s.file("new.csv", "contact,time,total\na,2026-01-05,10\n")
	var isLost atomic.Bool
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if requestHas(r, firstBlock) && !isLost.Swap(true) {
			s.ask("DELETE FROM bill WHERE TRUE")
			s.ask(fmt.Sprintf(track, 8))
			handler.ServeHTTP(httptest.NewRecorder(), r)
			http.Error(w, `{"error":{"code":"UNAVAILABLE","message":"the answer is lost"}}`, http.StatusServiceUnavailable)
			return
		}
		handler.ServeHTTP(w, r)
	})
	s.says("COPY bill FROM '@/new.csv' WITH (rows = 'corrected')")
	s.is("SELECT total FROM bill", "10")
}

func TestManyCorrectionsAtOnceAllSucceed(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t, "CREATE EVENT bill (no INT, total INT) WITH (rows = 'corrected', key = (no))")
	var loads sync.WaitGroup
	for load := range 6 {
		var rows strings.Builder
		for no := range 10_000 {
			fmt.Fprintf(&rows, "c%d,2026-01-05T09:00:07,%d,%d\n", no%900, no, load)
		}
		name := fmt.Sprint(load, ".csv")
		s.file(name, "contact,time,no,total\n"+rows.String())
		loads.Go(func() {
			s.says("COPY bill FROM '@/" + name + "'")
			s.says("COPY bill FROM '@/" + name + "'")
		})
	}
	loads.Wait()
	s.is("SELECT count(*), count(DISTINCT no) FROM bill", "10000,10000")
}

// The roles of a request follow from whether it says that it replaces events.
func TestACheckReplacesOnlyInALoadThatSaysSo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.file("new.csv", "contact,time,no\na,2026-01-05,1\n")
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		r.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, "&replaces=true", "")
		handler.ServeHTTP(w, r)
	})
	_, err := s.copy(t.Context(), "COPY bill FROM '@/new.csv' WITH (rows = 'corrected', key = (no))")
	if err == nil || !strings.Contains(err.Error(), "only in a load that replaces") {
		t.Errorf("got %v", err)
	}
}

// The server has no room for several blocks at once, and needs a moment to free them.
func TestLoadGoesOnBlockByBlockWhenMemoryIsShort(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT bill (no INT)")
	rows := []byte("contact,time,no")
	for no := range 20_000 {
		rows = fmt.Appendf(rows, "\nc%d,2026-01-05,%d", no%900, no)
	}
	s.file("bills.csv", string(rows))
	var isFreed atomic.Bool
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if query := r.URL.Query(); query.Has("blocks") || query.Has("block") && !isFreed.Swap(true) {
			http.Error(w, `{"error":{"code":"UNAVAILABLE","reason":"MEMORY_FULL","message":"full"}}`, http.StatusInsufficientStorage)
			return
		}
		handler.ServeHTTP(w, r)
	})
	s.says("COPY bill FROM '@/bills.csv'")
	s.is("SELECT count(*) FROM bill", "20000")
	if !isFreed.Load() {
		t.Error("no single block was refused")
	}
}
