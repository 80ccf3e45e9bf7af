package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// sends measures what it costs to plan a mail for every second contact.
type sends struct {
	*muster
	contacts, audience int
}

// measureSends compares a send with a load of the same events and with a campaign, on ten times the contacts.
func (s *session) measureSends(ctx context.Context) error {
	receiver := httptest.NewServer(http.NotFoundHandler()) // no mail is due for a day, so it is never called
	defer receiver.Close()
	m, err := s.start(ctx, setup{alone: true, options: []string{"--trigger-hosts", receiver.Listener.Addr().String(), "--memory", "6144"}})
	if err != nil {
		return err
	}
	defer m.close()
	r := sends{muster: m, contacts: 10 * s.contacts, audience: 5 * s.contacts}
	size := results.Number(float64(r.audience)) + " of " + results.Number(float64(r.contacts)) + " contacts"
	weeks := s.table("sends", "CPU time of a send to "+size)
	return inOrder(
		func() error { return r.createBase(ctx) },
		func() error { return r.measureWeek(ctx, weeks, "week1") },
		func() error { return r.measureWeek(ctx, weeks, "week2") }, // it meets the ids of the first
		func() error { return r.measureCampaigns(ctx, s.table("campaigns", "a mail to "+size), receiver.URL) },
	)
}

func (r sends) createBase(ctx context.Context) error {
	const properties = " (n INT, variant TEXT, held BOOL, hour INT) ID event_id"
	err := r.Run(ctx, "CREATE BASE "+r.Base, "CREATE EVENT planned"+properties, "CREATE EVENT loaded"+properties, "CREATE EVENT sent"+properties)
	const batch = 200_000
	stages := []string{"new", "active", "dormant"}
	for first := 0; first < r.contacts && err == nil; first += batch {
		rows := []byte("id,email,opt_in,stage,best_hour\n")
		for i := first; i < min(first+batch, r.contacts); i++ {
			scattered := uint32(i) * 2654435761         // an odd factor gives every contact another id
			person := i % (r.contacts - r.contacts/100) // the last hundredth has the addresses of the first
			rows = fmt.Appendf(rows, "c%d,person%d@example.com,%t,%s,%d\n", scattered, person, i%2 == 0, stages[scattered>>8%3], scattered>>16%24)
		}
		err = r.Send(ctx, "contacts", rows)
	}
	return err
}

// measureWeek fills the row of one send, with the pages in which a mailer would read what is left of it.
func (r sends) measureWeek(ctx context.Context, table *results.Table, id string) error {
	with := strings.NewReplacer("@id", quoted(id), "@file", quoted(filepath.Join(r.dir, id+".parquet"))).Replace
	send, err := r.costInShell(ctx, with("TRACK planned FOR contacts WHERE opt_in ID @id (n = row_number(), variant = stage, held = bucket(@id) < 900, hour = best_hour)"))
	if err != nil {
		return err
	}
	if err := r.inShell(ctx, with("COPY (SELECT contact, time, @id AS event_id, n, variant, held, hour FROM planned WHERE event_id = @id) TO @file")); err != nil {
		return err
	}
	load, err := r.costInShell(ctx, with("COPY loaded FROM @file"))
	if err != nil {
		return err
	}
	table.Set(id, "the send, seconds", send.Seconds())
	table.Set(id, "its load from Parquet, seconds", load.Seconds())
	table.Set(id, "ratio", send.Seconds()/load.Seconds())

	const pageRows, pages = 1000, 100
	byNumbers := func(page int) string {
		first := page * (r.audience / pages)
		return with(fmt.Sprintf("SELECT contact, variant FROM planned WHERE event_id = @id AND n > %d AND n <= %d AND NOT held AND DID NOT sent[event_id = @id]", first, first+pageRows))
	}
	byIDs := func(page int) string {
		return with(fmt.Sprintf("SELECT id FROM contacts WHERE DID planned[event_id = @id AND NOT held] WITHOUT sent[event_id = planned.event_id] AND id > 'c%d' ORDER BY id LIMIT %d", page+1, pageRows))
	}
	measurePages := func(column string, n int, statement func(page int) string) error {
		took, err := r.costAtRest(ctx, func() error {
			_, err := bench.Loop{Clients: 1, Requests: n}.Run(ctx, func(ctx context.Context, _, page int) error { return r.Run(ctx, statement(page)) })
			return err
		})
		table.Set(id, column, bench.Milliseconds(took)/float64(n))
		return err
	}
	return inOrder(
		func() error { return r.ExpectRows(ctx, with("planned WHERE event_id = @id"), r.audience) },
		func() error { return r.ExpectRows(ctx, with("loaded WHERE event_id = @id"), r.audience) },
		func() error {
			return r.Run(ctx, with("TRACK sent FOR contacts WHERE opt_in AND bucket('sent') < 1000 ID @id"))
		},
		func() error { return measurePages("a page by numbers, ms", pages, byNumbers) },
		func() error { return measurePages("a page by ids, ms", 3, byIDs) },
	)
}

