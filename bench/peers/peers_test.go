package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
)

// open makes a small base and opens all peers over it that are installed.
func open(t *testing.T) (config, []peer) {
	t.Helper()
	c := config{contacts: 5000, runs: 3, threads: 2, dir: t.TempDir(), python: cmp.Or(os.Getenv("PYTHON"), "python3"), also: "prepared,sqlite,clickhouse,polars"}
	if err := c.makeBase(t.Context(), os.Stderr); err != nil {
		t.Fatal(err)
	}
	peers, about, err := c.open(t.Context(), os.Stderr)
	t.Cleanup(func() {
		for _, p := range peers {
			if err := p.close(); err != nil {
				t.Error(err)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(about)
	return c, peers
}

// liar changes the answer to one question.
type liar struct {
	peer
	about string
	lie   func(answer) answer
}

func (l liar) ask(ctx context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	a, took, ok, err := l.peer.ask(ctx, q, c)
	if q.Name == l.about {
		a = l.lie(a)
	}
	return a, took, ok, err
}

// TestPeersAgree holds that all peers give the same answers to questions with many constants, and that one who does
// not is named.
func TestPeersAgree(t *testing.T) {
	c, peers := open(t)
	cfg := base(c.contacts)
	asked, err := questions(cfg, "")
	if err != nil {
		t.Fatal(err)
	}
	figures, err := measure(t.Context(), cfg, asked, peers, c.runs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	for i, f := range figures {
		if len(f.runs[0]) != c.runs || len(f.runs[1]) == 0 {
			t.Errorf("%s has %d runs of Muster and %d of DuckDB", asked[i].Name, len(f.runs[0]), len(f.runs[1]))
		}
	}
	var table strings.Builder
	writeTable(&table, new(bench.Fixed(cfg)), asked, peers, figures)
	if !regexp.MustCompile("(?s)\\| listed ids \\| `COUNT id IN \\(… 1667 ids …\\) AND sms_opt_in` \\| [0-9].*Over all 56 queries").MatchString(table.String()) {
		t.Errorf("the table is\n%s", &table)
	}

	longer := func(a answer) answer { return append(a, "another row") }
	turned := func(a answer) answer { slices.Reverse(a); return a }
	other := func(a answer) answer { a[len(a)-1] += "1"; return a }
	for name, lie := range map[string]func(answer) answer{
		"Q1": longer, "Q10": longer, "Q12": longer, "Q14": longer, "top 100": turned, "sorted export": turned, "describe": other, "update": other, "percentiles": other,
	} {
		one, _ := questions(cfg, name)
		_, err := measure(t.Context(), cfg, one, []peer{peers[0], liar{peers[1], name, lie}}, 1, io.Discard)
		if err == nil || !strings.HasPrefix(err.Error(), name+": "+peers[1].name()+": it is answered differently") {
			t.Errorf("a peer lies about %s, and the run says %v", name, err)
		}
	}
}
