package scenario

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// job is a command that runs beside the rest of its script.
type job struct {
	released chan struct{}
	answer   chan string
}

// startJob returns at once, so that consecutive jobs begin at the same virtual instant. With a hold, it returns when the job
// has reached it.
func (c *call) startJob() string {
	j := &job{released: make(chan struct{}), answer: make(chan string, 1)}
	name := c.options["job"]
	if c.jobs[name] != nil {
		c.t.Fatalf("line %d: the job %s is still running", c.line, name)
	}
	c.jobs[name] = j
	reached := make(chan struct{})
	pattern := c.options["hold"]
	arrive := sync.OnceFunc(func() { close(reached) })
	switch pattern {
	case "":
	case "write", "delete":
		observer := consent.Observer{Node: c.servers.cluster.Node(c.nodeIndex())}
		node.ObserveWrites(observer.Node, holdingObserver{observer, arrive, j, pattern == "delete"})
	default:
		c.transport = &holdingTransport{c.transport, regexp.MustCompile(pattern), arrive, j}
	}
	go func() {
		defer close(j.answer)
		j.answer <- c.answer()
	}()
	if pattern == "" {
		return ""
	}
	select {
	case <-reached:
		time.Sleep(100 * time.Millisecond) // the server gets the headers, and begins to wait for the body
	case answer := <-j.answer:
		c.t.Fatalf("line %d: the job ended before its hold at %s: %s", c.line, pattern, answer)
	}
	return ""
}

func (c *call) finish() error {
	j := c.jobs[c.words[0]]
	if j == nil {
		return fmt.Errorf("no job is called %s", c.words[0])
	}
	delete(c.jobs, c.words[0])
	close(j.released)
	c.println(<-j.answer)
	return nil
}

// holdingObserver stops the next write of a node, after its statement has read and before any shard has it.
type holdingObserver struct {
	consent.Observer
	arrive       func() // reports that the write waits
	job          *job
	onlyDeletion bool // other writes pass
}

func (o holdingObserver) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (func() error, error) {
	if o.onlyDeletion && !slices.ContainsFunc(parts, isDeletion) {
		return o.Observer.BeforeWrite(ctx, sch, parts, isLoad)
	}
	node.ObserveWrites(o.Node, o.Observer)
	o.arrive()
	select {
	case <-o.job.released:
		return o.Observer.BeforeWrite(ctx, sch, parts, isLoad)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func isDeletion(part change.Part) bool {
	deletion, ok := part.(*change.Delete)
	return ok && (deletion.Precondition == nil || !deletion.Precondition.OnlyChecks)
}

// holdingTransport is a slow uplink: the body of a request whose URL matches waits until its job is released.
type holdingTransport struct {
	next   http.RoundTripper
	url    *regexp.Regexp
	arrive func() // reports that a request waits
	job    *job
}

func (h *holdingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || !h.url.MatchString(r.URL.RequestURI()) {
		return h.next.RoundTrip(r)
	}
	held := r.Clone(r.Context())
	held.Body = heldBody{r.Body, h.job.released, r.Context().Done()}
	h.arrive()
	return h.next.RoundTrip(held)
}

type heldBody struct {
	io.ReadCloser
	released, cancelled <-chan struct{}
}

func (b heldBody) Read(p []byte) (int, error) {
	select {
	case <-b.released:
		return b.ReadCloser.Read(p)
	case <-b.cancelled:
		return 0, io.ErrClosedPipe
	}
}

// cutOff leaves each write of its statements as a crash can: stored in its shard, but not yet in the channels' records.
func (c *call) cutOff() error {
	observer := consent.Observer{Node: c.servers.cluster.Node(c.nodeIndex())}
	node.ObserveWrites(observer.Node, cutOffObserver{observer})
	defer node.ObserveWrites(observer.Node, observer)
	return c.sql()
}

type cutOffObserver struct{ consent.Observer }

func (o cutOffObserver) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (func() error, error) {
	_, err := o.Observer.BeforeWrite(ctx, sch, parts, isLoad)
	return nil, err
}
