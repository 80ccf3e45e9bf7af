package listener

import (
	"crypto/rand"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
)

// onProbation returns a connection of HTTP/2 whose client sends without end.
func onProbation(table *table, from byte) *conn {
	c := table.admit(fakeConn{from: from, sent: rand.Reader})
	c.probation = newProbation(c, true)
	return c
}

func TestReadsArePacedUntilALogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table, burst := newTable(100), readRate.Burst*readQuantum
		read := func(what string, c *conn, bytes int64, want time.Duration) {
			begin := time.Now()
			if _, err := io.CopyN(io.Discard, c, bytes); err != nil || time.Since(begin) != want {
				t.Errorf("%s: %v, want %v; %v", what, time.Since(begin), want, err)
			}
		}
		flood := onProbation(table, 1)
		read("the burst", flood, freeBytes+burst, 0)
		read("beyond it", flood, 4*readQuantum, 4*readRate.Interval)
		read("the first request of a neighbour", onProbation(table, 1), freeBytes, 0)
		read("another address", onProbation(table, 2), burst, 0)
		for range readQuantum / requestBytes {
			flood.probation.CountRequest()
		}
		read("after requests", flood, readQuantum, 2*readRate.Interval)
		time.AfterFunc(time.Millisecond, flood.probation.Lift)
		read("a login during the wait", flood, 2*burst, time.Millisecond)
		read("what was given back", onProbation(table, 1), burst, 0)

		rate.Limit{Interval: time.Hour, Burst: 2}.Reserve(&flood.client.reads, time.Hour)
		if _, err := io.CopyN(io.Discard, onProbation(table, 1), burst); !errors.Is(err, errNoLogin) {
			t.Errorf("behind too many others: %v", err)
		}
	})
}

func TestHandshakesWithoutALoginSlowTheirAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newTable(100)
		waste := func() {
			for range 2 * wasteRate.Burst {
				c := onProbation(table, 1)
				table.pace(c, 0)
				c.Close()
			}
		}
		atOnce := func(when string, want int64) {
			time.Sleep(2 * time.Second) // for a whole burst
			passed := int64(0)
			for c := onProbation(table, 1); table.pace(c, 0); {
				passed++
			}
			if passed != want {
				t.Errorf("%s: %d handshakes at once, want %d", when, passed, want)
			}
		}
		waste()
		atOnce("without a login", slowHandshakes.Burst)
		user := onProbation(table, 1)
		user.probation.Lift()
		waste()
		atOnce("beside a user", handshakeBurst)
		user.Close()
		waste()
		atOnce("after the user has left", slowHandshakes.Burst)
		time.Sleep(maxPenalty)
		atOnce("later", handshakeBurst)
	})
}

// TestImpatientClientsCanEndAPenalty: an address opens 100 connections a second, and gives each up after a second.
func TestImpatientClientsCanEndAPenalty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newTable(1000)
		var passed atomic.Int64
		for i := range 3000 {
			c := onProbation(table, 1)
			time.AfterFunc(time.Second, func() { c.Close() })
			go func() {
				if table.pace(c, 5*time.Second) && i >= 2900 {
					passed.Add(1)
				}
			}()
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(2 * time.Second)
		if n := passed.Load(); n < 19 || n > 21 {
			t.Errorf("%d handshakes in the last second, want 20", n)
		}
	})
}
