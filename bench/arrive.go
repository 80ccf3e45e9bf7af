package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

// arrivals returns requests that bring events in as trackers send them: each a batch of one type, at the clock of the question with the
// same number.
func arrivals(base gen.Config, batch int, to *Client) Request {
	return func(ctx context.Context, _, n int) error {
		at := Drawn(base, n).Clock
		r := rand.New(rand.NewPCG(base.Seed, uint64(at.UnixMilli())))
		event := gen.EventTypes[r.IntN(len(gen.EventTypes))].Name
		return to.Send(ctx, "events/"+event, EventBatch(base, r, 0, batch, at))
	}
}

// EventBatch returns n events as CSV, with one of 30 categories. They are for random contacts, but for none before the one numbered first.
func EventBatch(base gen.Config, r *rand.Rand, first, n int, at time.Time) []byte {
	rows := []byte("contact,time,category\n")
	stamp := at.UTC().Format(instant)
	for range n {
		rows = fmt.Appendf(rows, "%s,%s,cat_%02d\n", base.ContactID(first+r.IntN(base.Contacts-first)), stamp, r.IntN(30))
	}
	return rows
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
func arriving(ctx context.Context, w io.Writer, base gen.Config, each time.Duration, by *Client) error {
	// Events arrive an hour later, with the clock of these questions: no other question sees them.
	base.Clock = base.Clock.Add(time.Hour)
	if err := makeRoom(ctx, base, by); err != nil {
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
	return forget(ctx, base.Clock, by)
}

// after returns the base some minutes later. Each storm has a time of its own, since clocks don't go back: the events of
// the one before would lie ahead of the first questions.
func after(base gen.Config, minutes int) gen.Config {
	base.Clock = base.Clock.Add(time.Duration(minutes) * time.Minute)
	return base
}

// run writes how questions and events fared beside each other and returns how many questions were answered in a second.
func (s storm) run(ctx context.Context, w io.Writer, base gen.Config, by *Client) (float64, error) {
	questions, err := Named(Questions(), s.mix)
	if err != nil {
		return 0, err
	}
	var sent *Rush
	sending := make(chan error, 1)
	go func() {
		loop := Loop{Clients: ManyClients, Rate: batchesPerSecond, For: s.loop.For}
		var err error
		sent, err = loop.Run(ctx, arrivals(base, s.batch, by))
		sending <- err
	}()
	rush, err := s.loop.Run(ctx, Asking(base, questions, by))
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
func makeRoom(ctx context.Context, base gen.Config, to *Client) error {
	rows := EventBatch(base, rand.New(rand.NewPCG(base.Seed, 0)), 0, 20_000, base.Clock.Add(time.Millisecond))
	for _, e := range gen.EventTypes {
		if err := to.Send(ctx, "events/"+e.Name, rows); err != nil {
			return err
		}
	}
	return nil
}

// forget deletes the events that have arrived from a time on.
func forget(ctx context.Context, from time.Time, by *Client) error {
	for _, e := range gen.EventTypes {
		if err := by.Run(ctx, fmt.Sprintf("DELETE FROM %s WHERE time >= '%s'", e.Name, from.UTC().Format(instant))); err != nil {
			return err
		}
	}
	return nil
}
