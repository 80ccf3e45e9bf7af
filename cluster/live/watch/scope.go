package watch

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/cluster/live/changes"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A segment that is younger than the position joins the subscription. Its members are listed as for FROM START (list.go), while the
// other segments go on from their numbers. Until its turn comes, which is after any listing that is under way, it is not read at all.

// scopeKind says what a subscription follows. Its numbers are in positions.
type scopeKind uint8

const (
	fixedSegments scopeKind = iota // none can join: for triggers, and while some node cannot read a scope
	namedSegments
	allSegments
	changedRows
)

// scope is what a position knows of its subscription. It is zero for fixedSegments.
type scope struct {
	kind scopeKind
	// nextSegment tells the segments that were created after Position.liveSince was taken, whatever the clocks of the nodes say.
	nextSegment schema.SegmentID
	// covers is a hashOfSegments. For namedSegments they are those that are read: a subscriber may hold members under the name of a
	// younger one if any of these is missing. For allSegments they are the hidden ones, whose transitions were passed over.
	covers    uint32
	joining   frontier // up to which segments are being listed; zero if none joins
	joinGroup int
	shape     changes.Shape // of changedRows
}

// frontier divides the live segments into those that a schema had, and younger ones.
type frontier struct {
	liveSince   int64
	nextSegment schema.SegmentID // 0 if it is not known
}

func frontierOf(sch *schema.Schema) frontier {
	return frontier{youngestLive(sch), max(sch.NextSegment, 1)}
}

func (f frontier) has(seg *schema.Segment) bool {
	_, isFeed := seg.ID.Event()
	return seg.LiveSince <= f.liveSince && (f.nextSegment == 0 || seg.ID < f.nextSegment || isFeed)
}

func (p *Position) frontier() frontier { return frontier{p.liveSince, p.scope.nextSegment} }

func (p *Position) setFrontier(f frontier) {
	p.liveSince = f.liveSince
	if p.scope.kind != fixedSegments {
		p.scope.nextSegment = f.nextSegment
	}
}

func (sc *scope) isJoining() bool { return sc.joining != frontier{} }

func (sc *scope) append(b []byte) []byte {
	b = binary.AppendUvarint(append(b, byte(sc.kind)), uint64(sc.nextSegment))
	if sc.kind == changedRows {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(sc.shape.NextAttr)), uint64(sc.shape.NextProp))
		return binary.AppendUvarint(b, uint64(sc.shape.Hash))
	}
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(sc.covers)), uint64(sc.joining.nextSegment))
	if sc.isJoining() {
		b = append(binary.AppendVarint(b, sc.joining.liveSince), byte(sc.joinGroup))
	}
	return b
}

func readScope(d *section.Decoder) scope {
	sc := scope{kind: scopeKind(d.Count(int(changedRows))), nextSegment: schema.SegmentID(d.Uint32())}
	if sc.kind == changedRows {
		sc.shape = changes.Shape{NextAttr: d.Uint32(), NextProp: d.Uint32(), Hash: d.Uint32()}
		return sc
	}
	sc.covers = d.Uint32()
	sc.joining.nextSegment = schema.SegmentID(d.Uint32())
	if sc.isJoining() {
		sc.joining.liveSince = d.Int()
		sc.joinGroup = d.Count(schema.Groups - 1)
	}
	return sc
}

// choice is the wanted segments of a schema, ascending, by what a position knows of them.
type choice struct {
	known, joining []schema.SegmentID
	hidden         []schema.SegmentID // known or joining, but kept from the subscriber
	waiting        *schema.Segment    // one that is younger still; nil if there is none
}

// read returns the segments whose feeds are read.
func (c *choice) read() []schema.SegmentID {
	return slices.Sorted(slices.Values(slices.Concat(c.known, c.joining)))
}

func (s *Subscription) choose(at *Position) (c choice) {
	if s.kind == changedRows {
		return choice{known: s.named}
	}
	segments := s.sch.SegmentsAndEventFeeds()
	isHidden := func(schema.SegmentID) bool { return false }
	if s.kind == allSegments {
		segments, isHidden = s.sch.Segments, s.hidden(s.sch)
	}
	for i := range segments {
		seg := &segments[i]
		_, isWanted := slices.BinarySearch(s.named, seg.ID)
		isWanted = isWanted || s.kind == allSegments && seg.Live()
		isKnown := at.frontier().has(seg)
		switch isYounger := !isKnown && !at.scope.joining.has(seg); {
		case !isWanted, isYounger && isHidden(seg.ID):
		case isYounger:
			c.waiting = seg
		case isHidden(seg.ID):
			c.hidden = append(c.hidden, seg.ID)
		case isKnown:
			c.known = append(c.known, seg.ID)
		default:
			c.joining = append(c.joining, seg.ID)
		}
	}
	slices.Sort(c.known)
	slices.Sort(c.joining)
	slices.Sort(c.hidden)
	return c
}

