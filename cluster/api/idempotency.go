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

// checkIdempotencyKey refuses a key that the server could not honour. Only a write that is one command in one Raft group can be
// deduplicated.
func (x *execution) checkIdempotencyKey(stmt ast.Stmt) error {
	// Reads and idempotent statements are safe to repeat anyway, so they may have a key.
	if t := ast.TraitsOf(stmt); x.req.IdempotencyKey == "" || !t.Changes() || t.Repeat != ast.RepeatNever {
		return nil
	}
	// The ID of a send does the work of a key. With AGAIN, a repetition would add those who have come to match since.
	if send, isSend := stmt.(*ast.TrackContacts); isSend && !send.Again {
		return nil
	}
	// The client libraries know this refusal by its words, and then send the statement without a key.
	return diag.New(diag.Invalid, diag.Span{}, "this statement cannot have an idempotency key; nothing was changed").
		WithHint("send it without one; TRACK without AGAIN, and UPSERT and DELETE of one contact or object, take a key")
}

// idempotentBatch returns the id under which the shard deduplicates the statement's write. It is zero without a key.
func (x *execution) idempotentBatch(sch *schema.Schema) node.Batch {
	if x.req.IdempotencyKey == "" {
		return node.Batch{}
	}
	// The text and the parameters are hashed with the key. So if a key is used for two different statements, neither is dropped.
	h := sha256.New()
	fmt.Fprintf(h, "statement %d %+q %+q", sch.OriginID(), x.req.IdempotencyKey, x.req.Text)
	for _, name := range slices.Sorted(maps.Keys(x.req.Params)) {
		v := x.req.Params[name]
		if v.Kind != schema.KindText {
			v.S = "" // a retry may spell the same value differently
		}
		fmt.Fprintf(h, " %+q %d %d %d %x %+q %+q", name, v.Kind, v.Scale, v.I, v.F, v.S, v.Set)
	}
	if x.tree != nil && x.tree.trees != nil {
		fmt.Fprintf(h, " %+q", x.tree.trees)
	}
	return node.Batch{Producer: sch.Scoped(command.ProducerID(h.Sum(nil))), Purpose: command.ForKey}
}

// ReplayedMessage is the answer to a write whose idempotency key was used for it before.
const ReplayedMessage = "nothing changed: the statement was carried out before with this key"
