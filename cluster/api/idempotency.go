package api

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// checkKey refuses an idempotency key where it would promise too much. Only a statement that is one command of one group takes
// effect once; one that reads, or that doubles nothing when it is repeated, needs no key.
func (x *execution) checkKey(stmt ast.Stmt) error {
	if t := ast.TraitsOf(stmt); x.req.IdempotencyKey == "" || !t.Changes() || t.Repeat != ast.RepeatNever {
		return nil
	}
	return diag.New(diag.Invalid, diag.Span{}, "this statement cannot have an idempotency key; nothing was changed").
		WithHint("send it without one; TRACK, and UPSERT and DELETE of one contact or object, take a key")
}

// batch returns what makes the statement's write take effect once. Text and parameters belong to it, so that a key which is
// used for two statements drops neither.
func (x *execution) batch(sch *schema.Schema) node.Batch {
	if x.req.IdempotencyKey == "" {
		return node.Batch{}
	}
	h := sha256.New()
	fmt.Fprintf(h, "statement %d %+q %+q", sch.Base, x.req.IdempotencyKey, x.req.Text)
	for _, name := range slices.Sorted(maps.Keys(x.req.Params)) {
		v := x.req.Params[name]
		fmt.Fprintf(h, " %+q %d %d %d %x %+q %+q", name, v.Kind, v.Scale, v.I, v.F, v.S, v.Set)
	}
	return node.Batch{Producer: command.ProducerID(h.Sum(nil)), Purpose: command.ForKey}
}

// ReplayedMessage is the answer to a write whose idempotency key was used for it before.
const ReplayedMessage = "nothing changed: the statement was carried out before with this key"
