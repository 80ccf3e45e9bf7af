//go:build unix

package replica

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// loopbackPeers connects three nodes by TLS.
func loopbackPeers(b *testing.B) (peers []*Peers) {
	dir := b.TempDir()
	if _, err := certs.Make(dir, certs.Options{Validity: time.Hour}); err != nil {
		b.Fatal(err)
	}
	set, err := certs.Open(dir)
	if err != nil {
		b.Fatal(err)
	}
	addresses := map[string]string{}
	for i := range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		name := fmt.Sprint("n", i+1)
		addresses[name] = l.Addr().String()
		network := peer.New(peer.Config{
			Node: name, Cluster: func() string { return "bench" }, Address: func(node string) string { return addresses[node] },
			ServerTLS: set.PeerServerConfig(), ClientTLS: set.PeerClientConfig(),
		})
		b.Cleanup(func() { network.Close() })
		go network.Serve(l)
		peers = append(peers, NewPeers(network))
	}
	return peers
}

// entryRate has 32 clients write batches of one 700-byte entry in each group for a second, and returns the entries a second.
func entryRate(b *testing.B, all [][]*Group) float64 {
	var entries atomic.Int64
	var clients sync.WaitGroup
	p, began := Proposal{Kind: kindAdd, Payload: make([]byte, 700)}, time.Now()
	for range 32 {
		clients.Go(func() {
			for time.Since(began) < time.Second && !b.Failed() {
				var parts sync.WaitGroup
				for i := range all[0] {
					parts.Go(func() {
						if _, err := all[i%len(all)][i].Propose(b.Context(), p); err != nil {
							b.Error(err)
						}
						entries.Add(1)
					})
				}
				parts.Wait()
			}
		})
	}
	clients.Wait()
	return float64(entries.Load()) / time.Since(began).Seconds()
}

// medianAfterWrite returns the µs that a read takes right after a write.
func medianAfterWrite(b *testing.B, leader *Group, read func() error) float64 {
	times := make([]time.Duration, 301)
	for i := range times {
		add(b, leader, "x")
		began := time.Now()
		if err := read(); err != nil {
			b.Fatal(err)
		}
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return float64(times[len(times)/2].Microseconds())
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkThreeVoters compares 16 groups of three voters, all in this process and on one disk, with 16 groups of one, in turns.
// The state machine does nothing.
func BenchmarkThreeVoters(b *testing.B) {
	config := func() Config { return Config{Dir: b.TempDir(), StateMachine: new(sink)} }
	three := openSpread(b, 16, loopbackPeers(b), config)
	defer closeSpread(three)
	const idleTime = 3 * time.Second
	before := processorTime()
	time.Sleep(idleTime)
	idle := processorTime() - before
	one := openSpread(b, 16, []*Peers{nil}, config)
	defer closeSpread(one)
	var alone, replicated float64
	for b.Loop() {
		alone += entryRate(b, one)
		replicated += entryRate(b, three)
	}
	leader, follower, ctx := three[0][0], three[1][0], b.Context()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(replicated/float64(b.N), "entries/s")
	b.ReportMetric(replicated/alone, "of-one-voter")
	b.ReportMetric(100*idle.Seconds()/idleTime.Seconds(), "%core-idle")
	b.ReportMetric(medianAfterWrite(b, leader, func() error { follower.fetchStatus(ctx, leader.ID()); return nil }), "µs-round-trip")
	b.ReportMetric(medianAfterWrite(b, leader, func() error { return follower.ReadIndex(ctx) }), "µs-follower-read")
	b.ReportMetric(medianAfterWrite(b, leader, func() error { return follower.WaitApplied(ctx, leader.Applied()) }), "µs-follower-wait")
	b.ReportMetric(medianAfterWrite(b, leader, func() error { return ReadIndexes(ctx, three[1]...) }), "µs-read-16")
}
