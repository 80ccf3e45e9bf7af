package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

// arrivals bring events in over HTTP as trackers send them: each request a batch of one type, at the time of its
// constants. A loop plans them as it plans questions.
type arrivals struct {
	base  gen.Config
	batch int // events of one request
	to    *Remote
}

// Ask sends a batch and returns when it is durable.
func (a arrivals) Ask(ctx context.Context, _ *Question, c *Constants) (int64, error) {
	r := rand.New(rand.NewPCG(a.base.Seed, uint64(c.Clock.UnixMilli())))
	event := gen.EventTypes[r.IntN(len(gen.EventTypes))].Name
	return int64(a.batch), a.to.send(ctx, event, a.rows(r, c.Clock))
}

// rows are the events of a batch as CSV.
func (a arrivals) rows(r *rand.Rand, at time.Time) []byte {
	b := []byte("contact,time,category\n")
	stamp := at.UTC().Format("2006-01-02T15:04:05.000Z")
	for range a.batch {
		b = append(append(b, a.base.ContactID(r.IntN(a.base.Contacts))...), ',')
		b = append(append(b, stamp...), ",cat_0"...)
		b = append(strconv.AppendInt(b, int64(r.IntN(10)), 10), '\n')
	}
	return b
}

// batchesPerSecond is how many batches of events arrive in a second.
const batchesPerSecond = 20

// storm is questions that are asked while events arrive.
type storm struct {
	name  string
	mix   []string
	loop  Loop
	batch int // events of each request that brings them
}

// arriving asks the mix while 10,000 events arrive in a second, which is Q20, and Q8 while 100,000 do.
func arriving(ctx context.Context, w io.Writer, base gen.Config, each time.Duration, by *Remote) error {
	// Events arrive an hour later, with the clock of these questions: no other question sees them.
	base.Clock = base.Clock.Add(time.Hour)
	if err := by.makeRoom(ctx, base); err != nil {
		return err
	}
	q20 := storm{name: "Q20: the mix", mix: mixed, loop: Loop{Clients: ManyClients, For: each}, batch: 500}
	rate, err := q20.run(ctx, w, after(base, 1), by)
	if err != nil {
		return err
	}
	q20.loop.Rate = steady * rate
	if _, err := q20.run(ctx, w, after(base, 2), by); err != nil {
		return err
	}
	q8 := storm{name: "Q8", mix: []string{"Q8"}, loop: Loop{Clients: 1, For: each}, batch: 5000}
	if _, err := q8.run(ctx, w, after(base, 3), by); err != nil {
		return err
	}
	return by.forget(ctx, base.Clock)
}

// after returns the base some minutes later. Each storm has a time of its own, since clocks don't go back: the events of
// the one before would lie ahead of the first questions.
func after(base gen.Config, minutes int) gen.Config {
	base.Clock = base.Clock.Add(time.Duration(minutes) * time.Minute)
	return base
}

// run writes how questions and events fared beside each other and returns how many questions were answered in a second.
func (s storm) run(ctx context.Context, w io.Writer, base gen.Config, by *Remote) (float64, error) {
	questions, err := Named(Questions(), s.mix)
	if err != nil {
		return 0, err
	}
	var sent *Rush
	sending := make(chan error, 1)
	go func() {
		loop := Loop{Clients: ManyClients, Rate: batchesPerSecond, For: s.loop.For}
		var err error
		sent, err = loop.Run(ctx, base, questions, arrivals{base, s.batch, by})
		sending <- err
	}()
	rush, err := s.loop.Run(ctx, base, questions, by)
	if err := errors.Join(err, <-sending); err != nil {
		return 0, err
	}
	how := "closed loop"
	if s.loop.Rate > 0 {
		how = "open loop"
	}
	writeRush(w, fmt.Sprintf("%s while %.0f events/s arrive", s.name, sent.PerSecond()*float64(s.batch)), how, rush)
	writeRush(w, fmt.Sprintf("– batches of %d events, until durable", s.batch), "open loop", sent)
	return rush.PerSecond(), nil
}

// makeRoom sends enough events of each type for all places where contacts are. The base has whole seconds, and room for
// milliseconds is made where the first event that has them comes: once, and not for those that are measured.
func (r *Remote) makeRoom(ctx context.Context, base gen.Config) error {
	rows := arrivals{base, 20_000, r}.rows(rand.New(rand.NewPCG(base.Seed, 0)), base.Clock.Add(time.Millisecond))
	for _, e := range gen.EventTypes {
		if err := r.send(ctx, e.Name, rows); err != nil {
			return err
		}
	}
	return nil
}

// send brings a batch of events of a type in.
func (r *Remote) send(ctx context.Context, event string, rows []byte) error {
	return r.tell(ctx, r.url+"/v1/bases/"+r.base+"/events/"+event, "text/csv", rows)
}

// forget deletes the events that have arrived from a time on.
func (r *Remote) forget(ctx context.Context, from time.Time) error {
	for _, e := range gen.EventTypes {
		text := fmt.Sprintf("DELETE FROM %s WHERE time >= '%s'", e.Name, from.UTC().Format(instant))
		if err := r.tell(ctx, queryURL(r.url, r.base, "json"), "text/plain", []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// tell sends a body of which only matters that it is taken.
func (r *Remote) tell(ctx context.Context, url, contentType string, body []byte) error {
	resp, err := r.post(ctx, url, contentType, bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}
