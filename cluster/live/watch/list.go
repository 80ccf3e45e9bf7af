package watch

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/schema"
)

// The members are listed group by group and page by page, each page from a snapshot of its own. The invariant: the
// subscriber knows the keys below Position.listed exactly as they were at the group's number, and nothing of the others.
// Before a page is given, the feed is therefore read up to the page's snapshot, for the keys below only. No snapshot has to
// outlive a call, and every position in between can be resumed, also by another process.

// maxPageBytes bounds the ids of a page.
const maxPageBytes = 4 << 20

// memberPage is the members among some rows of one chunk, copied out of a snapshot.
type memberPage struct {
	Number  uint64 // that the feed had at the snapshot
	Clock   int64
	Members [][]uint64       // by segment: the bits of the chunk's rows
	Rows    []pageRow        // those that are yet to be given
	Fields  [][]schema.Value // of all its rows, if the page comes from another node
	IDs     []byte
	End     memberKey // where the next page begins
	Last    bool      // of its group
}

// pageRequest asks for the page that begins at a row.
type pageRequest struct {
	Row      int
	Segments []schema.SegmentID
	Fields   []schema.AttrID
	// LiveSince, unless nil, is that of each of Segments. The catalog has a segment before the groups do.
	LiveSince []int64
	Behind    int // how many feeds the relay has opened after this one
}

// pageRow is a contact that is in at least one of the segments.
type pageRow struct{ Row, IDBegin, IDEnd uint32 }

func hasRow(chunk []uint64, row uint32) bool {
	word := int(row % schema.ChunkRows / 64)
	return word < len(chunk) && chunk[word]>>(row%64)&1 != 0
}

// hashOfSegments is never 0.
func hashOfSegments(segments []schema.SegmentID) uint32 {
	var b []byte
	for _, id := range segments {
		b = binary.LittleEndian.AppendUint32(b, uint32(id))
	}
	return max(crc32.ChecksumIEEE(b), 1)
}

// list adds members to a batch, from one page at most. It may take several calls to finish a page.
func (s *Subscription) list(ctx context.Context, b *transitionBatch) (err error) {
	src := s.sources[s.at.listedGroup()]
	// Take a page from a new snapshot, and stop the feed at that snapshot's number.
	if s.page == nil {
		s.page, err = src.reader.page(ctx, &pageRequest{Row: s.at.listed.row(), Segments: s.toList, Fields: s.fields, LiveSince: s.liveSinceOfListed()})
		if err != nil {
			return err
		}
		src.limit = s.page.Number
	}
	// Bring the members that are listed already up to that snapshot. Only then do they and the page describe the same moment.
	if err := s.fetch(ctx, src.index, false); err != nil {
		return err
	}
	if done, err := s.merge(s.sources[src.index:src.index+1], b); !done {
		return err
	}
	page := s.page
	if err := s.emitPage(src.index, b); err != nil || len(page.Rows) > 0 {
		return err
	}
	// The page is done. Go on with the next page, the next group, or the end of the listing.
	s.page = nil
	s.at.listed = max(s.at.listed, page.End)
	src.limit = math.MaxUint64
	switch {
	case !page.Last:
	case src.index+1 == s.sch.Options.Spread:
		s.endListing()
	case s.at.scope.isJoining():
		s.at.scope.joinGroup++
		s.at.listed = 0
	default:
		err = s.addSource(ctx)
		if err == nil {
			s.at.listed = 0
		}
	}
	return err
}

// liveSinceOfListed returns pageRequest.LiveSince.
func (s *Subscription) liveSinceOfListed() []int64 {
	if s.kind == fixedSegments {
		return nil
	}
	all := make([]int64, len(s.toList))
	if s.kind == changedRows {
		return slices.Repeat([]int64{s.sch.Options.Changes.Since}, len(all))
	}
	for i := range s.sch.Segments {
		if place, isListed := slices.BinarySearch(s.toList, s.sch.Segments[i].ID); isListed {
			all[place] = s.sch.Segments[i].LiveSince
		}
	}
	return all
}

// hasYetToList says whether a row of the group that is being listed will be given as it is then, so that its moves are skipped.
func (s *Subscription) hasYetToList(row uint32, segment schema.SegmentID) bool {
	if s.at.listing == 0 || keyOfMember(row, segment) < s.at.listed {
		return false
	}
	_, isListed := slices.BinarySearch(s.toList, segment)
	return isListed
}

// emitPage adds the members of the page to a batch, until the batch is full.
func (s *Subscription) emitPage(group int, b *transitionBatch) error {
	for page := s.page; len(page.Rows) > 0; page.Rows = page.Rows[1:] {
		r := page.Rows[0]
		before := len(b.transitions)
		for i, segment := range s.toList {
			key := keyOfMember(r.Row, segment)
			if key < s.at.listed || !hasRow(page.Members[i], r.Row) {
				continue
			}
			if b.full() {
				return nil
			}
			t := Transition{Segment: segment, Entered: true, Initial: true, At: page.Clock, Due: page.Clock, Group: group, Row: r.Row}
			if page.Fields != nil {
				t.Fields = page.Fields[len(page.Fields)-len(page.Rows)]
			}
			if err := s.readContact(&t, page.IDs[r.IDBegin:r.IDEnd], len(b.transitions) > before, b); err != nil {
				return err
			}
			s.at.listed = key + 1
			t.Position = s.at
			b.transitions = append(b.transitions, t)
		}
	}
	return nil
}

// page copies the members from a row on out of a new snapshot, up to the end of the row's chunk or maxPageBytes of ids.
func (f *localFeed) page(ctx context.Context, q *pageRequest) (*memberPage, error) {
	for i, since := range q.LiveSince {
		if s := f.group.State.Live(f.base); s != nil && s.Definitions().LiveSince(q.Segments[i]) != since {
			return nil, errNotStarted
		}
	}
	snapshot, number, err := f.snapshot()
	if err != nil && f.feed.Closed() { // the replica has moved, or was replaced by an image
		return nil, feed.ErrClosed
	}
	if err != nil {
		return nil, err
	}
	defer snapshot.Release()
	view := snapshot.View()
	row := q.Row
	if row >= view.Rows() {
		return &memberPage{Number: number, Last: true}, nil
	}
	page := &memberPage{Number: number, Clock: snapshot.Clock()}
	chunk := row / schema.ChunkRows
	inAny := make([]uint64, schema.ChunkRows/64)
	for _, segment := range q.Segments {
		members, err := membersOf(ctx, snapshot, segment, chunk)
		if err != nil {
			return nil, err
		}
		page.Members = append(page.Members, slices.Clone(members))
		for i, word := range members {
			inAny[i] |= word
		}
	}
	for end := chunk*schema.ChunkRows + view.ChunkLen(chunk); row < end && len(page.IDs) < maxPageBytes; row++ {
		if hasRow(inAny, uint32(row)) {
			begin := len(page.IDs)
			page.IDs = view.AppendID(page.IDs, uint32(row))
			page.Rows = append(page.Rows, pageRow{uint32(row), uint32(begin), uint32(len(page.IDs))})
		}
	}
	page.End = keyOfMember(uint32(row), 0)
	page.Last = row == view.Rows()
	return page, nil
}

// membersOf returns the bits of a segment's members in a chunk. Any contact may have rows in a table.
func membersOf(ctx context.Context, snapshot *incremental.Snapshot, segment schema.SegmentID, chunk int) ([]uint64, error) {
	switch {
	case segment == schema.DeletionsFeed:
		return nil, nil
	case segment.OfChanges():
		return snapshot.View().Live(chunk), nil
	}
	return snapshot.Members(ctx, segment, chunk)
}
