package node

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The hint of an out-of-memory refusal, which says what the node's memory holds.

// memoryPartsFor is how long a measurement of memoryParts is reused. Refusals come in storms, and it visits every shard.
const memoryPartsFor = time.Second

// memoryParts caches the sentence that says what a node's memory holds.
type memoryParts struct {
	mu       sync.Mutex
	text     string
	largest  schema.BaseID // the base with the most data; 0 if none has any
	measured time.Time
}

// memoryFullError is admission.FullError of this node, with what takes its memory. It names kinds and no bases, since any tenant and
// any holder of a public key may get it.
func (n *Node) memoryFullError(server string) error {
	err := admission.FullError(server)
	text, _ := n.measureMemory()
	if known, ok := errors.AsType[*diag.Error](err); ok && text != "" {
		return known.WithHint("%s; SHOW STORAGE has the parts of a base; %s", text, known.Hint)
	}
	return err
}

func (n *Node) measureMemory() (text string, largest schema.BaseID) {
	p := &n.memoryParts
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.measured) >= memoryPartsFor {
		p.text, p.largest = n.describeMemory()
		p.measured = time.Now()
	}
	return p.text, p.largest
}

// describeMemory lists the kinds of state that take a MiB or more in this node's replicas, the largest first.
func (n *Node) describeMemory() (text string, largest schema.BaseID) {
	byBase := map[schema.BaseID]int64{}
	var data, cached, waiting, mails int64
	for _, g := range n.locals() {
		for _, base := range g.sm.Bases() {
			if s := g.sm.Shard(base); s != nil {
				bytes := s.Totals().Bytes
				data += bytes
				byBase[base] += bytes
				if byBase[base] > byBase[largest] {
					largest = base
				}
			}
		}
		for _, s := range g.sm.AllLive() {
			cached += s.Bytes()
			u := s.Guards().Usage()
			waiting += sumOfValues(u.Waiting)
			mails += sumOfValues(u.Mails) + sumOfValues(u.Channels)
		}
	}
	parts := []Usage{
		{Part: "contacts and events", Bytes: data},
		{Part: "events that live segments cache", Bytes: cached},
		{Part: "transitions that wait in triggers", Bytes: waiting},
		{Part: "mails that triggers count", Bytes: mails},
	}
	slices.SortStableFunc(parts, func(a, b Usage) int { return cmp.Compare(b.Bytes, a.Bytes) })
	var named []string
	for _, p := range parts {
		if mib := p.Bytes >> 20; mib > 0 {
			named = append(named, fmt.Sprintf("%d MiB of %s", mib, p.Part))
		}
	}
	if len(named) == 0 {
		return "", largest
	}
	return "it holds " + strings.Join(named, ", "), largest
}

func sumOfValues[K comparable](all map[K]int64) (sum int64) {
	for _, bytes := range all {
		sum += bytes
	}
	return sum
}
