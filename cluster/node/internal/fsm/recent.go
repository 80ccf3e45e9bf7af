package fsm

import (
	"sync"

	"github.com/musterdb/muster/cluster/replica/command"
)

// RecentResults are the results of the newest commands that had a producer. They are no part of the replicated state. Nil keeps none.
type RecentResults struct {
	mu   sync.Mutex
	ring []recentResult
	next int
}

type recentResult struct {
	producer command.Producer
	value    any
}

// NewRecentResults keeps so many results.
func NewRecentResults(size int) *RecentResults {
	return &RecentResults{ring: make([]recentResult, size)}
}

// Add remembers a result that is no refusal, and returns it.
func (r *RecentResults) Add(producer command.Producer, value any) any {
	if _, refused := value.(error); r == nil || refused || producer.IsZero() {
		return value
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[r.next] = recentResult{producer, value}
	r.next = (r.next + 1) % len(r.ring)
	return value
}

// Find returns nil if the result is not known.
func (r *RecentResults) Find(producer command.Producer) any {
	if r == nil || producer.IsZero() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.ring {
		if r.ring[i].producer == producer {
			return r.ring[i].value
		}
	}
	return nil
}
