// Command sends measures what a send costs. It starts a server on loopback, plans sends for half of the contacts, loads the same events
// from Parquet, and reads pages of what is left to send. It reads the server's processor time from /proc, so it needs Linux.
package main

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

const (
	base     = "bench"
	pageRows = 1000
	pages    = 100
)

func main() {
	contacts := flag.Int("contacts", 10_000_000, "contacts, of which every second gets the send")
	weeks := flag.Int("weeks", 2, "sends; the later ones meet the ids of the earlier")
	memory := flag.Int("memory", 6144, "the limit of the server, MiB")
	flag.Parse()
	if flag.NArg() != 1 || *contacts < 2*pages*pageRows {
		fmt.Fprintf(os.Stderr, "usage: sends [options] PROGRAM, with at least %d contacts\n", 2*pages*pageRows)
		os.Exit(2)
	}
	if err := measure(flag.Arg(0), *contacts, *weeks, *memory); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run is a server and the program that is its client.
type run struct {
	*served.Server
	program  string
	audience int
	file     string // the Parquet file of the last send
}

func measure(program string, contacts, weeks, memory int) (err error) {
	receiver := httptest.NewServer(http.NotFoundHandler())
	defer receiver.Close()
	server, err := served.Start(program, "--trigger-hosts", receiver.Listener.Addr().String(), "--memory", fmt.Sprint(memory))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	files, err := os.MkdirTemp("", "muster-sends-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(files)) }()
	r := &run{Server: server, program: program, audience: (contacts + 1) / 2, file: filepath.Join(files, "planned.parquet")}
	if err := r.createBase(contacts); err != nil {
		return err
	}
	fmt.Printf("Processor time of server and client for %d of %d contacts\n\n", r.audience, contacts)
	fmt.Println("| week | send, s | load from Parquet, s | ratio | a page by numbers, ms | a page by ids, ms |\n|---|--:|--:|--:|--:|--:|")
	for week := range weeks {
		if err := r.week(fmt.Sprint("w", week+1)); err != nil {
			return err
		}
	}
	return r.campaigns(receiver.URL)
}

// campaigns compares SEND CAMPAIGN with a send that a trigger is on. No mail is due for a day, so the receiver is never called.
func (r *run) campaigns(url string) error {
	receiver := " POST '" + url + "'"
	const (
		due      = "now() + 1d + best_hour * 1h"
		campaign = " FOR opt_in WITH (channel = mail, variant = stage, holdout = 9, at = " + due + ")"
	)
	fmt.Println("\n| planned by | s | ratio |\n|---|--:|--:|")
	var first time.Duration
	for _, way := range []struct{ name, before, send, after string }{
		{"a send with a trigger",
			"CREATE EVENT by_hand (campaign TEXT, variant TEXT, held BOOL, due TIMESTAMP) ID event_id; CREATE TRIGGER t ON EVENT by_hand AFTER due WHERE NOT held" + receiver,
			"TRACK by_hand FOR contacts WHERE opt_in AND email IS NOT NULL ID 'a' (campaign = 'a', variant = stage, held = bucket('a') < 900, due = " + due + ")",
			"DROP TRIGGER t; DROP EVENT by_hand"},
		{"SEND CAMPAIGN", "CREATE CHANNEL mail ADDRESS email CONSENT (opt_in)" + receiver + "; CREATE CAMPAIGN b" + campaign, "SEND CAMPAIGN b", "CANCEL CAMPAIGN b; DROP CAMPAIGN b; DROP EVENT campaign_plan"},
		{"the same with if_recipients", "CREATE CAMPAIGN c" + campaign, fmt.Sprintf("SEND CAMPAIGN c WITH (if_recipients = %d, tolerance = 20)", r.audience), "CANCEL CAMPAIGN c"},
	} {
		if _, err := r.cost(way.before); err != nil {
			return err
		}
		cost, err := r.cost(way.send)
		// Each way begins with an empty event type.
		for statement := range strings.SplitSeq(way.after, "; ") {
			if err == nil {
				_, err = r.Query(base, statement)
			}
		}
		if err != nil {
			return err
		}
		first = cmp.Or(first, cost)
		fmt.Printf("| %s | %.2f | %.2f |\n", way.name, cost.Seconds(), cost.Seconds()/first.Seconds())
	}
	return nil
}

func (r *run) createBase(contacts int) error {
	if _, err := r.Query("", "CREATE BASE "+base); err != nil {
		return err
	}
	for _, event := range []string{"planned", "loaded", "sent"} {
		if _, err := r.Query(base, "CREATE EVENT "+event+" (n INT, variant TEXT, held BOOL, hour INT) ID event_id"); err != nil {
			return err
		}
	}
	const batch = 200_000
	stages := []string{"new", "active", "dormant"}
	for first := 0; first < contacts; first += batch {
		rows := bytes.NewBufferString("id,email,opt_in,stage,best_hour\n")
		for i := first; i < min(first+batch, contacts); i++ {
			scattered := uint32(i) * 2654435761 // an odd factor gives every contact another id
			// The last hundredth has the addresses of the first.
			fmt.Fprintf(rows, "c%d,person%d@example.com,%t,%s,%d\n", scattered, i%(contacts-contacts/100), i%2 == 0, stages[scattered>>8%3], scattered>>16%24)
		}
		if _, err := r.Post("/v1/bases/"+base+"/contacts", "text/csv", rows.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// week measures one send, and prints its row.
func (r *run) week(id string) error {
	with := strings.NewReplacer("@id", "'"+id+"'", "@file", "'"+strings.ReplaceAll(r.file, "'", "''")+"'").Replace
	send, err := r.cost(with("TRACK planned FOR contacts WHERE opt_in ID @id (n = row_number(), variant = stage, held = bucket(@id) < 900, hour = best_hour)"))
	if err != nil {
		return err
	}
	if _, err := r.cost(with("COPY (SELECT contact, time, @id AS event_id, n, variant, held, hour FROM planned WHERE event_id = @id) TO @file")); err != nil {
		return err
	}
	load, err := r.cost(with("COPY loaded FROM @file"))
	if err != nil {
		return err
	}
	for _, event := range []string{"planned", "loaded"} {
		answer, err := r.Query(base, with("SELECT count(*) FROM "+event+" WHERE event_id = @id"))
		if err != nil || !strings.HasSuffix(answer, fmt.Sprintf("\n%d\n", r.audience)) {
			return errors.Join(err, fmt.Errorf("the audience has %d contacts, and %s has %q", r.audience, event, answer))
		}
	}
	if _, err := r.Query(base, with("TRACK sent FOR contacts WHERE opt_in AND bucket('sent') < 1000 ID @id")); err != nil {
		return err
	}
	byNumbers, err := r.pageCost(pages, func(page int) string {
		first := page * (r.audience / pages)
		return with(fmt.Sprintf("SELECT contact, variant FROM planned WHERE event_id = @id AND n > %d AND n <= %d AND NOT held AND DID NOT sent[event_id = @id]", first, first+pageRows))
	})
	if err != nil {
		return err
	}
	byIDs, err := r.pageCost(3, func(page int) string {
		return with(fmt.Sprintf("SELECT id FROM contacts WHERE DID planned[event_id = @id AND NOT held] WITHOUT sent[event_id = planned.event_id] AND id > 'c%d' ORDER BY id LIMIT %d", page+1, pageRows))
	})
	if err != nil {
		return err
	}
	fmt.Printf("| %s | %.2f | %.2f | %.2f | %.1f | %.0f |\n", id, send.Seconds(), load.Seconds(), send.Seconds()/load.Seconds(), 1000*byNumbers.Seconds(), 1000*byIDs.Seconds())
	return os.Remove(r.file)
}

// cost runs a statement through the client, and returns the processor time of both sides until its answer.
func (r *run) cost(statement string) (time.Duration, error) {
	before, err := r.idle()
	if err != nil {
		return 0, err
	}
	client := exec.Command(r.program, "query", "--url", r.URL, "--base", base, "-c", statement)
	if said, err := client.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w: %s", statement, err, said)
	}
	after, err := r.ProcessorTime()
	return after - before + client.ProcessState.UserTime() + client.ProcessState.SystemTime(), err
}

// pageCost returns the server's mean processor time for a page.
func (r *run) pageCost(n int, statement func(page int) string) (time.Duration, error) {
	before, err := r.idle()
	if err != nil {
		return 0, err
	}
	for page := range n {
		if _, err := r.Query(base, statement(page)); err != nil {
			return 0, err
		}
	}
	after, err := r.ProcessorTime()
	return (after - before) / time.Duration(n), err
}

// idle waits until the server has finished what earlier statements left to do, such as images, and returns its processor time.
func (r *run) idle() (time.Duration, error) {
	const pause, noise = 2 * time.Second, 60 * time.Millisecond
	for before := time.Duration(0); ; time.Sleep(pause) {
		now, err := r.ProcessorTime()
		if err != nil || now-before < noise {
			return now, err
		}
		before = now
	}
}
