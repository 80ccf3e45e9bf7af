package stall

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Host is what a Tracker needs of its node.
type Host interface {
	// Replica returns the node's replica of a group. That of the catalog is open whenever the tracker is used.
	Replica(id rpc.GroupID) *replica.Group
	// Clock returns the clock of a statement over a base, in ms.
	Clock(sch *schema.Schema) int64
	// ProposeCatalogAsLeader fails instead of forwarding, so that a deposed leader cannot overwrite the work of its successor.
	ProposeCatalogAsLeader(ctx context.Context, cmd *catalog.Command) error
}

// Tracker is what one node knows of the live segments that cannot go on.
type Tracker struct {
	cat     *catalog.Catalog
	host    Host
	logger  *slog.Logger
	passes  sync.Map                      // of refreshPass, by schema.BaseID
	overdue deadline.Queue[schema.BaseID] // when the next pass should long have ended, in ms of the host's clock

	mu      sync.Mutex // guards the fields below
	term    uint64     // of the catalog's group, in which they were begun
	of      map[schema.BaseID]baseStalls
	stalled map[schema.BaseID]bool // the bases whose entry is not empty
}

// NewTracker returns a tracker that knows what the catalog does.
func NewTracker(cat *catalog.Catalog, host Host, logger *slog.Logger) *Tracker {
	return &Tracker{cat: cat, host: host, logger: logger}
}

// meta returns the node's replica of the catalog's group.
func (t *Tracker) meta() *replica.Group { return t.host.Replica(rpc.MetaGroup) }

// baseStalls has the stalls of one base. A segment of 0 stands for all its live segments.
type baseStalls map[stallKey]notedStall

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

// withStalls calls use with the stalls of a base, under the lock.
func (t *Tracker) withStalls(base schema.BaseID, use func(baseStalls)) {

	t.mu.Lock()
	defer t.mu.Unlock()
	// Another leader may have begun or ended stalls since, so each term starts from the catalog.
	if term := t.meta().Term(); t.of == nil || t.term != term {
		t.term = term
		t.stalled = map[schema.BaseID]bool{}
		t.of = map[schema.BaseID]baseStalls{}
	}
	if t.of[base] == nil {
		t.of[base] = baseStalls{}
		for _, s := range t.cat.Stalls(base) {
			t.of[base][stallKey{s.Kind, s.Segment}] = notedStall{Stall: s}
		}
	}
	use(t.of[base])
	delete(t.stalled, base)
	if len(t.of[base]) > 0 {
		t.stalled[base] = true
	}
}

// Note records the outcome of one kind of work for a live segment, or with nil for all of a base. Work that was cancelled says nothing,
// and only the catalog's leader records.
func (t *Tracker) Note(ctx context.Context, sch *schema.Schema, kind catalog.StallKind, seg *schema.Segment, err error) {
	if err != nil && ctx.Err() != nil || !t.meta().Leads() {
		return
	}
	noted := notedStall{Stall: catalog.Stall{Kind: kind}, version: sch.Version}
	name := "all"
	if seg != nil {
		noted.Segment = seg.ID
		noted.Condition = ConditionOf(seg)
		name = seg.Name
	}
	if err != nil {
		noted.triedAt = t.host.Clock(sch)
		noted.Error = Text(err)
	}
	t.withStalls(sch.Base, func(stalls baseStalls) {
		key := stallKey{kind, noted.Segment}
		before, stalled := stalls[key]
		switch {
		case err == nil && stalled:
			delete(stalls, key)
			t.logger.Info("a live segment goes on", "base", sch.Name, "segment", name, "step", kind)
		case err == nil:
			// The stall goes on, and keeps its beginning.
		case stalled && before.Condition == noted.Condition:
			noted.Since = before.Since
			stalls[key] = noted
		default:
			noted.Since = noted.triedAt
			stalls[key] = noted
			t.logger.Warn("a live segment is stalled", "base", sch.Name, "segment", name, "step", kind, "err", noted.Error)
		}
	})
}

// ConditionOf returns a hash that tells a live segment from one that has replaced it.
func ConditionOf(seg *schema.Segment) uint64 {
	return xxh3.HashStringSeed(seg.Text, uint64(seg.LiveSince))
}

