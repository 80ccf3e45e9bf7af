// Command frontends measures what TLS, login and Flight SQL cost, and what stalled clients cost the others. It starts servers of its own
// on loopback, takes the sides of each comparison in turns, and prints medians and their ratios.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

// run is one measuring.
type run struct {
	binary, dir          string
	events, rounds       int
	turn                 time.Duration
	plain, secure, split *server // without TLS and login; with both; with both and a port for Flight alone
}

func main() {
	var r run
	flag.StringVar(&r.binary, "muster", "./muster", "the program")
	flag.IntVar(&r.events, "events", 3_000_000, "events to load; there is a contact for every five")
	flag.IntVar(&r.rounds, "rounds", 5, "turns of each side; counts and exports take seven times as many, of a third of the length")
	flag.DurationVar(&r.turn, "turn", 600*time.Millisecond, "length of a turn")
	only := flag.String("only", "counts,export,postgres,connections,stalls,tracking", "what to measure after the ingest")
	flag.Parse()
	if err := r.all(*only); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (r *run) all(only string) (err error) {
	if r.dir, err = os.MkdirTemp("", "muster-frontends-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.plain.stop(), r.secure.stop(), r.split.stop(), os.RemoveAll(r.dir)) }()
	if err := r.startServers(); err != nil {
		return err
	}
	fmt.Printf("%d contacts, %d events, %d cores for servers and clients, medians of %d turns\n\n", r.events/5, r.events, runtime.NumCPU(), r.rounds)
	fmt.Println("| what | A | B | A / B |\n|---|---|---|---|")
	for _, part := range []struct {
		name    string
		measure func() error
	}{{"", r.ingest}, {"counts", r.inShortTurns().counts}, {"export", r.inShortTurns().export}, {"postgres", r.postgres}, {"stalls", r.stalls}, {"connections", r.connections},
		{"tracking", r.tracking}} {
		if !strings.Contains(only, part.name) {
			continue
		}
		if err := part.measure(); err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(part.name, "ingest"), err)
		}
	}
	return nil
}

// side is one way to do something.
type side struct {
	name    string
	measure func() (float64, error)
}

// compare prints a line for each of the others beside the baseline.
func (r *run) compare(what string, baseline side, others ...side) error {
	sides := append(others, baseline)
	taken := make([][]float64, len(sides))
	for round := range r.rounds {
		for k := range sides {
			i := (k + round) % len(sides)
			figure, err := sides[i].measure()
			if err != nil {
				return fmt.Errorf("%s: %w", sides[i].name, err)
			}
			taken[i] = append(taken[i], figure)
		}
	}
	b := taken[len(others)]
	for i, other := range others {
		ratios := make([]float64, r.rounds) // within each round, since the speed of a shared machine drifts
		for round, a := range taken[i] {
			ratios[round] = a / b[round]
		}
		fmt.Printf("| %s | %s: %.0f | %s: %.0f | %.2f |\n", what, other.name, quantile(taken[i], 0.5), baseline.name, quantile(b, 0.5), quantile(ratios, 0.5))
	}
	return nil
}

func quantile(values []float64, q float64) float64 {
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)))]
}
