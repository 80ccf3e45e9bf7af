package chaos

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// check stops the clients and checks what must hold after every fault.
func (w *workload) check() {
	w.t.Helper()
	w.network.heal()
	w.stopClients()
	nodes := w.serving()
	for _, p := range nodes {
		w.awaitWrites(p)
		for _, read := range w.allReads() {
			eventually(w.t, "a read through "+p.name, func() error { return read(w.t.Context(), p) })
		}
	}
	w.checkBatches(nodes[0])
	for _, b := range w.batches { // keys must have outlived the fault, whether their batch was whole, torn or missing
		if b.keyed && (!b.acknowledged.Load() || b.rows == wideBatch) {
			eventually(w.t, "a batch sent again", func() error { return w.sendBatch(w.t.Context(), nodes[b.number%len(nodes)], b) })
		}
	}
	w.checkBatches(nodes[0])
	if result, info := checkHistory(w.history); result != porcupine.Ok {
		page := filepath.Join(w.logs, "history.html")
		w.t.Errorf("the history is not linearizable (%s): see %s", result, page)
		must(w.t, porcupine.VisualizePath(registerModel, info, page))
	}
	if len(nodes) > 1 {
		w.checkReplicas("SELECT id, content, count(hit), sum(hit.batch), created_at FROM contacts ORDER BY id")
	}
	w.t.Logf("%d batches, %d accesses to registers; %d of %d requests failed, %d twice", len(w.batches), len(w.history), len(w.failed), len(w.latencies), len(w.failedTwice))
}

func (w *workload) checkBatches(p *process) {
	w.t.Helper()
	var answer string
	eventually(w.t, "the batches", func() (err error) {
		answer, err = p.query(w.t.Context(), "SELECT batch, count(*), count(DISTINCT contact) FROM hit GROUP BY batch")
		return err
	})
	stored := map[int]int{}
	for line := range strings.Lines(answer) {
		var number, events, contacts int
		if _, err := fmt.Sscanf(line, "%d,%d,%d", &number, &events, &contacts); err != nil || w.batches[number] == nil {
			w.t.Fatalf("nobody sent %q", line)
		}
		if stored[number] = contacts; events != contacts {
			w.t.Fatalf("applied twice: batch %d (with a key: %v) has %d events for %d contacts", number, w.batches[number].keyed, events, contacts)
		}
	}
	for number, b := range w.batches {
		if b.acknowledged.Load() && stored[number] != b.rows {
			w.t.Fatalf("lost: batch %d was acknowledged and has %d of %d rows", number, stored[number], b.rows)
		}
	}
}

// checkReplicas waits until every node answers from its own replicas what the leaders answer.
func (c *cluster) checkReplicas(statement string, parameters ...string) {
	c.t.Helper()
	for _, p := range c.serving() {
		eventually(c.t, "equal replicas on "+p.name, func() error {
			local, err := p.query(c.t.Context(), statement, append(parameters, "consistency=local")...)
			if err != nil {
				return err
			}
			newest, err := c.serving()[0].query(c.t.Context(), statement, parameters...)
			if err == nil && local != newest {
				return fmt.Errorf("its answer of %d bytes differs from that of %d", len(local), len(newest))
			}
			return err
		})
	}
}

// wantNone fails the test if any of some requests failed. It is called after check.
func (w *workload) wantNone(failures []error) {
	w.t.Helper()
	if len(failures) > 0 {
		w.t.Errorf("%d requests failed, first: %v", len(failures), failures[0])
	}
}

// access is a read or a write of a register.
type access struct {
	register, value int
	write           bool
	unknown         bool // the write failed, and may take effect at any later time
	node            string
}

var registerModel = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, registers)
		for _, op := range history {
			r := op.Input.(access).register
			parts[r] = append(parts[r], op)
		}
		return parts
	},
	Init: func() any { return 0 },
	Step: func(state, input, _ any) (bool, any) {
		a := input.(access)
		return a.write || state == a.value, a.value
	},
	DescribeOperation: func(input, _ any) string { return fmt.Sprintf("%+v", input) },
}

// checkHistory leaves out failed writes that nobody read: they fit at the end of any order, and each would double the search.
func checkHistory(history []porcupine.Operation) (porcupine.CheckResult, porcupine.LinearizationInfo) {
	read := map[int]bool{}
	for _, op := range history {
		if a := op.Input.(access); !a.write {
			read[a.value] = true
		}
	}
	var kept []porcupine.Operation
	for _, op := range history {
		a := op.Input.(access)
		if a.unknown {
			op.Return = math.MaxInt64
		}
		if !a.unknown || read[a.value] {
			kept = append(kept, op)
		}
	}
	return porcupine.CheckOperationsVerbose(registerModel, kept, time.Minute)
}

func TestTheCheckerSeesStaleReads(t *testing.T) {
	written, failed, old, fresh := access{value: 1, write: true}, access{value: 1, write: true, unknown: true}, access{}, access{value: 1}
	for accesses, want := range map[[3]access]porcupine.CheckResult{
		{old, written, fresh}: porcupine.Ok,
		{failed, old, fresh}:  porcupine.Ok,
		{written, old, fresh}: porcupine.Illegal,
		{failed, fresh, old}:  porcupine.Illegal,
	} {
		var history []porcupine.Operation
		for i, a := range accesses {
			history = append(history, porcupine.Operation{Input: a, Call: int64(2 * i), Return: int64(2*i + 1)})
		}
		if got, _ := checkHistory(history); got != want {
			t.Errorf("%+v is %s, want %s", accesses, got, want)
		}
	}
}

func percentile[N time.Duration | float64](all []N, percent int) N {
	return slices.Sorted(slices.Values(all))[(len(all)-1)*percent/100]
}
