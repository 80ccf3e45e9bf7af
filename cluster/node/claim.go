package node

import (
	"context"
	"encoding/binary"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/schema"
)

// A client that reuses an idempotency key for other rows must be refused. Those rows may fall into other groups, which have never
// seen the key. So one group of the base, chosen by the key, remembers a hash of the batch's rows: its claim.
//
// A claim is an empty command that is written together with the rows. Its producer id is derived from the key, and its sequence
// number is the hash. It is therefore replicated, kept and expired like any producer.

const claimCall groupCall[command.Producer, uint64] = "claim"

// Claim returns the Content with which a batch's key came first. A key that is new gets the batch's own, unless that is 0, which only
// looks the key up. Nothing is written to disk. The result is 0 if nothing is known.
func (n *Node) Claim(ctx context.Context, sch *schema.Schema, batch Batch) (uint64, error) {
	first, err := claimCall.Call(ctx, n.router, groupsOfBase(sch)[batch.home(sch.Options.Spread)], batch.claim())
	if err != nil {
		return 0, refusal(err)
	}
	return first, nil
}

func (n *Node) claimHere(ctx context.Context, g *dataGroup, claim command.Producer) (uint64, error) {
	// The replica must have applied every acknowledged claim before it calls a key new.
	if err := g.ReadIndex(ctx); err != nil {
		return 0, err
	}
	if content, ok := g.HighestSeq(claim.ID); ok {
		return content, nil
	}
	// The log has no claim yet, but a concurrent batch with the same key may be about to write one.
	return g.claims.reserve(claim, n.cfg.Elapsed()), nil
}

// home returns which of so many groups keeps the batch's claim.
func (b Batch) home(groups int) int { return int((uint64(b.Producer[0]) + b.Seq) % uint64(groups)) }

// claim returns the producer of the batch's claim.
func (b Batch) claim() command.Producer {
	id := b.Producer
	binary.LittleEndian.PutUint64(id[:], binary.LittleEndian.Uint64(id[:])+b.Seq+1)
	return command.Producer{ID: id, Epoch: 1, Seq: b.Content, Purpose: b.Purpose}
}

// A leader holds the claims that may not be in its log yet: at least the newest maxOpenClaims, for at least openClaimsFor.
const (
	maxOpenClaims = 4096
	openClaimsFor = 30 * time.Second
)

// openClaims are the claims that a leader has granted and that may not be in its log yet. Of two different batches that come with
// one key at the same time, they let the first win.
type openClaims struct {
	mu           sync.Mutex
	newer, older map[command.ProducerID]uint64
	since        time.Duration // when newer was begun
}

// reserve returns the content of the first claim with that id.
func (o *openClaims) reserve(claim command.Producer, now time.Duration) uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	// Claims expire a generation at a time, so that none needs a time of its own.
	if age := now - o.since; o.newer == nil || len(o.newer) >= maxOpenClaims || age > openClaimsFor {
		o.older = o.newer
		o.newer = map[command.ProducerID]uint64{}
		o.since = now
		if age > 2*openClaimsFor {
			o.older = nil
		}
	}
	if first := max(o.newer[claim.ID], o.older[claim.ID]); first != 0 || claim.Seq == 0 {
		return first
	}
	o.newer[claim.ID] = claim.Seq
	return claim.Seq
}
