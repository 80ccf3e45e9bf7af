package load

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/testseed"
)

// comparedRows counts the rows that loads send to be compared. While spoils is set, no digest of a file equals that of the base.
type comparedRows struct {
	rows   atomic.Int64
	spoils atomic.Bool
}

func (s *shop) countComparedRows() *comparedRows {
	c := &comparedRows{}
	s.between.Store(new(interceptor(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		body, _ := io.ReadAll(r.Body)
		q, err := diff.DecodeQuestion(body)
		switch {
		case err != nil:
		case q.Kind == match.AskDigests && c.spoils.Load():
			clear(q.Digests.Sums)
			body = q.Encode()
		case q.Kind == match.AskEvents:
			for _, block := range q.Blocks {
				rows, _ := change.Decode(block.Change)
				c.rows.Add(int64(change.RowCount(rows)))
			}
		}
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		next.ServeHTTP(w, r)
	})))
	return c
}

func TestSecondNightSendsOnlyWhatIsNotKnown(t *testing.T) {
	t.Parallel()
	const rows = 3 * tabular.BatchRows
	for _, isSorted := range []bool{true, false} {
		s := newShop(t, createBuy)
		s.file("o.csv", head+orders(0, rows))
		s.says(copyBuy)
		lines := strings.SplitAfter(orders(1000, rows+1000), "\n")
		if !isSorted {
			slices.Sort(lines)
		}
		s.file("o.csv", head+strings.Join(lines, ""))
		compared := s.countComparedRows()
		s.says(copyBuy, "1,000 new, 23,576 already in")
		s.has(rows + 1000)
		if n := compared.rows.Load(); n > rows/20 {
			t.Errorf("%d of %d rows were compared one by one", n, rows)
		}
	}
}

// TestKnownRowsChangeNoOutcome compares a dry run that has digests with one that compares all rows.
func TestKnownRowsChangeNoOutcome(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	s := newShop(t)
	compared := s.countComparedRows()
	draw := func(n int) string {
		at := time.Unix(1.7e9+r.Int64N(6)*86400+r.Int64N(3)*40, 0).UTC().Format(time.DateTime)
		return fmt.Sprintf("c%d,%s,%d,%s,%d.5\n", r.IntN(4), at, n, []string{"", "a", "b"}[r.IntN(3)], r.IntN(3))
	}
	var sent [2]int64
	for round := range testseed.Rounds(150) {
		name := fmt.Sprint("buy", round)
		s.ask("CREATE EVENT " + name + " (n INT, note TEXT, share FLOAT)")
		load, options := "COPY "+name+" FROM '@/o.csv'", []string{"", ", rows = 'repeat'", ", rows = 'overlap'"}[r.IntN(3)]
		var lines []string
		for n := range 5 + r.IntN(20) {
			lines = append(lines, draw(n))
		}
		switch r.IntN(3) {
		case 0:
			lines = append(lines, lines[:2]...)
		case 1:
			s.ask("ALTER EVENT " + name + " ID n")
		default:
			options += ", key = (n)"
		}
		const header = "contact,time,n,note,share\n"
		s.file("o.csv", header+strings.Join(lines, ""))
		s.says(load)
		for range r.IntN(4) {
			switch i := r.IntN(len(lines)); r.IntN(4) {
			case 0:
				lines = slices.Delete(lines, i, i+1)
			case 1:
				lines = append(lines, lines[i])
			case 2: // the same contact and number at another time
				lines = append(lines, strings.Replace(lines[i], "-11-", "-10-", 1))
			default:
				lines[i] = draw(r.IntN(30))
			}
		}
		s.file("o.csv", header+strings.Join(lines, ""))
		var said [2]string
		for i := range said {
			compared.spoils.Store(i == 1)
			report, err := s.copy(t.Context(), load+" WITH (dry_run"+options+")")
			said[i] = fmt.Sprint(err)
			if err == nil {
				said[i] = fmt.Sprintf("%+v", report)
			}
			sent[i] += compared.rows.Swap(0)
		}
		if said[0] != said[1] {
			t.Fatalf("%s%s of\n%swith digests:\n%s\nwithout:\n%s", load, options, strings.Join(lines, ""), said[0], said[1])
		}
	}
	if sent[0] >= sent[1] {
		t.Errorf("%d rows were compared with digests, and %d without", sent[0], sent[1])
	}
}
