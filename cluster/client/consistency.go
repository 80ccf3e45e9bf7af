package client

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"

	"github.com/musterdb/muster/cluster/protocol/consistency"
)

// freshness is the consistency of a client's reads, and the session token of all that it has read and written.
type freshness struct {
	mu    sync.Mutex
	level string // empty: the server's default
	token consistency.Token
}

// SetConsistency says how fresh reads must be from now on: linearizable, session, local, or such as "bounded 5s". Under session they
// see all that this client has read and written.
func (c *Client) SetConsistency(level string) error {
	if _, err := consistency.Parse(level, ""); err != nil {
		return err
	}
	c.fresh.mu.Lock()
	defer c.fresh.mu.Unlock()
	c.fresh.level = strings.Join(strings.Fields(level), " ")
	return nil
}

// Consistency returns what SetConsistency was told last.
func (c *Client) Consistency() string {
	c.fresh.mu.Lock()
	defer c.fresh.mu.Unlock()
	return cmp.Or(c.fresh.level, "linearizable")
}

func (f *freshness) demand(request http.Header) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.level != "" {
		request.Set(consistency.LevelHeader, f.level)
		request.Set(consistency.TokenHeader, f.token.String())
	}
}

// follow takes the token from an answer's header now, and from its trailer when the body ends.
func (f *freshness) follow(resp *http.Response) {
	f.join(resp.Header)
	resp.Body = &trailedBody{resp.Body, func() { f.join(resp.Trailer) }}
}

func (f *freshness) join(answer http.Header) {
	if token, err := consistency.ParseToken(answer.Get(consistency.TokenHeader)); err == nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.token.Join(token)
	}
}

type trailedBody struct {
	io.ReadCloser
	atEnd func()
}

// Read calls atEnd at the end of the body.
func (b *trailedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		b.atEnd()
	}
	return n, err
}
