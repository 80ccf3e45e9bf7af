package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	registers   = 8
	narrowBatch = 4                      // rows
	wideBatch   = 256                    // rows: misses one of 16 groups once in a million times
	thinkTime   = 150 * time.Millisecond // at most, between the requests of a client
)

// workload is clients that write and read through all nodes, and what they were told.
//
// A batch has one event for each of some new contacts, all with the batch's number. A register is an attribute of
// one contact, and no value is written twice.
type workload struct {
	*cluster
	began   time.Time
	numbers atomic.Int64 // of batches and values
	ending  atomic.Bool
	clients sync.WaitGroup

	sentRows, acknowledgedRows atomic.Int64

	mu          sync.Mutex
	batches     map[int]*batch
	history     []porcupine.Operation
	failed      []error // first attempts at a node that went on serving
	failedTwice []error
	latencies   []time.Duration // with the retry
}

type batch struct {
	number, rows int
	keyed        bool
	acknowledged atomic.Bool
}

// request is one attempt of a client at a node. Calling it again is the client's retry.
type request func(context.Context, *process) error

// newWorkload creates the base.
func (c *cluster) newWorkload() *workload {
	first := c.serving()[0]
	for _, statement := range []string{"CREATE BASE " + base, "CREATE ATTRIBUTE register INT", "CREATE ATTRIBUTE content INT", "CREATE EVENT hit (batch INT)"} {
		first.ask(statement)
	}
	for r := range registers {
		first.ask(fmt.Sprintf("UPSERT CONTACT 'r%d' SET register = %[1]d, content = 0", r))
	}
	w := &workload{cluster: c, began: time.Now(), batches: map[int]*batch{}}
	c.t.Cleanup(w.stopClients)
	c.t.Cleanup(c.saveStatus)
	return w
}

// startClients starts each kind of client three times. A client keeps to its node, so that some go on while others hang.
func (w *workload) startClients() *workload {
	w.ending.Store(false)
	for _, kind := range []func(*rand.Rand) request{
		func(*rand.Rand) request { return w.keyedBatch(narrowBatch) },
		func(*rand.Rand) request { return w.unkeyedBatch },
		func(r *rand.Rand) request { return w.writeRegister(r.IntN(registers)) },
		func(r *rand.Rand) request { return w.readRegister(r.IntN(registers), r.IntN(4) == 0) },
		func(*rand.Rand) request { return w.count },
	} {
		for place := range 3 {
			r := rand.New(rand.NewPCG(w.random.Uint64(), 0))
			w.clients.Go(func() {
				for !w.ending.Load() {
					w.attempt(place, kind(r))
					time.Sleep(time.Duration(r.Int64N(int64(thinkTime))))
				}
			})
		}
	}
	w.awaitWrites(w.serving()[0])
	return w
}

func (w *workload) stopClients() {
	w.ending.Store(true)
	w.clients.Wait()
}

