package node

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// stallBook is what the catalog's leader knows of live segments that cannot go on. It begins each term with what the catalog has, and
// publishStalls writes it back there.
type stallBook struct {
	mu   sync.Mutex
	term uint64
	of   map[schema.BaseID]stallPage
}

// stallPage has the stalls of one base.
type stallPage map[stallKey]notedStall

type stallKey struct {
	kind    catalog.StallKind
	segment schema.SegmentID
}

// notedStall is a stall with the last attempt that failed, which is zero if that was another leader's.
type notedStall struct {
	catalog.Stall
	triedAt int64  // ms
	version uint64 // of the schema
}

// withStalls calls use with the page of a base, under the book's lock.
func (ls *liveSegments) withStalls(base schema.BaseID, use func(stallPage)) {
	b := &ls.stalls
	b.mu.Lock()
	defer b.mu.Unlock()
	if term := ls.node.meta.Term(); b.of == nil || b.term != term {
		b.term, b.of = term, map[schema.BaseID]stallPage{}
	}
	if b.of[base] == nil {
		b.of[base] = stallPage{}
		for _, s := range ls.node.cat.Stalls(base) {
			b.of[base][stallKey{s.Kind, s.Segment}] = notedStall{Stall: s}
		}
	}
	use(b.of[base])
}

// noteStep records how a step went for a live segment, or with nil for all of a base. A step that was called off says nothing.
func (ls *liveSegments) noteStep(ctx context.Context, sch *schema.Schema, kind catalog.StallKind, seg *schema.Segment, err error) {
	n := ls.node
	if err != nil && ctx.Err() != nil || !n.meta.Leads() {
		return
	}
	noted, name := notedStall{Stall: catalog.Stall{Kind: kind}, version: sch.Version}, "all"
	if seg != nil {
		noted.Segment, noted.Condition, name = seg.ID, conditionOf(seg), seg.Name
	}
	if err != nil {
		noted.triedAt, noted.Error = n.Clock(sch), stallText(err)
	}
	ls.withStalls(sch.Base, func(page stallPage) {
		key := stallKey{kind, noted.Segment}
		before, stalled := page[key]
		switch {
		case err == nil && stalled:
			delete(page, key)
			n.cfg.Logger.Info("a live segment goes on", "base", sch.Name, "segment", name, "step", kind)
		case err == nil:
		case stalled && before.Condition == noted.Condition:
			noted.Since = before.Since
			page[key] = noted
		default:
			noted.Since = noted.triedAt
			page[key] = noted
			n.cfg.Logger.Warn("a live segment is stalled", "base", sch.Name, "segment", name, "step", kind, "err", noted.Error)
		}
	})
}

func conditionOf(seg *schema.Segment) uint64 {
	return xxh3.HashStringSeed(seg.Text, uint64(seg.LiveSince))
}

const maxStallText = 600 // bytes

// quotedText finds a text in quotes, but no apostrophe.
var quotedText = regexp.MustCompile(`(^|[ (])("(\\.|[^"\\])*"|'(''|[^'])*')`)

// stallText returns an error without the texts in quotes behind its subject. They may be ids and values of contacts, which no erasure
// would find in the catalog.
func stallText(err error) string {
	text := err.Error()
	if known, ok := errors.AsType[*diag.Error](err); ok {
		text = strings.TrimSuffix(known.Msg+"; "+known.Hint, "; ")
	}
	at := max(0, strings.Index(text, ": "))
	text = text[:at] + quotedText.ReplaceAllString(text[at:], "$1'…'")
	return strings.ToValidUTF8(text[:min(len(text), maxStallText)], "")
}

// The pause before a refresh that has failed is tried again is as long as it has failed, within these ms.
const shortestRetry, longestRetry = 1000, 60_000

// retriesRefresh says whether it is time to try a segment's refresh again. A change of the schema may have mended it.
func (ls *liveSegments) retriesRefresh(sch *schema.Schema, id schema.SegmentID, now int64) (due bool) {
	ls.withStalls(sch.Base, func(page stallPage) {
		s, stalled := page[stallKey{catalog.StalledRefresh, id}]
		pause := min(max(s.triedAt-s.Since, shortestRetry), longestRetry)
		due = stalled && (s.version != sch.Version || now < s.triedAt || now-s.triedAt >= pause)
	})
	return due
}

// recordedStalls returns the stalls of the segments that a schema has as they were then, in a fixed order.
func (ls *liveSegments) recordedStalls(sch *schema.Schema) []catalog.Stall {
	var all []catalog.Stall
	if ls.node.meta.Leads() { // also where the catalog cannot take them
		ls.withStalls(sch.Base, func(page stallPage) {
			for _, s := range page {
				all = append(all, s.Stall)
			}
		})
	} else {
		all = slices.Clone(ls.node.cat.Stalls(sch.Base))
	}
	slices.SortFunc(all, func(a, b catalog.Stall) int {
		return cmp.Or(cmp.Compare(a.Segment, b.Segment), cmp.Compare(a.Kind, b.Kind))
	})
	return slices.DeleteFunc(all, func(s catalog.Stall) bool { return !concerns(s, sch) })
}

// concerns is false where the segment of a stall was dropped or replaced.
func concerns(s catalog.Stall, sch *schema.Schema) bool {
	return slices.ContainsFunc(sch.Segments, func(seg schema.Segment) bool {
		return seg.Live() && (s.Segment == 0 || seg.ID == s.Segment && conditionOf(&seg) == s.Condition)
	})
}

// maxPublishedStalls keeps the stalls of a base within one command.
const maxPublishedStalls = 1000

// publishStalls brings the catalog up to the book. What fails is tried again by the next call.
func (ls *liveSegments) publishStalls(ctx context.Context) {
	n := ls.node
	if !n.meta.Leads() {
		return
	}
	for _, base := range ls.stalledBases() {
		sch := n.cat.BaseByID(base)
		ls.forgetStalls(base, sch)
		if sch == nil || n.needVersion(catalog.VersionOfStalls) != nil {
			continue
		}
		stalls := ls.recordedStalls(sch)
		if stalls = stalls[:min(len(stalls), maxPublishedStalls)]; slices.Equal(stalls, n.cat.Stalls(base)) {
			continue
		}
		// It is not forwarded: a leader that was replaced would overwrite what its successor knows.
		if p, err := n.catalogProposal(&catalogCommand{Op: catalog.OpSetStalls, Name: sch.Name, Base: base, Stalls: stalls}); err == nil {
			_, _ = n.writeCatalogHere(ctx, p)
		}
	}
}

// stalledBases returns those with stalls in the book or in the catalog.
func (ls *liveSegments) stalledBases() []schema.BaseID {
	bases := ls.node.cat.StalledBases()
	ls.stalls.mu.Lock()
	defer ls.stalls.mu.Unlock()
	for base, page := range ls.stalls.of {
		if len(page) > 0 && !slices.Contains(bases, base) {
			bases = append(bases, base)
		}
	}
	return bases
}

// forgetStalls drops the stalls that are not of a schema, which is nil for a base that was dropped.
func (ls *liveSegments) forgetStalls(base schema.BaseID, sch *schema.Schema) {
	ls.withStalls(base, func(page stallPage) {
		for key, s := range page {
			if sch == nil || s.version <= sch.Version && !concerns(s.Stall, sch) {
				delete(page, key)
			}
		}
	})
}
