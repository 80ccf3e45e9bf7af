package consent

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// KeepAll does for all bases what a crash or an older release has left undone. It runs until ctx ends, because an older base may be
// thawed or restored at any time, and its mails wait for this.
func KeepAll(ctx context.Context, n *node.Node, log *slog.Logger) {
	const firstPause, longestPause = time.Second, time.Minute
	// Listing thousands of bases every second would keep an idle server busy, so this waits for a change of the catalog.
	var isComplete bool
	var checked uint64
	for pause := firstPause; ; {
		var failure error
		revision := n.Catalog().Revision()
		if !isComplete || revision != checked {
			failure = keepActiveBases(ctx, n)
			isComplete = failure == nil
			checked = revision
		}
		if ctx.Err() != nil {
			return
		}
		if failure != nil {
			log.Warn("the refusals of a base are not up to date, and will be tried again", "error", failure)
			pause = min(2*pause, longestPause)
		} else {
			pause = firstPause
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// keepActiveBases begins with the small ones, so that their mails do not wait for a large one.
func keepActiveBases(ctx context.Context, n *node.Node) (failure error) {
	forgetDropped(n)
	var records []Record
	for _, sch := range n.Catalog().Bases() {
		if r := Of(n, sch); r.isBehind() {
			records = append(records, r)
		}
	}
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.rowCount(), b.rowCount()) })
	for _, r := range records {
		catchUp := r.settle
		if r.hasOldNodes() {
			catchUp = r.upgrade
		}
		if err := catchUp(ctx); err != nil {
			failure = cmp.Or(failure, fmt.Errorf("base %s: %w", r.base.Name, err))
		}
	}
	return failure
}

// isBehind says whether a base has an older record, or caches that do not follow its definitions.
func (r Record) isBehind() bool {
	sch := r.schema()
	switch {
	case r.hasOldNodes():
		return r.isUpgradedByLeader()
	case !catalog.IsActive(sch) || tableNames(sch) == nil:
		return false
	}
	var stored progress
	if json.Unmarshal([]byte(r.factsTable().Progress()), &stored) != nil || stored.Stale || stored.Base != sch.Base || len(stored.Built) != len(sch.Channels) {
		return true
	}
	// Binding the channels of thousands of bases after each change of the catalog would keep a server busy.
	followed := &stateOf(r.node, sch).followed
	if followed.Load() == sch {
		return false
	}
	bound, err := r.bindAll()
	if err != nil || slices.ContainsFunc(bound.all, func(ch *channel) bool { return stored.Built[ch.name()] != ch.built }) {
		return true
	}
	if !slices.ContainsFunc(bound.all, func(ch *channel) bool { return ch.built.Lists != "" }) {
		followed.Store(bound.sch)
	}
	return false
}

// forgetDropped frees what the node remembers of the bases that are gone.
func forgetDropped(n *node.Node) {
	node.RecordWriters(n).Range(func(base, _ any) bool {
		if n.Catalog().BaseByID(base.(schema.BaseID)) == nil {
			node.RecordWriters(n).Delete(base)
		}
		return true
	})
}
