package readtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/replay"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/testseed"
)

// TestDifferential sends the corpus and random bases to a cluster whose replicas and leaders move, and to one node. No error
// is retried. MUSTER_CLUSTER_TIME, such as 5m, adds all other scripts and says how long random bases go on; MUSTER_SEED is the
// first seed.
func TestDifferential(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	scripts, seed := "corpus", testseed.Draw(t)
	long, _ := time.ParseDuration(os.Getenv("MUSTER_CLUSTER_TIME"))
	if long > 0 {
		scripts = "*"
	}
	d := &differential{pair: startPair(t)}
	stop := d.keepMoving(seed)
	defer stop()
	files, _ := filepath.Glob("../../../engine/testdata/" + scripts + ".seg")
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) { d.script(t, file) })
	}
	const leastBases = 2
	end := time.Now().Add(long)
	for i := uint64(0); !t.Failed() && (i < leastBases || time.Now().Before(end)); i++ {
		t.Run(fmt.Sprint("seed ", seed+i), func(t *testing.T) { d.random(t, seed+i) })
	}
	moved := stop()
	t.Logf("%d bases, %d writes and %d questions (%d found something), %d more refused by both; meanwhile %v", d.bases, d.writes, d.questions, d.found, d.refused, moved)
	if len(files) == 0 || d.found < d.questions/3 || d.refused > (d.writes+d.questions)/3 || moved["move"] == 0 {
		t.Error("the test shows too little")
	}
}

// TestDifferentialOnOwnReplicas is TestDifferential on three nodes. Each has every group there, so all but the first run whole
// statements on their own replicas.
func TestDifferentialOnOwnReplicas(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	d := &differential{pair: startAlone(t)}
	d.size = 3
	d.startCluster(t)
	d.script(t, "../../../engine/testdata/corpus.seg")
	d.random(t, testseed.Draw(t))
	if d.found < d.questions/3 || d.refused > (d.writes+d.questions)/3 {
		t.Errorf("the test shows too little: %d of %d questions found something, and %d statements were refused", d.found, d.questions, d.refused)
	}
}

type differential struct {
	*pair
	token                                    consistency.Token
	bases, writes, questions, found, refused int
}

// base is a script.System.
type base struct {
	replay.Writer
	*differential
	t *testing.T
	// reordered says that something was deleted. The order of rows then depends on when each server has swept.
	reordered bool
}

func (d *differential) newBase(t *testing.T, followClock bool) *base {
	b := &base{differential: d, t: t}
	if d.bases > 0 {
		b.write(fmt.Sprint("DROP BASE b", d.bases), nil)
	}
	d.bases++
	b.Writer = replay.Writer{Base: fmt.Sprint("b", d.bases), Spread: []int{16, 16, 16, 4, 16, 16, 1}[d.bases%7], Run: func(text string, params replay.Params, nowMS int64) {
		if followClock && nowMS != 0 {
			d.setClock(nowMS)
		}
		b.write(text, params)
	}}
	return b
}

// send asks two of five statements with the session token of all before them, which must give the same answers.
func (b *base) send(text string, params replay.Params, counter *int) (want, got *result) {
	demand := consistency.Demand{Token: b.token}
	if b.turn%5 < 2 {
		demand.Level = consistency.Session
	}
	ctx, request := consistency.With(b.t.Context(), demand)
	want, got = b.both(ctx, api.Request{Base: b.Base, Text: text, Params: params})
	if b.token = request.Token(); want.err != nil {
		counter = &b.refused
	}
	*counter++
	return want, got
}

func (b *base) write(text string, params replay.Params) {
	b.reordered = b.reordered || strings.HasPrefix(text, "DELETE")
	want, got := b.send(text, params, &b.writes)
	b.compare(b.t, text, want, got)
}

func (b *base) Eval(text string, clockMS int64) (oracle.Answer, error) {
	b.setClock(clockMS)
	want, got := b.send(text, nil, &b.questions)
	if ahead := max(got.clock-want.clock, want.clock-got.clock); ahead > 0 && b.clock.Load()+ahead <= b.latest {
		// The script has stepped back, and a group still has a later stamp, such as that of a new leader's first entry.
		b.t.Logf("a stamp is %d ms ahead of the script's clock, so both are asked at that time", ahead)
		return b.Eval(text, b.clock.Load()+ahead)
	}
	if want.err == nil && len(want.rows) > 0 && want.String() != "0" {
		b.found++
	}
	stmt, _ := parse.Statement(text)
	if s, ok := stmt.(*ast.Select); ok && b.reordered && len(s.Order)+len(s.Group) == 0 {
		for _, r := range []*result{want, got} {
			if slices.Sort(r.rows); s.Limit != nil && len(r.rows) > 0 {
				clear(r.rows)
			}
		}
	}
	b.compare(b.t, text, want, got)
	if c, ok := stmt.(*ast.Count); ok { // the same contacts, not only as many
		ids, _ := parse.Statement("SELECT id FROM contacts")
		ids.(*ast.Select).Where, ids.(*ast.Select).AsOf = c.Where, c.AsOf
		return b.Eval(print.Stmt(ids), clockMS)
	}
	return oracle.Answer{}, nil
}

// script ignores what the script expects: engine/enginetest holds one node's engine to that.
func (d *differential) script(t *testing.T, file string) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text = bytes.ReplaceAll(text, []byte("repeat 65536 "), []byte("repeat 300 ")) // each is a statement
	script.Run(file, string(text), func() script.System { return d.newBase(t, true) })
}

func (d *differential) random(t *testing.T, seed uint64) {
	run := random.Whole(seed, []int{3, 24, 12, 70}[seed%4])
	d.setClock(run.Clock())
	b := d.newBase(t, false)
	for _, op := range run.Ops {
		op.Apply(b)
	}
	for range 100 {
		b.Eval(run.Statement(), run.Clock())
		b.Eval(run.Select(), run.Clock())
	}
}