const maxStallText = 600 // bytes

// quotedText finds a text in quotes, but no apostrophe.
var quotedText = regexp.MustCompile(`(^|[ (])("(\\.|[^"\\])*"|'(''|[^'])*')`)

// Text returns an error's text without the quoted texts after its first colon. They may be ids and values of contacts, which no erasure
// would find in the catalog.
func Text(err error) string {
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

// RetriesRefresh says whether it is time to try a segment's refresh again. A change of the schema may have mended it.
func (t *Tracker) RetriesRefresh(sch *schema.Schema, id schema.SegmentID, now int64) (due bool) {
	t.withStalls(sch.Base, func(stalls baseStalls) {
		s, stalled := stalls[stallKey{catalog.StalledRefresh, id}]
		pause := min(max(s.triedAt-s.Since, shortestRetry), longestRetry)
		due = stalled && (s.version != sch.Version || now < s.triedAt || now-s.triedAt >= pause)
	})
	return due
}

// Recorded returns the stalls of a schema's live segments, in a fixed order. It leaves out those of earlier definitions.
func (t *Tracker) Recorded(sch *schema.Schema) []catalog.Stall {
	var all []catalog.Stall
	if t.meta().Leads() { // also where the catalog cannot take them
		t.withStalls(sch.Base, func(stalls baseStalls) {
			for _, s := range stalls {
				all = append(all, s.Stall)
			}
		})
	} else {
		all = slices.Clone(t.cat.Stalls(sch.Base))
	}
	slices.SortFunc(all, func(a, b catalog.Stall) int {
		return cmp.Or(cmp.Compare(a.Segment, b.Segment), cmp.Compare(a.Kind, b.Kind))
	})
	return slices.DeleteFunc(all, func(s catalog.Stall) bool { return !concerns(s, sch) })
}

// concerns says whether a stall is about a segment that the schema still has. It is not if the segment was dropped or replaced.
func concerns(s catalog.Stall, sch *schema.Schema) bool {
	return slices.ContainsFunc(sch.Segments, func(seg schema.Segment) bool {
		return seg.Live() && (s.Segment == 0 || seg.ID == s.Segment && ConditionOf(&seg) == s.Condition)
	})
}

// maxPublishedStalls keeps the stalls of a base within one command.
const maxPublishedStalls = 1000

// Publish writes the leader's stalls to the catalog where they differ. What fails is tried again by the next call.
func (t *Tracker) Publish(ctx context.Context) {
	if !t.meta().Leads() {
		return
	}
	for _, base := range t.StalledBases() {
		sch := t.cat.BaseByID(base)
		t.forgetStalls(base, sch)
		if sch == nil {
			continue
		}
		stalls := t.Recorded(sch)
		stalls = stalls[:min(len(stalls), maxPublishedStalls)]
		if slices.Equal(stalls, t.cat.Stalls(base)) {
			continue
		}
		// It is not forwarded: a leader that was replaced would overwrite what its successor knows.
		_ = t.host.ProposeCatalogAsLeader(ctx, &catalog.Command{Op: catalog.OpSetStalls, Name: sch.Name, Base: base, Stalls: stalls})
	}
}

// StalledBases returns the bases with stalls in the tracker or in the catalog.
func (t *Tracker) StalledBases() []schema.BaseID {
	bases := t.cat.StalledBases()
	t.mu.Lock()
	defer t.mu.Unlock()
	for base := range t.stalled {
		if !slices.Contains(bases, base) {
			bases = append(bases, base)
		}
	}
	return bases
}

// forgetStalls drops the stalls that are not of a schema, which is nil for a base that was dropped.
func (t *Tracker) forgetStalls(base schema.BaseID, sch *schema.Schema) {
	t.withStalls(base, func(stalls baseStalls) {
		for key, s := range stalls {
			// A stall that was noted under a newer schema than sch cannot be judged by it.
			if sch == nil || s.version <= sch.Version && !concerns(s.Stall, sch) {
				delete(stalls, key)
			}
		}
	})
}
