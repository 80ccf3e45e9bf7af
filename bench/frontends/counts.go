package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

type dialer func() (connection, error)

// crowd is connections that have each answered once.
type crowd []connection

// open makes n connections, with the dialers in turn.
func open(n int, dialers ...dialer) (all crowd, _ error) {
	for i := range n {
		c, err := dialers[i%len(dialers)]()
		if err == nil {
			all, err = append(all, c), c.count()
		}
		if err != nil {
			all.close()
			return nil, err
		}
	}
	return all, nil
}

func (all crowd) close() {
	for _, c := range all {
		c.close()
	}
}

// count has every connection ask again and again, at least once, and returns the counts a second and the p99 in µs.
func (all crowd) count(length time.Duration) (rate, p99 float64, _ error) {
	begin, latencies, errs := time.Now(), make([][]float64, len(all)), make([]error, len(all))
	var asking sync.WaitGroup
	for i, c := range all {
		asking.Go(func() {
			for errs[i] == nil && (latencies[i] == nil || time.Since(begin) < length) {
				asked := time.Now()
				errs[i] = c.count()
				latencies[i] = append(latencies[i], float64(time.Since(asked).Microseconds()))
			}
		})
	}
	asking.Wait()
	joined := slices.Concat(latencies...)
	return float64(len(joined)) / time.Since(begin).Seconds(), quantile(joined, 0.99), cmp.Or(errs...)
}

// inShortTurns returns the run for a ratio near 1, which changes in the machine's speed would hide.
func (r *run) inShortTurns() *run {
	short := *r
	short.rounds, short.turn = 7*r.rounds, r.turn/3
	return &short
}

// countsOf8 returns a measure of the counts a second of 8 clients.
func (r *run) countsOf8(connect dialer) func() (float64, error) {
	return func() (float64, error) {
		all, err := open(8, connect)
		if err != nil {
			return 0, err
		}
		defer all.close()
		rate, _, err := all.count(r.turn)
		return rate, err
	}
}

func (r *run) counts() error {
	rate := r.countsOf8
	return r.compare("counts/s of 8 clients", side{"plain HTTP", rate(r.plain.overHTTP)},
		side{"HTTP with TLS and token", rate(r.secure.overHTTP)}, side{"Flight with TLS and token", rate(r.secure.overFlight)})
}

// connections fails if a request does, or if a client had to connect again.
func (r *run) connections() error {
	s := r.secure
	before, dials := s.residentMiB(), s.dials.Load()
	all, err := open(1200, s.overHTTP, s.overFlight)
	if err != nil {
		return err
	}
	defer all.close()
	rate, p99, err := all[:200].count(5 * r.turn)
	after := s.residentMiB()
	for _, idle := range all[200:] {
		err = cmp.Or(err, idle.count())
	}
	if lost := s.dials.Load() - dials - int64(len(all)); err != nil || lost != 0 {
		return errors.Join(err, fmt.Errorf("%d connections were lost", lost))
	}
	fmt.Printf("\n1000 idle and 200 busy connections with TLS, half HTTP and half Flight, were all held: %.0f counts/s, p99 %.0f ms, resident memory from %d to %d MiB\n",
		rate, p99/1000, before, after)
	return nil
}
