package admission

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// model is a node in virtual time. Its writes share one processor, in the order in which they got their places.
type model struct {
	*WriteQueue
	t         *testing.T
	processor chan struct{}
	clients   sync.WaitGroup

	mu       sync.Mutex
	running  int
	most     int // at once
	outcomes map[string]*outcomes
}

type outcomes struct {
	stored, refused int
	longest         time.Duration
}

const (
	batchBytes = 208 << 10
	batchTime  = 10 * time.Millisecond
	peakRate   = int(time.Second / batchTime)
)

func inModel(t *testing.T, test func(*testing.T, *model)) {
	synctest.Test(t, func(t *testing.T) {
		m := &model{WriteQueue: NewWriteQueue(2, 0), t: t, processor: make(chan struct{}, 1), outcomes: map[string]*outcomes{}}
		test(t, m)
		m.clients.Wait()
		if q := m.queue; q.held != 0 || q.buffered != 0 || len(q.lanes)+len(q.byBase)+len(q.waiting) != 0 {
			t.Errorf("the idle queue is not empty: %+v", q)
		}
	})
}

func batchOf(base schema.BaseID) Write {
	return Write{Base: base, Kind: "batch", Bytes: batchBytes, Cost: 1, MaxWait: RowsWait}
}

// store is the work of a write that has its place.
func (m *model) store() {
	m.mu.Lock()
	m.running++
	m.most = max(m.most, m.running)
	m.mu.Unlock()
	m.processor <- struct{}{}
	time.Sleep(batchTime)
	<-m.processor
	m.mu.Lock()
	m.running--
	m.mu.Unlock()
}

func (m *model) note(name string, began time.Time, err error) {
	o := m.of(name)
	m.mu.Lock()
	defer m.mu.Unlock()
	o.longest = max(o.longest, time.Since(began))
	switch {
	case err == nil:
		o.stored++
	case IsRefusal(err):
		o.refused++
	default:
		m.t.Error(err)
	}
}

func (m *model) of(name string) *outcomes {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.outcomes[name] == nil {
		m.outcomes[name] = new(outcomes)
	}
	return m.outcomes[name]
}

func (m *model) write(ctx context.Context, name string, w Write) {
	began := time.Now()
	place, err := m.Enter(ctx, w)
	if err == nil {
		m.store()
		place.Leave()
	}
	m.note(name, began, err)
}

// stream is write for a body of unknown size.
func (m *model) stream(name string, from io.Reader) {
	began := time.Now()
	body, err := m.EnterWithBody(Refusable(m.t.Context()), batchOf(greedy), from, -1)
	if err == nil {
		_, err = io.Copy(io.Discard, body)
		m.store()
		body.Close()
	}
	m.note(name, began, err)
}

// atRate starts clients whatever becomes of the earlier ones.
func (m *model) atRate(perSecond int, duration time.Duration, client func()) {
	m.clients.Go(func() {
		for began := time.Now(); time.Since(began) < duration; time.Sleep(time.Second / time.Duration(perSecond)) {
			m.clients.Go(client)
		}
	})
}

func (m *model) flood(name string, w Write, perSecond int, duration time.Duration) {
	m.atRate(perSecond, duration, func() { m.write(Refusable(m.t.Context()), name, w) })
}

func TestAFloodIsRefusedBeforeItsClientsGiveUp(t *testing.T) {
	const seconds = 15
	long := strings.Repeat("x", 30<<10)
	for _, percent := range []int{130, 200, 1000} {
		for _, streams := range []bool{false, true} {
			inModel(t, func(t *testing.T, m *model) {
				rate := peakRate * percent / 100
				if streams {
					m.atRate(rate, seconds*time.Second, func() { m.stream("flood", strings.NewReader(long)) })
				} else {
					m.flood("flood", batchOf(greedy), rate, seconds*time.Second)
				}
				m.clients.Wait()
				if o := m.of("flood"); o.stored < seconds*peakRate || o.refused == 0 || o.longest > 4*time.Second || m.most > 50 {
					t.Errorf("at %d %% of the peak, streams %v: %+v, %d at once", percent, streams, *o, m.most)
				}
			})
		}
	}
}

func TestABurstIsStoredWhole(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		m.flood("burst", batchOf(greedy), 6*peakRate, time.Second)
		m.flood("trickle", batchOf(greedy), peakRate/5, 10*time.Second)
		m.clients.Wait()
		if refused := m.of("burst").refused + m.of("trickle").refused; refused > 0 {
			t.Errorf("%d writes were refused", refused)
		}
	})
}