// measureCampaigns compares SEND CAMPAIGN with a send that a trigger is on. Each way begins with an empty event type.
func (r sends) measureCampaigns(ctx context.Context, table *results.Table, receiver string) error {
	const (
		due      = "now() + 1d + best_hour * 1h"
		campaign = " FOR opt_in WITH (channel = mail, variant = stage, holdout = 9, at = " + due + ")"
	)
	post := " POST " + quoted(receiver)
	var first time.Duration
	for _, way := range []struct{ name, before, send string }{
		{
			"a send with a trigger",
			"CREATE EVENT by_hand (campaign TEXT, variant TEXT, held BOOL, due TIMESTAMP) ID event_id; CREATE TRIGGER t ON EVENT by_hand AFTER due WHERE NOT held" + post,
			"TRACK by_hand FOR contacts WHERE opt_in AND email IS NOT NULL ID 'a' (campaign = 'a', variant = stage, held = bucket('a') < 900, due = " + due + ")",
		},
		{
			"SEND CAMPAIGN",
			"DROP TRIGGER t; DROP EVENT by_hand; CREATE CHANNEL mail ADDRESS email CONSENT (opt_in)" + post + "; CREATE CAMPAIGN b" + campaign,
			"SEND CAMPAIGN b",
		},
		{
			"the same with if_recipients",
			"CANCEL CAMPAIGN b; DROP CAMPAIGN b; DROP EVENT campaign_plan; CREATE CAMPAIGN c" + campaign,
			fmt.Sprintf("SEND CAMPAIGN c WITH (if_recipients = %d, tolerance = 20)", r.audience),
		},
	} {
		if err := r.Run(ctx, strings.Split(way.before, "; ")...); err != nil {
			return err
		}
		took, err := r.costInShell(ctx, way.send)
		if err != nil {
			return err
		}
		first = cmp.Or(first, took)
		table.Set(way.name, "CPU seconds", took.Seconds())
		table.Set(way.name, "ratio to the first row", took.Seconds()/first.Seconds())
	}
	return nil
}

func (r sends) inShell(ctx context.Context, statement string) error {
	return r.command(ctx, "query", "--base", r.Base, "-c", statement)
}

// costInShell returns the processor time of both the shell and the server, since they share the work of a COPY.
func (r sends) costInShell(ctx context.Context, statement string) (time.Duration, error) {
	return r.costAtRest(ctx, func() error { return r.inShell(ctx, statement) })
}

// costAtRest first waits for what earlier statements have left to do, such as images.
func (r sends) costAtRest(ctx context.Context, work func() error) (time.Duration, error) {
	if err := r.settle(ctx); err != nil {
		return 0, err
	}
	took, err := r.costOf(work)
	return took.processor, err
}
