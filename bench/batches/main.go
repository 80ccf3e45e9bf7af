// Command batches measures what small batches of events cost. For each program that it is given it starts a server on loopback,
// has clients post NDJSON to them in turns, and prints medians. It reads the servers' processor time from /proc, so it needs Linux.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

const (
	ndjson     = "application/x-ndjson"
	eventsPath = "/v1/bases/bench/events/open"
)

// workload is what the clients do in one turn.
type workload struct {
	clients, events, contacts int
	length                    time.Duration
}

func main() {
	var w workload
	flag.IntVar(&w.clients, "clients", 16, "clients, each with one request at a time")
	flag.IntVar(&w.events, "events", 10, "events of a batch")
	flag.IntVar(&w.contacts, "contacts", 1_000_000, "contacts that the events are spread over, each with one earlier event")
	flag.DurationVar(&w.length, "turn", 3*time.Second, "length of a turn")
	rounds := flag.Int("rounds", 5, "turns of each program")
	flag.Parse()
	if flag.NArg() == 0 || *rounds < 1 {
		fmt.Fprintln(os.Stderr, "usage: batches [options] PROGRAM...")
		os.Exit(2)
	}
	if err := compare(flag.Args(), w, *rounds); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func compare(programs []string, w workload, rounds int) (err error) {
	var servers []*served.Server
	for _, program := range programs {
		s, failed := served.Start(program)
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, s.Stop()) }()
		if err := createBase(s, w.contacts); err != nil {
			return err
		}
		servers = append(servers, s)
	}

	turns := make([][]turn, len(servers))
	for range rounds {
		for i, s := range servers {
			t, err := w.run(s)
			if err != nil {
				return err
			}
			turns[i] = append(turns[i], t)
		}
	}

	fmt.Println("| program | events a processor second | events a second | median ms | 99th percentile ms |\n|---|--:|--:|--:|--:|")
	for i, s := range servers {
		if err := checkCount(s, w.contacts, turns[i]); err != nil {
			return err
		}
		fmt.Printf("| %s | %.0f | %.0f | %.2f | %.2f |\n", programs[i],
			median(turns[i], func(t turn) float64 { return float64(t.events) / t.processor.Seconds() }),
			median(turns[i], func(t turn) float64 { return float64(t.events) / t.wall.Seconds() }),
			median(turns[i], func(t turn) float64 { return t.latencyMs(0.5) }),
			median(turns[i], func(t turn) float64 { return t.latencyMs(0.99) }))
	}
	return nil
}

// turn is what was measured of one server at a stretch.
type turn struct {
	events          int
	wall, processor time.Duration
	latencies       []time.Duration // of all requests, sorted
}

func (t turn) latencyMs(quantile float64) float64 {
	return 1000 * t.latencies[int(quantile*float64(len(t.latencies)))].Seconds()
}

func median(turns []turn, figure func(turn) float64) float64 {
	var figures []float64
	for _, t := range turns {
		figures = append(figures, figure(t))
	}
	slices.Sort(figures)
	return figures[len(figures)/2]
}

func (w workload) run(s *served.Server) (turn, error) {
	before, err := s.ProcessorTime()
	if err != nil {
		return turn{}, err
	}
	began := time.Now()
	latencies, errs := make([][]time.Duration, w.clients), make([]error, w.clients)
	var clients sync.WaitGroup
	for i := range w.clients {
		clients.Go(func() {
			for more := true; more; more = errs[i] == nil && time.Since(began) < w.length {
				body, sent := w.batch(), time.Now()
				_, errs[i] = s.Post(eventsPath, ndjson, body)
				latencies[i] = append(latencies[i], time.Since(sent))
			}
		})
	}
	clients.Wait()

	t := turn{wall: time.Since(began), latencies: slices.Concat(latencies...)}
	after, err := s.ProcessorTime()
	t.processor = after - before
	t.events = w.events * len(t.latencies)
	slices.Sort(t.latencies)
	return t, errors.Join(append(errs, err)...)
}

// batch returns events of random contacts, which happen now.
func (w workload) batch() []byte {
	var body bytes.Buffer
	now := time.Now().UTC().Format(time.RFC3339)
	for range w.events {
		fmt.Fprintf(&body, `{"contact":"c%d","time":%q,"campaign":"camp_%d"}`+"\n", rand.IntN(w.contacts), now, rand.IntN(30))
	}
	return body.Bytes()
}

func createBase(s *served.Server, contacts int) error {
	if _, err := s.Query("", "CREATE BASE bench"); err != nil {
		return err
	}
	if _, err := s.Query("bench", "CREATE EVENT open (campaign TEXT)"); err != nil {
		return err
	}
	const perRequest = 100_000
	earlier := time.Now().Add(-24 * time.Hour).UTC().Format(time.RFC3339)
	for first := 0; first < contacts; first += perRequest {
		var rows bytes.Buffer
		for i := first; i < min(first+perRequest, contacts); i++ {
			fmt.Fprintf(&rows, `{"contact":"c%d","time":%q,"campaign":"camp_0"}`+"\n", i, earlier)
		}
		if _, err := s.Post(eventsPath, ndjson, rows.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// checkCount makes sure that the server has the earlier events and those of all turns, and no others.
func checkCount(s *served.Server, earlier int, turns []turn) error {
	sent := earlier
	for _, t := range turns {
		sent += t.events
	}
	answer, err := s.Query("bench", "SELECT count(*) FROM open")
	if err == nil && !strings.HasSuffix(answer, fmt.Sprintf("\n%d\n", sent)) {
		err = fmt.Errorf("%d events were sent, and the server counts %q", sent, answer)
	}
	return err
}
