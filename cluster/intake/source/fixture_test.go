package source_test

import (
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
)

// fixture is a node with the base shop, whose source s is written to without any protocol.
type fixture struct {
	*testing.T
	cluster *clustertest.Cluster
	writer  *source.Writer
}

func start(t *testing.T, statements ...string) *fixture { return startNodes(t, 1, statements...) }

// startNodes is start for a cluster. The source is written to on its first node.
func startNodes(t *testing.T, nodes int, statements ...string) *fixture {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Nodes: nodes})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	f := &fixture{t, c, c.Service(0).Sources()}
	for _, statement := range statements {
		f.ask(statement)
	}
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) ask(statement string) string {
	f.Helper()
	return f.cluster.Ask(0, "shop", statement)
}

func (f *fixture) want(statement string, rows ...string) {
	f.Helper()
	if got, want := f.ask(statement), strings.Join(rows, "\n"); got != want {
		f.Errorf("%s gives %q, want %q", statement, got, want)
	}
}

func (f *fixture) source() *catalog.Source {
	return f.cluster.Node(0).Catalog().Source(f.cluster.Schema(0, "shop").Base, "s")
}

// The times of records, in ms. All are before any statement of a test.
var (
	early = time.Now().Add(-time.Hour).UnixMilli()
	late  = early + 1000
)

const untimed = 0

func (f *fixture) block(at int64, records ...string) source.Block {
	b := source.Block{Clock: f.writer.Now()}
	for _, r := range records {
		b.Records = append(b.Records, []byte(r))
		b.Times = append(b.Times, at)
	}
	return b
}

func (f *fixture) write(at int64, records ...string) {
	f.Helper()
	f.must(f.writer.WriteRecords(f.Context(), f.source(), f.block(at, records...)))
}

// outcomes are the counters that say what has become of records.
type outcomes struct{ stored, duplicates, outdated, erased, parked, skipped, unmatched uint64 }

func (f *fixture) wantOutcomes(want outcomes) {
	f.Helper()
	src := f.source()
	c := f.writer.Counts(f.Context(), src.Base, func(_ string, err error) { f.Error(err) })[src.ID]
	if got := (outcomes{c.Stored, c.Duplicates, c.Outdated, c.Erased, c.Parked, c.Skipped, c.Unmatched}); got != want {
		f.Errorf("the source counts %+v, want %+v", got, want)
	}
}

// apply writes a part to the base, as no statement would.
func (f *fixture) apply(part change.Part) {
	f.Helper()
	_, err := f.cluster.Node(0).Write(f.Context(), f.cluster.Schema(0, "shop"), &change.Change{Parts: []change.Part{part}}, node.Batch{})
	f.must(err)
}
