package api

import (
	"sync"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// quotaOwner is the unit by which watches, prepared statements and the memory of connections are shared out: one token or user on one
// base. Without a login it is the base alone.
type quotaOwner struct {
	principal string
	base      schema.BaseID // 0 for an unknown name, so that made-up names gain no further quota
}

func (s *Session) quotaOwner(base string) quotaOwner {
	h := quotaOwner{principal: s.Principal()}
	if sch, ok := s.node.Catalog().Base(base); ok {
		h.base = sch.Base
	}
	return h
}

// watchQuota counts the running watches. The first Config.MaxWatches go to whoever comes. As many again are a reserve for owners who have
// few.
type watchQuota struct {
	mu      sync.Mutex
	all     int
	byOwner map[quotaOwner]int
}

// enter counts a watch. Unless it fails, leave must follow.
func (w *watchQuota) enter(h quotaOwner, limit int) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	// An owner gets a watch of the reserve only while more than twice as many are free as it has. So no owner can empty the reserve.
	free := 2*limit - w.all
	if w.all >= limit && 2*w.byOwner[h] >= free {
		return diag.New(diag.Unavailable, diag.Span{}, "the server has %d watches, of which %d are this caller's on this base, and takes no more of them", w.all, w.byOwner[h]).
			WithHint("one WATCH can name many segments; SHOW QUERIES lists those that run").Because(diag.Busy)
	}
	if w.byOwner == nil {
		w.byOwner = map[quotaOwner]int{}
	}
	w.all++
	w.byOwner[h]++
	return nil
}

func (w *watchQuota) leave(h quotaOwner) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all--
	w.byOwner[h]--
	if w.byOwner[h] == 0 {
		delete(w.byOwner, h)
	}
}