func TestABurstIsRefusedAtItsLimit(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		m.flood("burst", batchOf(greedy), 10*peakRate, time.Second)
		m.clients.Wait()
		if o := m.of("burst"); o.stored < 8*peakRate || o.refused == 0 || o.longest > RowsWait+recheckEvery {
			t.Errorf("%+v", *o)
		}
	})
}

// The line cannot grow beyond the memory for waiting requests, be it the queue's or a frontend's.
func TestAFloodIsNoticedWhenItsLineCannotGrow(t *testing.T) {
	const mostWaiting, seconds = 7 * peakRate, 15
	for _, inFrontend := range []bool{false, true} {
		inModel(t, func(t *testing.T, m *model) {
			room := make(chan struct{}, mostWaiting)
			if !inFrontend {
				m.queue.maxBuffered = int64(mostWaiting) * batchBytes
				room = make(chan struct{}, 2*mostWaiting)
			}
			m.atRate(10*peakRate, seconds*time.Second, func() {
				select {
				case room <- struct{}{}:
					m.write(Refusable(t.Context()), "flood", batchOf(greedy))
					<-room
				default:
					m.NoteShed(greedy)
				}
			})
			time.Sleep(seconds * time.Second / 2)
			if len(room) > peakRate {
				t.Errorf("in the frontend %v: %d requests wait in a flood", inFrontend, len(room))
			}
			m.clients.Wait()
			if o := m.of("flood"); o.stored < seconds*peakRate || o.longest > 4*time.Second {
				t.Errorf("in the frontend %v: %+v", inFrontend, *o)
			}
		})
	}
}

func TestClientsThatWaitForTheirAnswersAreNoFlood(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		for range 4 * peakRate {
			m.clients.Go(func() {
				for i := range 10 {
					m.write(Refusable(t.Context()), "backfill", batchOf(greedy))
					time.Sleep(time.Duration(i) * batchTime)
				}
			})
		}
		m.clients.Wait()
		if o := m.of("backfill"); o.refused > 0 {
			t.Errorf("%+v", *o)
		}
	})
}

func TestOthersGetThroughAFlood(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		const duration = 10 * time.Second
		m.flood("flood", batchOf(greedy), 10*peakRate, duration)
		others := map[string]Write{"base": batchOf(quiet), "kind": batchOf(greedy), "source": batchOf(greedy), "row": batchOf(greedy)}
		for name, w := range others {
			switch name {
			case "kind":
				w.Kind = "UNSUBSCRIBE"
			case "source":
				w.Source = 7
			case "row":
				w.Bytes = 100
			}
			m.flood(name, w, peakRate/20, duration)
		}
		// It cannot be told to try again.
		m.atRate(1, duration, func() { m.write(t.Context(), "connection", batchOf(greedy)) })
		m.clients.Wait()
		for name := range others {
			if o := m.of(name); o.refused > 0 || o.longest > 20*batchTime {
				t.Errorf("another %s: %+v", name, *o)
			}
		}
		if o := m.of("connection"); o.stored != 10 {
			t.Errorf("a connection that waits: %+v", *o)
		}
	})
}

func TestBasesShareAFloodEvenly(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		const duration = 10 * time.Second
		for source := range uint64(3) {
			w := batchOf(greedy)
			w.Source = source
			m.flood("greedy", w, 3*peakRate, duration)
		}
		m.flood("other", batchOf(quiet), peakRate, duration)
		m.clients.Wait()
		if ofGreedy, ofOther := m.of("greedy").stored, m.of("other").stored; ofOther < ofGreedy*3/4 {
			t.Errorf("%d writes of a base with three floods were stored, and %d of one with a ninth of that", ofGreedy, ofOther)
		}
	})
}

func TestWaitingWritesHoldBoundedMemory(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		const memory = 512 << 20
		m.WriteQueue = NewWriteQueue(64, memory)
		for range 1000 {
			m.clients.Go(func() { m.write(Refusable(t.Context()), "burst", batchOf(greedy)) })
		}
		synctest.Wait()
		m.write(Refusable(t.Context()), "other", batchOf(quiet))
		m.clients.Wait()
		if o := m.of("burst"); o.stored < 300 || o.stored*batchBytes > memory/7 || m.most > 25 || m.of("other").stored != 1 {
			t.Errorf("%+v, %d at once; another base: %+v", *o, m.most, *m.of("other"))
		}
	})
}

