package replica

import (
	"runtime"
	"slices"
	"testing"
	"weak"

	"github.com/musterdb/muster/cluster/replica/command"
)

// largeResults answers each command with a value of its own, as the catalog answers with a schema.
type largeResults struct {
	journal
	results  []weak.Pointer[[1 << 10]byte]
	mostKept int
}

func (m *largeResults) Apply(index uint64, cmd *command.Command) any {
	m.journal.Apply(index, cmd)
	runtime.GC()
	m.results = slices.DeleteFunc(m.results, func(p weak.Pointer[[1 << 10]byte]) bool { return p.Value() == nil })
	m.mostKept = max(m.mostKept, len(m.results))
	result := new([1 << 10]byte)
	m.results = append(m.results, weak.Make(result))
	return result
}

func TestReplayKeepsNoResults(t *testing.T) {
	const entries = 20
	dir := t.TempDir()
	g, _ := start(t, Config{Dir: dir})
	addN(t, g, 0, entries)
	g.Close()

	replayed := new(largeResults)
	g, err := Open(Config{Name: "t", Dir: dir, StateMachine: replayed})
	if err != nil {
		t.Fatal(err)
	}
	g.Close()
	if replayed.applies != entries || replayed.mostKept > 1 {
		t.Errorf("%d of %d entries were replayed, and %d results kept at once; want at most one", replayed.applies, entries, replayed.mostKept)
	}
}
