package listener

import (
	"context"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
)

// Requests without a valid login fall under no token's limit. One address gets a burst of answers to them at once, and after
// it one for each interval.
const (
	StrangerInterval = 50 * time.Millisecond
	StrangerBurst    = 100
	maxStrangerDelay = 5 * time.Second
	maxDelayed       = 2048 // requests, of all addresses
)

var slotSeed = maphash.MakeSeed()

// Strangers paces the answers to clients without a valid login. Addresses share slots by a hash, so its size is fixed.
// The zero value is ready for use.
type Strangers struct {
	delayed atomic.Int64
	slots   [4096]rate.Bucket
}

// HoldBack waits for the turn of an answer to the client at an address. It returns false at once if too many wait already.
func (s *Strangers) HoldBack(ctx context.Context, client string) bool {
	slot := maphash.Comparable(slotSeed, network(parseHop(client))) % uint64(len(s.slots)) // what is no address shares a slot
	delay, _ := rate.Limit{Interval: StrangerInterval, Burst: StrangerBurst}.Reserve(&s.slots[slot], maxStrangerDelay)
	if delay == 0 {
		return true
	}
	defer s.delayed.Add(-1)
	if s.delayed.Add(1) > maxDelayed {
		return false
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
	return true
}
