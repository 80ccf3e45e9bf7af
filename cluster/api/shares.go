package api

import (
	"sync"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// holder is who has a share of watches and of prepared statements: a token or user on one base. Without a login it is the base.
type holder struct {
	principal string
	base      schema.BaseID // 0 if there is none of that name, so that made-up names win nothing
}

func (s *Session) holder(base string) holder {
	h := holder{principal: s.Principal()}
	if sch, ok := s.node.Catalog().Base(base); ok {
		h.base = sch.Base
	}
	return h
}

// watchShares counts the watches that run. The first Config.MaxWatches go to whoever comes. There are as many again, of which a
// holder gets one only while twice as many are free as it has, so that some are always left for those who have few.
type watchShares struct {
	mu       sync.Mutex
	all      int
	byHolder map[holder]int
}

// enter counts a watch. Unless it fails, leave must follow.
func (w *watchShares) enter(h holder, most int) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if free := 2*most - w.all; w.all >= most && 2*w.byHolder[h] >= free {
		return diag.New(diag.Unavailable, diag.Span{}, "the server has %d watches, of which %d are this caller's on this base, and takes no more of them", w.all, w.byHolder[h]).
			WithHint("one WATCH can name many segments; SHOW QUERIES lists those that run").Because(diag.Busy)
	}
	if w.byHolder == nil {
		w.byHolder = map[holder]int{}
	}
	w.all++
	w.byHolder[h]++
	return nil
}

func (w *watchShares) leave(h holder) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all--
	w.byHolder[h]--
	if w.byHolder[h] == 0 {
		delete(w.byHolder, h)
	}
}