// covers returns scope.covers.
func (s *Subscription) covers(c *choice) uint32 {
	switch s.kind {
	case namedSegments:
		return hashOfSegments(c.read())
	case allSegments:
		return hashOfSegments(c.hidden)
	default:
		return 0
	}
}

// listingOf returns Position.listing. That of allSegments must outlast the drop of a segment.
func (s *Subscription) listingOf(listed []schema.SegmentID) uint32 {
	if s.kind == allSegments {
		return hashOfSegments(nil)
	}
	return hashOfSegments(listed)
}

// toList returns the segments whose members a position that is Listing lies among.
func (c *choice) toList(at *Position) []schema.SegmentID {
	if at.scope.isJoining() {
		return c.joining
	}
	return c.known
}

// followScope sets which segments are read and listed, and begins a join if one is due. It lets go of the feeds if they are others.
func (s *Subscription) followScope() {
	c := s.choose(&s.at)
	switch {
	case len(c.known)+len(c.joining) == 0:
		// The feeds are emptied with the last live segment, so the numbers are of no use. Nor are they needed.
		s.detach()
		s.at = Position{base: s.at.base, scope: scope{kind: s.kind}}
		s.at.setFrontier(frontierOf(s.sch))
		c = s.choose(&s.at)
		if len(c.known) > 0 {
			s.at.listing = s.listingOf(c.known)
		}
	case c.waiting != nil && s.at.listing == 0:
		s.at.scope.joining = frontierOf(s.sch)
		c = s.choose(&s.at)
		s.at.listing = s.listingOf(c.joining)
	}
	s.at.scope.covers = s.covers(&c)
	s.toList = c.toList(&s.at)
	if read := c.read(); !slices.Equal(read, s.segments) {
		s.detach()
		s.segments = read
		s.local.segments = read
	}
}

// endListing makes the listed segments known ones.
func (s *Subscription) endListing() {
	s.at.listing = 0
	s.at.listed = 0
	if s.at.scope.isJoining() {
		s.at.setFrontier(s.at.scope.joining)
		s.at.scope.joining = frontier{}
		s.at.scope.joinGroup = 0
	}
	if s.kind == namedSegments || s.kind == allSegments {
		s.followScope()
	}
}

// checkScope says why a subscription cannot go on from a position of its base, or returns nil.
func (s *Subscription) checkScope(from *Position) error {
	c := s.choose(from)
	isCovered := from.scope.kind == s.kind && from.scope.covers == s.covers(&c)
	switch {
	case (from.scope.kind == changedRows) != (s.kind == changedRows):
		return diag.New(diag.Invalid, diag.Span{}, "the positions of WATCH CHANGES and those of segments do not fit each other").
			WithHint("take a position from the same kind of watch, or begin with FROM START")
	case s.kind == changedRows && from.liveSince < s.sch.Options.Changes.Since:
		return positionExpired("the position is from before the base last began to record its changes")
	case s.kind == allSegments && from.scope.kind == allSegments && !isCovered:
		return errOthersHidden()
	case c.waiting != nil && s.kind != allSegments && (s.kind == fixedSegments || !isCovered):
		return positionExpired("the position is from before the segment %s became live, and a segment can join only beside all those of the position",
			phrase.Name(c.waiting.Name))
	case from.listing != 0 && (from.listing != s.listingOf(c.toList(from)) || from.scope.isJoining() && from.scope.kind != s.kind):
		return diag.New(diag.Invalid, diag.Span{}, "the position lies among the members that were listed for other segments or tables").
			WithHint("name the same as then, or begin again with FROM START")
	}
	return nil
}

func errOthersHidden() error {
	return positionExpired("the live segments that need the role personal are no longer those of the position")
}

// followAll moves a subscription of allSegments on to a newer schema.
func (s *Subscription) followAll(sch *schema.Schema) error {
	before := s.segments
	s.sch = sch
	// The subscriber has missed the transitions of a segment that was hidden.
	if c := s.choose(&s.at); slices.ContainsFunc(c.read(), func(id schema.SegmentID) bool { return !slices.Contains(before, id) }) {
		return errOthersHidden()
	}
	s.followScope()
	return nil
}

// Segments returns what a subscription of all segments watches as of the last Poll, with those that have yet to join.
func (s *Subscription) Segments() (all []*schema.Segment) {
	isHidden := s.hidden(s.sch)
	for i := range s.sch.Segments {
		if seg := &s.sch.Segments[i]; seg.Live() && !isHidden(seg.ID) {
			all = append(all, seg)
		}
	}
	return all
}
