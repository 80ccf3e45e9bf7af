package transport

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Which node gets a request:
//
//   - Reads go round the nodes that are in use. All else goes to the first of them.
//   - A node that fails is left. It is in use again once it answers /readyz, which is asked in the background, so no caller waits for that.
//   - A node is silent if it lets a request wait, and /healthz as well. One that answers /healthz is only slow.
//
// The clients for Python and TypeScript have the same rules and times.
const (
	probeEvery  = 3 * time.Second // while a request waits
	probeWithin = 3 * time.Second
	heardFor    = time.Second // an answer to any request makes a probe needless for so long
	avoidFor    = 5 * time.Second
)

// node is one address. Its other fields are guarded by nodes.mu.
type node struct {
	url      string
	left     time.Time     // zero while it is in use
	silent   bool          // when it was last asked
	checkAt  time.Time     // when a node that was left is asked whether it is ready
	checking bool          // that question is under way
	heard    time.Time     // its last answer of any kind
	probing  chan struct{} // is closed when the probe under way ends; nil without one
}

type nodes struct {
	all  []*node
	http *http.Client

	mu    sync.Mutex
	round []*node // those that have not had their read of this round
}

func newNodes(urls []string, client *http.Client) *nodes {
	ns := &nodes{http: client}
	for _, url := range urls {
		ns.all = append(ns.all, &node{url: url})
	}
	ns.round = ns.all
	return ns
}

func (n *node) inUse() bool { return n.left.IsZero() }

// pick returns the node for an attempt.
func (ns *nodes) pick(spread bool) *node {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	for _, n := range ns.all {
		if !n.inUse() && time.Now().After(n.checkAt) {
			ns.startCheck(n)
		}
	}
	first := slices.IndexFunc(ns.all, (*node).inUse)
	switch {
	case first < 0:
		return slices.MinFunc(ns.all, byPromise)
	case spread:
		return ns.nextOfRound()
	}
	return ns.all[first]
}

// byPromise orders nodes that were left. Silent ones come last, because they take seconds to fail again.
func byPromise(a, b *node) int {
	switch {
	case a.silent == b.silent:
		return a.left.Compare(b.left)
	case a.silent:
		return 1
	}
	return -1
}

// nextOfRound needs ns.mu and a node in use. Rounds are shuffled: in a fixed order, a program that repeats three statements would send
// its expensive one to the same node each time.
func (ns *nodes) nextOfRound() *node {
	for {
		if len(ns.round) == 0 {
			ns.round = slices.Clone(ns.all)
			rand.Shuffle(len(ns.round), func(i, j int) { ns.round[i], ns.round[j] = ns.round[j], ns.round[i] })
		}
		n := ns.round[0]
		ns.round = ns.round[1:]
		if n.inUse() {
			return n
		}
	}
}

// leave avoids a node after a failure, unless it is only slow or has asked for a slower pace.
func (ns *nodes) leave(n *node, failure *Failure) {
	if failure.slow || failure.throttled {
		return
	}
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n.left = time.Now()
	n.silent = failure.silent
	n.checkAt = n.left.Add(avoidFor)
}

// doubt avoids a node that a caller has stopped waiting for. It is checked at once, so a healthy one is back within a round trip.
func (ns *nodes) doubt(n *node) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n.left = time.Now()
	ns.startCheck(n)
}

// use takes a node back that has carried out a request.
func (ns *nodes) use(n *node) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n.left, n.silent = time.Time{}, false
}

func (ns *nodes) hear(n *node) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n.heard = time.Now()
}

// startCheck needs ns.mu.
func (ns *nodes) startCheck(n *node) {
	if n.checking || len(ns.all) == 1 {
		return
	}
	n.checking = true
	go func() {
		ready, silent := ns.ask(n, "/readyz")
		ns.mu.Lock()
		defer ns.mu.Unlock()
		n.checking, n.silent = false, silent
		n.checkAt = time.Now().Add(avoidFor)
		if ready {
			n.left = time.Time{}
		}
	}()
}

// isSilent says whether a node that has let a request wait since some time lets /healthz wait too. It is false if the context ends.
// Requests share a probe, because a server delays its answers to an address that sends many.
func (ns *nodes) isSilent(ctx context.Context, n *node, since time.Time) bool {
	if recently := time.Now().Add(-heardFor); recently.After(since) {
		since = recently
	}
	ns.mu.Lock()
	if n.heard.After(since) {
		ns.mu.Unlock()
		return false
	}
	probing := ns.startProbe(n)
	ns.mu.Unlock()
	select {
	case <-ctx.Done():
		return false
	case <-probing:
	}
	ns.mu.Lock()
	defer ns.mu.Unlock()
	return n.silent && !n.heard.After(since)
}

// startProbe needs ns.mu.
func (ns *nodes) startProbe(n *node) <-chan struct{} {
	if n.probing != nil {
		return n.probing
	}
	n.probing = make(chan struct{})
	go func() {
		_, silent := ns.ask(n, "/healthz")
		ns.mu.Lock()
		defer ns.mu.Unlock()
		close(n.probing)
		n.probing, n.silent = nil, silent
	}()
	return n.probing
}

// ask sends a probe. A node that refuses the connection is not silent: it may be finishing its requests before it stops.
func (ns *nodes) ask(n *node, path string) (ready, silent bool) {
	ctx, cancel := context.WithTimeout(context.Background(), probeWithin)
	defer cancel()
	probe, err := http.NewRequestWithContext(ctx, http.MethodGet, n.url+path, nil)
	if err != nil {
		return false, false
	}
	response, err := ns.http.Do(probe)
	if err != nil {
		return false, isSilence(err)
	}
	defer response.Body.Close()
	ns.hear(n)
	_, _ = io.Copy(io.Discard, response.Body) // so that the connection is kept

	// A proxy that does not pass the path on must not keep its node out for good.
	return response.StatusCode < http.StatusInternalServerError, false
}

// isSilence says whether nothing has come from the other machine. The network soon reports one without power as unreachable.
func isSilence(err error) bool {
	if failed, ok := errors.AsType[net.Error](err); ok && failed.Timeout() {
		return true
	}
	return errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}