func TestSlowSendersHoldNoPlace(t *testing.T) {
	for _, size := range []int64{-1, 1000, 10 << 20} {
		inModel(t, func(t *testing.T, m *model) {
			var senders []*io.PipeWriter
			for range 200 {
				from, to := io.Pipe()
				senders = append(senders, to)
				m.clients.Go(func() {
					body, err := m.EnterWithBody(Refusable(t.Context()), batchOf(greedy), from, size)
					if err != nil {
						t.Error(err)
						return
					}
					defer body.Close()
					if text, err := io.ReadAll(body); string(text) != "ab" || err != nil {
						t.Errorf("read %q, %v", text, err)
					}
					m.store()
				})
				to.Write([]byte("a"))
			}
			synctest.Wait()
			if m.queue.held != 0 {
				t.Errorf("bodies of size %d hold %d while they stall", size, m.queue.held)
			}
			// When they go on, they do not all run at once.
			for _, to := range senders {
				m.clients.Go(func() {
					to.Write([]byte("b"))
					to.Close()
				})
			}
			if m.clients.Wait(); m.most > 2*weightPerWorker/baseWeight {
				t.Errorf("bodies of size %d: %d at once", size, m.most)
			}
		})
	}
}

func TestEndlessStreamsLetOthersIn(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		for range 20 {
			m.clients.Go(func() {
				body, err := m.EnterWithBody(ctx, batchOf(greedy), bytes.NewReader(make([]byte, 1<<20)), -1)
				for ; err == nil && ctx.Err() == nil; _, err = body.Read(make([]byte, 1)) {
					m.store()
				}
				if body != nil {
					body.Close()
				}
			})
		}
		time.Sleep(time.Second)
		m.write(Refusable(t.Context()), "batch", batchOf(greedy))
		if o := m.of("batch"); o.stored != 1 {
			t.Errorf("%+v", *o)
		}
	})
}

func TestABodyKeepsItsBytesAndItsError(t *testing.T) {
	broken := errors.New("broken")
	text := strings.Repeat("0123456789", 1000)
	for _, size := range []int64{-1, 1, 4096, int64(len(text)), int64(len(text)) + 5, maxPrefetched, maxPrefetched + 1} {
		inModel(t, func(t *testing.T, m *model) {
			from := iotest.HalfReader(io.MultiReader(strings.NewReader(text), iotest.ErrReader(broken)))
			body, err := m.EnterWithBody(t.Context(), batchOf(greedy), from, size)
			if err != nil {
				t.Fatal(err)
			}
			defer body.Close()
			if got, err := io.ReadAll(body); string(got) != text || !errors.Is(err, broken) {
				t.Errorf("announced %d: read %d bytes, %v", size, len(got), err)
			}
		})
	}
}

func TestAWriteStopsWaitingWhenItsCallerLeaves(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		for m.Check() == nil {
			place, _ := m.Enter(t.Context(), batchOf(greedy))
			defer place.Leave()
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if _, err := m.Enter(ctx, batchOf(greedy)); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "nothing was written") {
			t.Error(err)
		}
	})
}

var insert = Write{Base: greedy, Kind: "INSERT", Bytes: batchBytes, Cost: 1, MaxWait: StatementWait}

func TestStatementsThatArriveSlowlyAreStillABurst(t *testing.T) {
	inModel(t, func(t *testing.T, m *model) {
		m.flood("burst", insert, 4*peakRate, 5*time.Second)
		m.clients.Wait()
		if o := m.of("burst"); o.refused > 0 {
			t.Errorf("%+v", o)
		}
	})
}

func TestAFloodOfStatementsKeepsItsGoodput(t *testing.T) {
	const seconds, patience = 30, 5 * time.Second
	for _, times := range []int{2, 3, 10} {
		inModel(t, func(t *testing.T, m *model) {
			var stored, abandoned atomic.Int64
			m.atRate(times*peakRate, seconds*time.Second, func() {
				ctx, cancel := context.WithTimeout(Refusable(t.Context()), patience)
				defer cancel()
				if place, err := m.Enter(ctx, insert); err == nil {
					m.store()
					place.Leave()
				} else if IsRefusal(err) {
					return
				}
				if ctx.Err() != nil {
					abandoned.Add(1)
				} else {
					stored.Add(1)
				}
			})
			m.clients.Wait()
			if stored.Load() < int64(peakRate*seconds*9/10) || abandoned.Load() > int64(peakRate) || times == 10 && abandoned.Load() > 0 {
				t.Errorf("at %d times the peak, %d were stored and %d clients gave up", times, stored.Load(), abandoned.Load())
			}
		})
	}
}
