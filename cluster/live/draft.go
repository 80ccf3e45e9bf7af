package live

import (
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Any says whether a base has live segments, or records events or changes as it would record their transitions.
func Any(sch *schema.Schema) bool { return sch.Options.Changes.Given() || Tracks(sch) }

// Tracks is Any without changes, for which no contact is evaluated.
func Tracks(sch *schema.Schema) bool {
	for i := range sch.Segments {
		if sch.Segments[i].Live() {
			return true
		}
	}
	return sch.HasEventFeeds()
}

// Reads says whether a live segment of a base reads a look-up or a list, be it through other segments.
func Reads(sch *schema.Schema, table schema.TableID) bool {
	return Any(sch) && slices.ContainsFunc(usedSegments(sch), func(seg *schema.Segment) bool { return slices.Contains(seg.Tables, table) })
}

// Source is the input from which the leader builds Definitions.
type Source struct {
	Schema *schema.Schema
	Tables catalog.Tables
	Clock  int64
	// Derivation is the newest that all programs of the cluster know. 0 counts as the first.
	Derivation int
	// Find computes the current boundaries of a plan's relatives: its terms that depend on other contacts, such as ranks.
	Find func(*plan.Query) ([]byte, error)
	// Lost says whether some of the history that a query needs may no longer be kept. nil: all is.
	Lost func(*plan.History) bool
	// Failed is told of a segment that is new or changed and cannot be evaluated. If it returns nil, the segment keeps the boundaries
	// that it had; where that does not help it has no members until Renew succeeds.
	Failed func(*schema.Segment, error) error

	pacer yield.Pacer // yields to requests, since Draft takes milliseconds with a thousand segments
}

// Draft returns the definitions of a base as the catalog has it. A segment whose condition stays keeps the boundaries that it has
// in the older definitions.
func (c *Cache) Draft(src *Source, older *Definitions) (*Definitions, error) {
	if !Any(src.Schema) {
		return nil, nil
	}
	older = older.orNone()
	all, err := collect(src, older.items, older.NextDerivation(src.Derivation))
	if err != nil {
		return nil, err
	}
	for _, seg := range all.live() {
		src.pacer.Yield()
		k := key{boundariesKind, uint32(seg.ID)}
		if found := older.items[k]; found != nil {
			all[k] = found
		}
		if all.keepsLists(seg, older.items, src) {
			all[key{listedKind, k.id}] = newItem([]byte{1})
		}
		// Computing boundaries reads the whole base. It is skipped if nothing has changed, or if the old ones still fit the condition.
		unchanged := older.segments[all.fingerprint(seg)] != nil
		if unchanged || all.sameCondition(older.items, seg.ID) && all.check(seg, src.Clock) == nil {
			continue
		}
		if err := all.renew(seg, src); err != nil {
			if err := src.Failed(seg, failure(seg, err)); err != nil {
				return nil, err
			}
			// Empty boundaries put the segment among the Relative ones, so that later refreshes try again.
			if all[k] == nil && errors.Is(all.check(seg, src.Clock), errNoBoundaries) {
				all[k], err = decodeItem(boundariesKind, boundary.None())
				if err != nil {
					return nil, err
				}
			}
		}
	}
	return c.get(all.hash(), older, func() (items, error) { return all, nil })
}

// failure wraps the error of a segment's evaluation for the user.
func failure(seg *schema.Segment, err error) error {
	out := diag.New(diag.Invalid, diag.Span{}, "%v", err)
	if d, ok := errors.AsType[*diag.Error](err); ok {
		out = diag.New(d.Code, diag.Span{}, "%s", d.Msg).WithHint("%s", d.Hint)
	}
	out.Msg = "the live segment " + phrase.Name(seg.Name) + " could not be evaluated: " + out.Msg
	out.Hint = phrase.JoinHints(out.Hint, "change its condition, or drop it and create a plain segment")
	return out
}

// collect returns the items that the catalog has: all but boundaries.
func collect(src *Source, older items, derivation int) (all items, err error) {
	sch, names := src.Schema, key{kind: namesKind}
	all = make(items, len(older)+1)
	all[names], err = itemOf(namesKind, &schema.Schema{Base: sch.Base, Options: sch.Options, Attrs: sch.Attrs, Events: sch.Events}, older[names])
	if err != nil {
		return nil, err
	}
	if derivation > 1 {
		all[key{kind: derivationKind}] = newItem([]byte{byte(derivation)})
	}
	usedTables := map[schema.TableID]bool{}
	var seg schema.Segment
	for _, used := range usedSegments(sch) {
		src.pacer.Yield()
		seg = *used
		seg.Attrs = nil
		seg.Events = nil
		seg.Props = nil // the binder goes by names
		// What is only for people must not make the groups evaluate the segment again.
		seg.Description = ""
		seg.Labels = nil
		seg.Author = ""
		seg.DisplayName = ""
		seg.ForGuards = false
		k := key{segmentKind, uint32(seg.ID)}
		if old := older[k]; old != nil && reflect.DeepEqual(old.segment, &seg) {
			all[k] = old
		} else {
			all[k], err = itemOf(segmentKind, storedSegmentOf(&seg), older[k])
			if err != nil {
				return nil, err
			}
		}
		for _, id := range seg.Tables {
			usedTables[id] = true
		}
	}
	for _, t := range sch.Tables {
		if k := (key{tableKind, uint32(t.ID)}); usedTables[t.ID] {
			all[k], err = tableItem(t, src.Tables.Table(t.ID), older[k])
			if err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// usedSegments returns the live segments, the named values that guards read, and all that these refer to.
func usedSegments(sch *schema.Schema) (used []*schema.Segment) {
	others := map[schema.SegmentID]*schema.Segment{}
	segments := slices.Concat(sch.SegmentsAndEventFeeds(), sch.Values, sch.Channels)
	for i := range segments {
		if seg := &segments[i]; seg.Live() || seg.ForGuards {
			used = append(used, seg)
		} else {
			others[seg.ID] = seg
		}
	}
	for i := 0; i < len(used); i++ {
		for _, id := range used[i].Uses {
			if seg := others[id]; seg != nil {
				used = append(used, seg)
				delete(others, id)
			}
		}
	}
	return used
}

// meansTheSameAs says whether the item of a definition is another, which may be nil, or differs from it only by a rename.
func (it *item) meansTheSameAs(other *item) bool {
	return other != nil && (it.hash == other.hash || it.segment.IsRewriteOf(other.segment) || other.segment.IsRewriteOf(it.segment))
}

// sameCondition says whether a segment, and all that it refers to, is defined as in other items.
func (all items) sameCondition(other items, id schema.SegmentID) bool {
	if all.ownsHistory(id) != other.ownsHistory(id) {
		return false
	}
	for k, it := range all.dependencies(id) {
		if k.kind == segmentKind && !it.meansTheSameAs(other[k]) {
			return false
		}
	}
	return true
}

// check says why a segment cannot be evaluated under a clock, or returns nil.
func (all items) check(seg *schema.Segment, clock int64) error {
	defined, err := all.dependencies(seg.ID).define(seg)
	if err != nil {
		return err
	}
	return defined.Check(clock)
}

// renew computes a segment's current boundaries, if it needs any, stores them among the items, and checks the segment.
func (all items) renew(seg *schema.Segment, src *Source) error {
	k := key{boundariesKind, uint32(seg.ID)}
	q, err := all.dependencies(seg.ID).binder(seg)(src.Clock)
	if err != nil {
		return err
	}
	if !all.needsBoundaries(seg.ID, q) {
		delete(all, k)
		return all.check(seg, src.Clock)
	}
	q.Schema = src.Schema.Version
	all.omitUnusedHistory(seg.ID, q)
	encoded, err := src.Find(q)
	if err != nil {
		return err
	}
	found, err := decodeItem(boundariesKind, encoded)
	if err != nil {
		return err
	}
	all[k] = found
	return all.check(seg, src.Clock)
}

// Relative returns the live segments that have boundaries, ascending by id. The slice is read only.
func (d *Definitions) Relative() []*schema.Segment { return d.orNone().relative }

// Renewal is newly computed boundaries of one segment, or a correction, which Cache.With installs.
type Renewal struct {
	segment *schema.Segment
	needs   items // the segment's dependencies, with the new boundaries
	erases  bool  // the old boundaries have erased ids, so they are replaced even if the new ones do not fit
	// corrects is set in a correction, to the definitions that it is for. needs then has all items.
	corrects *Definitions
}

// Renew finds the boundaries of one of the Relative segments, which may take as long as a statement.
func (d *Definitions) Renew(seg *schema.Segment, src *Source) (Renewal, error) {
	r := Renewal{segment: seg, needs: d.items.dependencies(seg.ID)}
	if err := r.needs.renew(seg, src); err != nil {
		return r, failure(seg, err)
	}
	return r, nil
}

// With returns the definitions with new boundaries, unless their segment has changed since these were found.
func (c *Cache) With(d *Definitions, r Renewal, clock int64) (*Definitions, error) {
	if r.corrects != nil {
		if r.corrects != d {
			return d, nil
		}
		return c.get(r.needs.hash(), d, func() (items, error) { return r.needs, nil })
	}
	k := key{boundariesKind, uint32(r.segment.ID)}
	if d.orNone().items[k] == nil || r.needs[k] == nil || !r.needs.sameCondition(d.items, r.segment.ID) {
		return d, nil
	}
	all := maps.Clone(d.items)
	all[k] = r.needs[k]
	if !r.erases && all.check(r.segment, clock) != nil { // a type has changed since they were computed
		all[k] = d.items[k]
	}
	return c.get(all.hash(), d, func() (items, error) { return all, nil })
}

// Follows says whether the definitions have the current versions of the catalog's look-ups and lists.
func (d *Definitions) Follows(now catalog.Tables) bool {
	return !slices.ContainsFunc(d.orNone().tables, func(it *item) bool { return it.rows.Version() != now.Table(it.table.ID).Version() })
}
