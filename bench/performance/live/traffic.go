package live

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
)

// A second has 20 batches of 500 events, each of one type, and 20 of 25 contacts that get a new value.
const (
	batchEvery   = 25 * time.Millisecond
	batchEvents  = 500
	batchChanges = 25
)

// One event of each batch is a probe, which has its contact enter a segment that is watched, and leave it by time alone. It is dated
// back, so that the segment needs no window of its own, which all other events would pass too.
const (
	probeWindow    = 2 * time.Second
	probeCondition = "DID ANY EVENT[category = 'probe'] WITHIN 1h"
)

const instantLayout = "2006-01-02T15:04:05.000Z"

// rows makes the CSV of writes. Contacts are drawn evenly.
type rows struct {
	base gen.Config
	*rand.Rand
}

func (r rows) contact() string { return r.base.ContactID(r.IntN(r.base.Contacts)) }

// eventType draws an index into gen.EventTypes.
func (r rows) eventType() (t int) {
	for left := r.IntN(100); left >= gen.EventTypes[t].Percent; t++ {
		left -= gen.EventTypes[t].Percent
	}
	return t
}

func eventHeader(t int) []byte {
	if gen.EventTypes[t].Amount {
		return []byte("contact,time,category,amount\n")
	}
	return []byte("contact,time,category\n")
}

func (r rows) appendEvent(dst []byte, t int, contact string, at time.Time, category string) []byte {
	dst = at.AppendFormat(append(append(dst, contact...), ','), instantLayout)
	if dst = append(append(dst, ','), category...); gen.EventTypes[t].Amount {
		dst = fmt.Appendf(dst, ",%d.99", r.IntN(200))
	}
	return append(dst, '\n')
}

func (r rows) appendEvents(dst []byte, t, n int, at time.Time) []byte {
	for range n {
		dst = r.appendEvent(dst, t, r.contact(), at, fmt.Sprintf("cat_%02d", r.IntN(30)))
	}
	return dst
}

func (r rows) changes(at time.Time) []byte {
	of := [][2]string{
		{"ltv", "{0-999}.50"}, {"orders", "{0-9}"}, {"plan", "{free|starter|basic|pro}"}, {"email_opt_in", "{true|false}"},
		{"country", "{country}"}, {"last_open", at.Format(instantLayout)},
	}[r.IntN(6)]
	out := fmt.Appendf(nil, "id,%s\n", of[0])
	for range batchChanges {
		out = fmt.Appendf(out, "%s,%s\n", r.contact(), fill(r.Rand, of[1]))
	}
	return out
}

// traffic sends batches on their plan, whether or not those before are answered, and returns how long those of events took.
func (r *run) traffic(ctx context.Context, length time.Duration) (answers bench.Spread, err error) {
	var mu sync.Mutex
	var sending sync.WaitGroup
	begin := time.Now()
	for i := 0; i < int(length/batchEvery) && ctx.Err() == nil; i++ {
		time.Sleep(time.Until(begin.Add(time.Duration(i) * batchEvery)))
		target, body := r.batch(i%2 == 0)
		sending.Go(func() {
			sent := time.Now()
			failed := r.server.Send(ctx, target, body)
			took := time.Since(sent)
			mu.Lock()
			defer mu.Unlock()
			if err = cmp.Or(err, failed); i%2 == 0 {
				answers = append(answers, took)
			}
		})
	}
	sending.Wait()
	return answers, cmp.Or(err, ctx.Err())
}

func (r *run) batch(ofEvents bool) (target string, body []byte) {
	now := r.clock.now()
	if !ofEvents {
		return "contacts", r.rows.changes(now)
	}
	t, probe := r.rows.eventType(), r.Base.ContactID(r.probed%r.Base.Contacts)
	r.probed++
	r.probes.Store(probe, now)
	body = r.rows.appendEvents(eventHeader(t), t, batchEvents-1, now)
	return "events/" + gen.EventTypes[t].Name, r.rows.appendEvent(body, t, probe, now.Add(probeWindow-time.Hour), "probe")
}

// watch follows the probes that are sent from now on, until stop is called.
func (r *run) watch(ctx context.Context) (stop func(), err error) {
	r.probes.Clear()
	ctx, cancel := context.WithCancel(ctx)
	w, err := r.server.library.Watch(ctx, bench.Base, "WATCH SEGMENT probe")
	if err != nil {
		cancel()
		return nil, err
	}
	var watching sync.WaitGroup
	watching.Go(func() {
		defer w.Close()
		for line, err := w.Next(); err == nil; line, err = w.Next() {
			if sent, ok := r.probes.Load(line.Contact); ok && line.Entered() {
				r.inside.Add(1)
				r.entries = append(r.entries, r.clock.now().Sub(sent.(time.Time)))
			} else if ok {
				r.inside.Add(-1)
				r.exits = append(r.exits, r.clock.now().Sub(sent.(time.Time))-probeWindow)
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}, nil
}

// beside writes single events, one after the other with a pause, while work is done, and returns how long they took.
func (r *run) beside(ctx context.Context, pause time.Duration, work func() error) (answers bench.Spread, err error) {
	done := make(chan error)
	go func() { done <- work() }()
	for {
		event, sent := r.rows.appendEvents(eventHeader(0), 0, 1, r.clock.now()), time.Now()
		failed := r.server.Send(ctx, "events/add_to_cart", event)
		answers, err = append(answers, time.Since(sent)), cmp.Or(err, failed)
		select {
		case failed := <-done:
			return answers, cmp.Or(failed, err)
		case <-time.After(pause):
		}
	}
}
