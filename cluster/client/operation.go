package client

import (
	"context"
	"io"
	"net/url"
	"strconv"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/storage/schema"
)

// Running is a load under way. Live segments take all of it as one step for each contact.
type Running struct {
	Key    string `json:"load"`             // that of the Load
	Silent bool   `json:"silent,omitempty"` // as its blocks are
}

// KeepLoad says that a load goes on. A group that has heard nothing of it for a minute records its transitions.
func (c *Client) KeepLoad(ctx context.Context, base string, load Running) error {
	return c.decode(ctx, loadStep(base, "/loads/keep", load), &struct{}{})
}

// EndLoad has the transitions of a load recorded, and returns which triggers get them; nil if none does.
func (c *Client) EndLoad(ctx context.Context, base string, load Running) (*protocol.Triggers, error) {
	var out struct {
		Triggers *protocol.Triggers `json:"triggers"`
	}
	err := c.decode(ctx, loadStep(base, "/loads/end", load), &out)
	return out.Triggers, err
}

// PeekLoad returns how far a load has come, and records nothing. It looks under key, and then under former.
func (c *Client) PeekLoad(ctx context.Context, base, key string, former []string) (*Load, error) {
	var l Load
	return &l, c.decode(ctx, loadStep(base, "/loads", map[string]any{"peek": true, "key": key, "former": former}), &l)
}

// Trial is the dry run of a load.
type Trial struct {
	Target   string // contacts, or the name of a type or a look-up
	Schema   uint64 // the version from which it begins; 0: the newest
	Silent   bool
	Replaces bool // its blocks may remove events

	KeepOptOuts string // see Block
}

// Tried is what a load would do.
type Tried struct {
	Schema   *schema.Schema     `json:"schema"` // that the base would have
	Counts   bool               `json:"counts"` // blocks would tell of triggers or of lifted consents
	Note     string             `json:"note"`   // why transitions are not counted, where there may be some
	Triggers *protocol.Triggers `json:"triggers"`
	Lifted   uint64             `json:"lifted"` // see Written
}

// TryLoad sends the frames of a dry run (protocol.AppendFrame), which change nothing.
func (c *Client) TryLoad(ctx context.Context, base string, t Trial, frames io.Reader) (*Tried, error) {
	q := url.Values{"target": {t.Target}, "schema": {strconv.FormatUint(t.Schema, 10)}, "triggers": {strconv.FormatBool(!t.Silent)}}
	if t.Replaces {
		q.Set("replaces", "true")
	}
	if t.KeepOptOuts != "" {
		q.Set("keep_opt_outs", t.KeepOptOuts)
	}
	r := streamedPost("/v1/bases/"+url.PathEscape(base)+"/loads/try?"+q.Encode(), "application/vnd.muster.trial", frames)
	r.Repeatable = true
	var out Tried
	return &out, c.decode(ctx, r, &out)
}

// CompareRows sends a question of a COPY about the stored rows, and hands the body of the answer to read. It changes nothing.
func (c *Client) CompareRows(ctx context.Context, base string, question []byte, read func(io.Reader) error) error {
	return c.decodePatiently(ctx, repeatablePost("/v1/bases/"+url.PathEscape(base)+"/loads/compare", protocol.ComparisonMedia, question), read)
}
