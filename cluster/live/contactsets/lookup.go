// Package contactsets finds the segments that one contact is in, without running a statement for each segment. It knows one shard at a
// time, and neither roles nor transitions.
//
// A lookup takes these steps:
//
//  1. [Cache.Lookup] gets the compiled conditions of all segments of the base (compile.go). They are cached until the schema changes, or
//     a list or look-up that they use.
//  2. If the caller accepts stale ranks, conditions that compare with other contacts get cached boundaries, such as the value at the
//     last place of a top 100 (ranked.go).
//  3. [Lookup.Contact] evaluates all conditions with one read of the contact's events (engine/incremental).
//
// Invariant: a condition is either decided exactly, or reported as open. The caller then runs a statement for it
// (cluster/api/internal/describe). Open are conditions that need transitions or other contacts, are too large, or were compiled for
// other versions of the schema or its tables than the caller's.
package contactsets

import (
	"context"
	"errors"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Set is a set of contacts that has a name: a segment, or a part of a waterfall.
type Set struct {
	Segment *schema.Segment
	Part    *schema.Part // nil of a segment
}

// Sets returns those of a schema, in the order in which the segments were made.
func Sets(sch *schema.Schema) []Set {
	sets := make([]Set, 0, len(sch.Segments))
	for i := range sch.Segments {
		seg := &sch.Segments[i]
		for k := range seg.Parts {
			sets = append(sets, Set{seg, &seg.Parts[k]})
		}
		if !seg.Waterfall() && !seg.Building {
			sets = append(sets, Set{Segment: seg})
		}
	}
	return sets
}

// Condition returns IN SEGMENT with the set's name.
func (s Set) Condition() ast.Expr {
	name := ast.SegmentName{Name: ast.Ident{Name: s.Segment.Name, Quoted: true}}
	if s.Part != nil {
		name.Part = &ast.Ident{Name: s.Part.Name, Quoted: true}
	}
	return &ast.InSegment{Names: []ast.SegmentName{name}}
}

// Contact is what is known of the sets of one contact. It travels between nodes.
type Contact struct {
	Found bool
	In    []Member // ascending by Set
}

// Member says that a contact is in a set, or may be.
type Member struct {
	Set   int32 // its place among Sets
	Open  bool  // its condition is yet to be evaluated, by a statement
	Since int64 // ms: when the contact was added to a static segment or entered a live one; 0 if that is not known
}

// Lookup finds the sets of contacts under one clock. It is used by one goroutine.
type Lookup struct {
	schema *schema.Schema
	sets   []Set
	rules  *incremental.Lookup // nil if all conditions are open
	before []scalar.Tri        // by set: unknown where it is open whatever the rules say, else false
	truths []scalar.Tri        // scratch
}

// Undecided returns a lookup that decides only the static segments, and leaves all conditions open.
func Undecided(sch *schema.Schema) *Lookup {
	l := &Lookup{schema: sch, sets: Sets(sch)}
	for range l.sets {
		l.before = append(l.before, scalar.Unknown)
	}
	return l
}

var errLongHistory = errors.New("the contact has too many events to be read under the latch")

// Contact returns the sets of a contact, without the instants of live segments.
func (l *Lookup) Contact(ctx context.Context, shard *engine.Shard, id []byte) (c Contact, err error) {
	// A short history is read under the shard's read latch, which is cheapest.
	err = shard.Read(func(view *storage.View) error {
		row, found := view.Lookup(id)
		switch {
		case !found:
			return nil
		case l.rules != nil && l.rules.Events(view, row) > incremental.ShortHistory:
			return errLongHistory
		}
		c, err = l.read(ctx, view, row)
		return err
	})
	if !errors.Is(err, errLongHistory) {
		return c, err
	}
	// A long one would keep writers waiting, so it is read from a pinned snapshot. The contact may have been deleted in between.
	pin, err := shard.Pin()
	if err != nil {
		return c, err
	}
	defer pin.Release()
	if row, found := pin.View().Lookup(id); found {
		return l.read(ctx, pin.View(), row)
	}
	return c, nil
}

func (l *Lookup) read(ctx context.Context, view *storage.View, row uint32) (Contact, error) {
	if err := eval.CheckShown(l.schema, view.Schema()); err != nil {
		return Contact{}, err
	}
	l.truths = append(l.truths[:0], l.before...)
	if l.rules != nil {
		err := l.rules.Ask(ctx, view, row, func(id schema.SegmentID, t scalar.Tri) {
			if l.before[id] != scalar.Unknown {
				l.truths[id] = t
			}
		})
		if err != nil {
			return Contact{}, err
		}
	}
	return l.members(func(attr schema.AttrID) (int64, bool) { return view.Joined(attr, row) }, l.truths), nil
}

// members lists the sets that a contact is or may be in. added says when it was added to a static segment; truths is for the others.
func (l *Lookup) members(added func(schema.AttrID) (int64, bool), truths []scalar.Tri) Contact {
	c := Contact{Found: true}
	for i, s := range l.sets {
		if s.Segment.Static() {
			if at, ok := added(s.Segment.Attr); ok {
				c.In = append(c.In, Member{Set: int32(i), Since: at})
			}
		} else if truths[i] != scalar.False {
			c.In = append(c.In, Member{Set: int32(i), Open: truths[i] == scalar.Unknown})
		}
	}
	return c
}

// Sets returns those of the lookup's schema.
func (l *Lookup) Sets() []Set { return l.sets }
