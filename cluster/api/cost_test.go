package api

import (
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// numbered joins n copies of a format, in which each # is the number of the copy.
func numbered(n int, format, between string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(format, "#", strconv.Itoa(i+1))
	}
	return strings.Join(all, between)
}

// growingStatements have parts in «», which are repeated with what follows the last | between them.
var growingStatements = []string{
	"SELECT «*|,» FROM contacts", // see refusedStatements
	"COUNT «city| || » = 'x'",
	"COUNT coalesce(«n + #|,») > 1",
	"COUNT n IN («$#|,»)",
	"COUNT «n = $#| OR »",
	"COUNT «n > #| AND »",
	"COUNT «DID buy[n = #]| OR »",
	"COUNT CASE «WHEN n = # THEN #| » END > 1",
	"SELECT «n + #|,» FROM contacts",
	"SELECT «n + # AS c#|,» FROM contacts ORDER BY «n + #|,» LIMIT 1",
	"SELECT «n + #|,» FROM contacts ORDER BY «#|,»",
	"SELECT «n + # AS c#|,» FROM contacts GROUP BY «c#|,»",
	"SELECT «n + #|,» FROM contacts GROUP BY «#|,»",
	"SELECT «n| + » AS c FROM contacts GROUP BY «1|,» ORDER BY «c|,»",
	"SELECT «sum(n + #) AS c#|,» FROM contacts HAVING «c# > 0| AND »",
	"UPDATE contacts SET n = «n| + » WHERE FALSE",
	"UPSERT CONTACT 'c' SET «new# = $#|,»",
	"CREATE OR REPLACE SEGMENT s AS «n = $#| OR »",
	"EXPLAIN COUNT «n + # > 0| AND »",
	"EXPLAIN FORMAT JSON COUNT «n| + » > 0",
	"EXPLAIN ENGLISH COUNT «length('a text that is rather long, #')| + » > 0",
}

// refusedStatements is how many of growingStatements, from the first on, end with an error.
const refusedStatements = 3

// grown returns the request for one of growingStatements with n copies of each part.
func grown(pattern string, n int) Request {
	req := Request{Base: "shop", Params: map[string]schema.Value{}}
	for piece := range strings.SplitSeq(pattern, "»") {
		plain, part, repeated := strings.Cut(piece, "«")
		if req.Text += plain; repeated {
			format, between, _ := strings.Cut(part, "|")
			req.Text += numbered(n, format, between)
		}
	}
	for i := 1; i <= n && strings.Contains(pattern, "$"); i++ {
		req.Params[strconv.Itoa(i)] = schema.Value{Kind: schema.KindInt, I: int64(i)}
	}
	return req
}

// allocatedBy returns the bytes that the process allocates during f, which do not depend on how busy the machine is.
func allocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func costShop(tb testing.TB) *Session {
	s := openService(tb)
	for _, text := range []string{"CREATE ATTRIBUTE n INT", "CREATE ATTRIBUTE city TEXT", "CREATE EVENT buy (n INT)", "UPSERT CONTACT 'c' SET n = 1, city = 'x'"} {
		if _, err := do(s, text); err != nil {
			tb.Fatal(err)
		}
	}
	return s
}

func TestMemoryGrowsAsTheText(t *testing.T) {
	testseed.SkipIfQuick(t)
	const few, times = 128, 8
	s := costShop(t)
	for i, pattern := range growingStatements {
		cost := func(n int) uint64 {
			req := grown(pattern, n)
			return allocatedBy(func() {
				if _, err := s.Query(t.Context(), req, &answers{}); (err != nil) != (i < refusedStatements) {
					t.Errorf("%s: %.200v", pattern, err)
				}
			})
		}
		const noise = 2 << 20 // pooled scratch that the collector has dropped
		if small, large := cost(few), cost(times*few); large > 2*times*small+noise {
			t.Errorf("%s: %d bytes, and %d for %d times the text", pattern, small, large, times)
		}
	}
}

// BenchmarkTimeGrowsAsTheText finds work that allocates nothing. Its ratio is about 1 where the time is linear, and up to 8 where it is quadratic.
func BenchmarkTimeGrowsAsTheText(b *testing.B) {
	const few, times = 500, 8
	s := costShop(b)
	for i, pattern := range growingStatements {
		b.Run(fmt.Sprint(i), func(b *testing.B) {
			requests, least := [...]Request{grown(pattern, few), grown(pattern, times*few)}, [...]time.Duration{time.Hour, time.Hour}
			for b.Loop() {
				for k, req := range requests {
					stats, _ := s.Query(b.Context(), req, &answers{})
					least[k] = min(least[k], stats.Elapsed)
				}
			}
			b.ReportMetric(float64(least[1])/float64(least[0])/times, "ratio")
		})
	}
}

func TestWhatWouldGrowFasterIsRefused(t *testing.T) {
	s, long := costShop(t), strings.Repeat("x", 1<<20)
	for _, c := range []struct {
		text, want string
		value      schema.Value
	}{
		{text: "SELECT " + numbered(4097, "n + #", ",") + " FROM contacts", want: "the answer has more than 4096 columns"},
		{text: "SELECT n FROM contacts ORDER BY " + numbered(4097, "n", ","), want: "ORDER BY has more than 4096"},
		{text: "SELECT n FROM contacts GROUP BY " + numbered(4097, "n", ","), want: "GROUP BY has more than 4096"},
		{"COUNT " + numbered(65, "city = $v", " OR "), "parameters have more than 64 MiB", schema.Value{Kind: schema.KindText, S: long}},
		{"COUNT " + numbered(65, "city IN ($v)", " OR "), "parameters have more than 64 MiB", schema.Value{Kind: schema.KindSet, Set: []string{long}}},
	} {
		req := Request{Base: "shop", Text: c.text}
		if !c.value.Null() {
			req.Params = map[string]schema.Value{"v": c.value}
		}
		if _, err := s.Query(t.Context(), req, &answers{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40s: %.200v", c.text, err)
		}
	}
}
