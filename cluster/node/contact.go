package node

import (
	"context"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/rows"
	"github.com/musterdb/muster/storage/schema"
)

// Contact reads one contact with its newest events. ok is false if there is no such contact.
func (n *Node) Contact(ctx context.Context, sch *schema.Schema, id string, clock int64, limit int) (c eval.Contact, ok bool, err error) {
	c, ok, err = here{n}.contact(ctx, n.groupOf([]byte(id), sch), sch, []byte(id), clock, limit)
	return c, ok, gone(err)
}

// FewValues says whether an attribute has at most about a number of different values, so that its groups are few.
// Each shard has texts of its own.
func (n *Node) FewValues(sch *schema.Schema, attr schema.AttrID, most int64) bool {
	few := true
	n.eachShard(sch, func(s *engine.Shard) { few = few && s.FewValues(attr, most/int64(sch.Options.Spread), most) })
	return few
}

// EachTexts calls f with the texts that each shard has of a property of an event, or of an attribute where event is 0.
func (n *Node) EachTexts(sch *schema.Schema, event schema.EventID, attr schema.AttrID, prop schema.PropID, f func(engine.Texts)) {
	n.eachShard(sch, func(s *engine.Shard) {
		_ = s.WithTexts(event, attr, prop, f) // a shard that was closed has none
	})
}

// Single answers a question for one contact by its id, from the group that holds it: with a row to be released, nil
// if there is no such contact, and with the clock. It does not wait: a group that is behind is an error, as is
// whatever else Select would say.
func (n *Node) Single(one *rows.Single, id string, sch *schema.Schema) (row arrow.Record, clock int64, err error) {
	g := n.groupOf([]byte(id), sch)
	if !g.UpToDate() {
		return nil, 0, errBehind
	}
	if s := g.sm.shard(sch.Base); s != nil {
		row, err = s.Single(one, []byte(id))
	}
	return row, replica.Now(n.cfg.Clock(), g.LastStamp()), err
}

var errBehind = errors.New("the group has yet to apply what is committed")