// attempt sends a request, and after an error once more to the next node.
func (w *workload) attempt(place int, send request) {
	nodes, began := w.serving(), time.Now()
	if len(nodes) == 0 {
		return
	}
	slices.Reverse(nodes) // the newest nodes have clients too
	p := nodes[place%len(nodes)]
	var second error
	first := send(w.t.Context(), p)
	stillServing := p.serving.Load()
	if first != nil {
		second = send(w.t.Context(), nodes[(place+1)%len(nodes)])
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.latencies = append(w.latencies, time.Since(began))
	if first != nil && stillServing {
		w.failed = append(w.failed, first)
	}
	if second != nil {
		w.failedTwice = append(w.failedTwice, fmt.Errorf("%w, then %w", first, second))
	}
}

func (w *workload) newBatch(rows int, keyed bool) *batch {
	b := &batch{number: int(w.numbers.Add(1)), rows: rows, keyed: keyed}
	w.sentRows.Add(int64(rows))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.batches[b.number] = b
	return b
}

func (w *workload) sendBatch(ctx context.Context, p *process, b *batch) error {
	var rows strings.Builder
	rows.WriteString("contact,time,batch\n")
	for i := range b.rows {
		fmt.Fprintf(&rows, "b%d-%d,2026-01-01T00:00:00Z,%[1]d\n", b.number, i)
	}
	key := ""
	if b.keyed {
		key = fmt.Sprint("batch-", b.number)
	}
	err := p.send(ctx, base+"/events/hit", key, rows.String())
	if err == nil && !b.acknowledged.Swap(true) {
		w.acknowledgedRows.Add(int64(b.rows))
	}
	return err
}

func (w *workload) keyedBatch(rows int) request {
	b := w.newBatch(rows, true)
	return func(ctx context.Context, p *process) error { return w.sendBatch(ctx, p, b) }
}

// unkeyedBatch is a new batch at each attempt. If one counts twice, the nodes have repeated it.
func (w *workload) unkeyedBatch(ctx context.Context, p *process) error {
	return w.sendBatch(ctx, p, w.newBatch(narrowBatch, false))
}

func (w *workload) count(ctx context.Context, p *process) error {
	least := int(w.acknowledgedRows.Load())
	n, err := p.number(ctx, "COUNT DID hit")
	if most := int(w.sentRows.Load()); err == nil && (n < least || n > most) {
		w.t.Errorf("wrong count: %s says %d; %d were acknowledged before and %d sent", p.name, n, least, most)
	}
	return err
}

func (w *workload) writeRegister(register int) request {
	return func(ctx context.Context, p *process) error {
		value, called := int(w.numbers.Add(1)), time.Since(w.began)
		_, err := p.query(ctx, fmt.Sprintf("UPSERT CONTACT 'r%d' SET content = %d", register, value))
		w.record(access{register: register, value: value, write: true, unknown: err != nil, node: p.name}, called)
		return err
	}
}

// readRegister reads by the contact's id, which asks one group, or by a scan of all.
func (w *workload) readRegister(register int, scan bool) request {
	statement := fmt.Sprintf("SELECT content FROM contacts WHERE id = 'r%d'", register)
	if scan {
		statement = fmt.Sprintf("SELECT max(content) FROM contacts WHERE register = %d", register)
	}
	return func(ctx context.Context, p *process) error {
		called := time.Since(w.began)
		value, err := p.number(ctx, statement)
		if err == nil {
			w.record(access{register: register, value: value, node: p.name}, called)
		}
		return err
	}
}

func (w *workload) record(a access, called time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.history = append(w.history, porcupine.Operation{Input: a, Call: int64(called), Return: int64(time.Since(w.began))})
}

// awaitWrites returns once every data group has taken a write through a node.
func (w *workload) awaitWrites(p *process) {
	w.t.Helper()
	send := w.keyedBatch(wideBatch)
	eventually(w.t, "a write through "+p.name, func() error { return send(w.t.Context(), p) })
}

// overwrite makes whatever a node that is away knows of the registers stale.
func (w *workload) overwrite(through *process) {
	w.t.Helper()
	for r := range registers {
		eventually(w.t, "a write of a register", func() error { return w.writeRegister(r)(w.t.Context(), through) })
	}
}

// allReads returns one read of each kind and register.
func (w *workload) allReads() []request {
	reads := []request{w.count}
	for r := range registers {
		reads = append(reads, w.readRegister(r, false), w.readRegister(r, true))
	}
	return reads
}

// sendAll sends requests at once and returns how many succeeded in time.
func (w *workload) sendAll(p *process, timeout time.Duration, requests []request) int {
	ctx, cancel := context.WithTimeout(w.t.Context(), timeout)
	defer cancel()
	var succeeded atomic.Int64
	var all sync.WaitGroup
	for _, send := range requests {
		all.Go(func() {
			if send(ctx, p) == nil {
				succeeded.Add(1)
			}
		})
	}
	all.Wait()
	return int(succeeded.Load())
}
