package node

import (
	"context"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/storage/schema"
)

// Point reads of one contact by its id.

type contactRequest struct {
	ID    string
	Clock int64
	Limit int
}

type contactAnswer struct {
	Contact eval.Contact
	Found   bool
}

var contactInspection = inspection[contactRequest, contactAnswer]{"contact", func(_ context.Context, in inspected, q contactRequest) (a contactAnswer, err error) {
	if s := in.groups[0].sm.Shard(in.schema.Base); s != nil {
		a.Contact, a.Found, err = s.Contact(in.schema, []byte(q.ID), q.Clock, q.Limit)
	}
	return a, err
}}

// Contact reads one contact with its newest events. ok is false if there is no such contact.
func (n *Node) Contact(ctx context.Context, sch *schema.Schema, id string, clock int64, limit int) (c eval.Contact, ok bool, err error) {
	a, err := contactInspection.readContact(ctx, n, id, sch, contactRequest{id, clock, limit})
	return a.Contact, a.Found, err
}

// Single is the fast path of a point query, from this node's own replica. It returns the contact's row, which the caller releases, or
// nil if there is no such contact, and the clock. It never waits: if the replica is elsewhere, lags or has other voters it returns an
// error, and the caller falls back to Select.
func (n *Node) Single(one *rows.Single, id string, sch *schema.Schema) (row arrow.Record, clock int64, err error) {
	g := n.local(groupOfContact([]byte(id), sch))
	if g == nil || !g.UpToDate() {
		return nil, 0, errBehind
	}
	if s := g.sm.Shard(sch.Base); s != nil {
		row, err = s.Single(one, []byte(id))
	}
	return row, replica.Now(n.cfg.Clock(), g.LastStamp()), err
}

var errBehind = errors.New("the group may have committed more than this node has applied")
