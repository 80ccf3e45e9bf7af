package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
)

// open makes a base and opens all peers over it that are installed.
func open(t *testing.T, b *base) (config, []peer) {
	t.Helper()
	c := config{runs: 3, threads: 2, dir: t.TempDir(), python: cmp.Or(os.Getenv("PYTHON"), "python3"), also: "prepared,sqlite,clickhouse,polars"}
	if err := c.makeBase(t.Context(), b, os.Stderr); err != nil {
		t.Fatal(err)
	}
	peers, missing, err := c.open(t.Context(), b, os.Stderr)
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
	t.Log(missing)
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
	b := narrowBase(5000)
	c, peers := open(t, b)
	cfg, asked := b.gen, b.questions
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
	if !regexp.MustCompile("(?s)\\| listed ids \\| `COUNT id IN \\(… 1667 ids …\\) AND sms_opt_in` \\| [0-9].*Over all " + strconv.Itoa(len(asked)) + " queries").MatchString(table.String()) {
		t.Errorf("the table is\n%s", &table)
	}

	longer := func(a answer) answer { return append(a, "another row") }
	turned := func(a answer) answer { slices.Reverse(a); return a }
	other := func(a answer) answer { a[len(a)-1] += "1"; return a }
	for name, lie := range map[string]func(answer) answer{
		"Q1": longer, "Q10": longer, "Q12": longer, "Q14": longer, "top 100": turned, "sorted export": turned, "describe": other, "update": other, "percentiles": other,
	} {
		one, _ := keepOnly([]*base{narrowBase(5000)}, name)
		_, err := measure(t.Context(), cfg, one[0].questions, []peer{peers[0], liar{peers[1], name, lie}}, 1, io.Discard)
		if err == nil || !strings.HasPrefix(err.Error(), name+": "+peers[1].name()+": it is answered differently") {
			t.Errorf("a peer lies about %s, and the run says %v", name, err)
		}
	}
}

// TestPeersAgreeOnWideBase holds that each question of the wide base has words in SQL, and the same answers.
func TestPeersAgreeOnWideBase(t *testing.T) {
	b := wideBase(5000)
	c, peers := open(t, b)
	figures, err := measure(t.Context(), b.gen, b.questions, peers, c.runs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if len(figures) != len(bench.Wide()) {
		t.Errorf("%d of %d questions were asked", len(figures), len(bench.Wide()))
	}
	for i, f := range figures {
		if slices.ContainsFunc(f.runs, func(runs bench.Spread) bool { return len(runs) == 0 }) {
			t.Errorf("a peer has not answered %s", b.questions[i].Name)
		}
	}
}

func TestOnlyChoosesBases(t *testing.T) {
	bases, err := keepOnly([]*base{narrowBase(10), wideBase(10)}, "viewed, then carted,top urls")
	if err != nil || len(bases) != 1 || !bases[0].gen.Wide || len(bases[0].questions) != 2 {
		t.Errorf("%d bases are left: %v", len(bases), err)
	}
	if _, err := keepOnly([]*base{narrowBase(10)}, "top urls"); err == nil {
		t.Error("a question of no base is accepted")
	}
}
