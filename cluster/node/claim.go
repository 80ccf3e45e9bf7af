package node

import (
	"context"
	"encoding/binary"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/schema"
)

// Other rows under the key of a batch may fall into other groups, so one group of the base remembers what the batch held. The
// claim is an empty command, written beside the rows and not before them. Its producer is derived from the batch, and its sequence
// number is the hash of the rows, so it is kept, replicated and forgotten as every producer is.

const claimCall groupCall[command.Producer, uint64] = "claim"

// Claim returns the Content with which a batch came first. If it has not come before, that is its own from now on; a Content of 0
// only asks. Nothing is written to a disk. The answer is 0 if nothing is known, as in a cluster that keeps no claims yet.
func (n *Node) Claim(ctx context.Context, sch *schema.Schema, batch Batch) (uint64, error) {
	if n.cat.ClusterVersion() < catalog.VersionOfTraces {
		return 0, nil
	}
	first, err := claimCall.Call(ctx, n.router, groupsOfBase(sch)[batch.home(sch.Options.Spread)], batch.claim())
	if err != nil {
		return 0, refusal(err)
	}
	return first, nil
}

func (n *Node) claimHere(ctx context.Context, g *dataGroup, claim command.Producer) (uint64, error) {
	if err := g.ReadIndex(ctx); err != nil {
		return 0, err
	}
	if content, ok := g.HighestSeq(claim.ID); ok {
		return content, nil
	}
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

// openClaims lets one of two different batches win that come with one key at the same time.
type openClaims struct {
	mu           sync.Mutex
	newer, older map[command.ProducerID]uint64
	since        time.Duration // when newer was begun
}

// reserve returns the content of the first claim with that id.
func (o *openClaims) reserve(claim command.Producer, now time.Duration) uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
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
