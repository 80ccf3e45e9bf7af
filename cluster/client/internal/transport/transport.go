// Package transport owns the way from a Go client to the nodes of a cluster: which node gets a request, when a node counts as silent,
// which failures are tried again, and how a watch resumes. It knows no route but the probes, and no format of an answer.
//
// It is written in cluster/client/internal/transport, with the standard library alone. The module cluster/client/go has a generated
// copy, because neither module can import the other: that one must have no dependency, and a program that takes Muster's module from
// a clone could not resolve a second one.
package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

const (
	connectWithin      = 10 * time.Second
	idleFor            = 50 * time.Second // less than the server's minute
	maxIdleConnections = 8                // as many as a load uses
)

// Connections returns a pool of connections without a proxy and without compression. A nil trust is that of the system.
func Connections(trust *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext: (&net.Dialer{Timeout: connectWithin}).DialContext, TLSClientConfig: trust, TLSHandshakeTimeout: connectWithin,
		MaxIdleConnsPerHost: maxIdleConnections, IdleConnTimeout: idleFor, DisableCompression: true,
	}
}

// Config says where the nodes are, and how long to try.
type Config struct {
	URLs []string // at least one, without a slash at the end
	HTTP *http.Client

	RetryFor time.Duration // how long a request is sent again after its first failure; zero is not at all
	OnRetry  func(error)   // may be nil

	// Sending adds the login and the session to each attempt. Answered sees each answer before its body is read.
	Sending  func(http.Header)
	Answered func(*http.Response)
}

// Client sends requests. It is safe for concurrent use.
type Client struct {
	config        Config
	nodes         *nodes
	everConnected atomic.Bool
}

// New returns a client, which connects with its first request.
func New(config Config) *Client {
	return &Client{config: config, nodes: newNodes(config.URLs, config.HTTP)}
}

// URL returns that of the node which would get a write now.
func (c *Client) URL() string { return c.nodes.pick(false).url }

// Call sends a request as often as is safe, until read accepts an answer. Then the caller must close the attempt that read was given.
// An error of read ends the call, unless it is a [Failure].
func (c *Client) Call(ctx context.Context, r *Request, read func(*Attempt) error) error {
	for retries := c.newRetries(); ; {
		a := c.newAttempt(ctx, r)
		err := a.run(read)
		if err == nil {
			c.nodes.use(a.node)
			return nil
		}
		failure, temporary := errors.AsType[*Failure](a.abandon(err))
		if !temporary {
			return cmp.Or(ctx.Err(), err)
		}
		if !failure.harmless {
			r.Uncertain = failure.Err
		}
		if !r.maySendAgain(a, failure) || !retries.wait(ctx, failure) {
			return cmp.Or(ctx.Err(), failure.Err)
		}
	}
}
