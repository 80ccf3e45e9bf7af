package node

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"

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
	clock   int64
	members [][]uint64 // by segment: the bits of the chunk's rows
	rows    []pageRow  // those that are yet to be given
	ids     []byte
	end     memberKey // where the next page begins
	last    bool      // of its group
}

// pageRow is a contact that is in at least one of the segments.
type pageRow struct{ row, idBegin, idEnd uint32 }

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

// list adds members to a batch, from one page at most.
func (s *Subscription) list(ctx context.Context, b *transitionBatch) (err error) {
	src := s.sources[len(s.sources)-1]
	if s.page == nil {
		if s.page, src.limit, err = s.readPage(ctx, src.group); err != nil {
			return err
		}
	}
	if done, err := s.merge(s.sources[src.index:], b); !done {
		return err
	}
	page := s.page
	if err := s.givePage(src.index, b); err != nil || len(page.rows) > 0 {
		return err
	}
	s.page, s.at.listed, src.limit = nil, max(s.at.listed, page.end), math.MaxUint64
	switch {
	case !page.last:
	case len(s.sources) == s.sch.Options.Spread:
		s.at.listing, s.at.listed = 0, 0
	default:
		if err = s.addSource(nil); err == nil {
			s.at.listed = 0
		}
	}
	return err
}

// givePage adds the members of the page to a batch, as far as it has room.
func (s *Subscription) givePage(group int, b *transitionBatch) error {
	for page := s.page; len(page.rows) > 0; page.rows = page.rows[1:] {
		r := page.rows[0]
		for i, segment := range s.segments {
			key := keyOfMember(r.row, segment)
			if key < s.at.listed || !hasRow(page.members[i], r.row) {
				continue
			}
			if b.full() {
				return nil
			}
			t := Transition{Segment: segment, Entered: true, Initial: true, At: page.clock, Group: group}
			if err := s.readContact(&t, page.ids[r.idBegin:r.idEnd], b); err != nil {
				return err
			}
			s.at.listed = key + 1
			t.Position = s.at
			b.transitions = append(b.transitions, t)
		}
	}
	return nil
}

// readPage returns the page that begins at Position.listed, and the number that the group's feed had at its snapshot.
func (s *Subscription) readPage(ctx context.Context, g *dataGroup) (*memberPage, uint64, error) {
	snapshot, number, err := g.liveSnapshot(s.sch.Base)
	if err != nil {
		return nil, 0, err
	}
	defer snapshot.Release()
	view, row := snapshot.View(), s.at.listed.row()
	if row >= view.Rows() {
		return &memberPage{last: true}, number, nil
	}
	page, chunk := &memberPage{clock: snapshot.Clock()}, row/schema.ChunkRows
	inAny := make([]uint64, schema.ChunkRows/64)
	for _, segment := range s.segments {
		members, err := snapshot.Members(ctx, segment, chunk)
		if err != nil {
			return nil, 0, err
		}
		page.members = append(page.members, slices.Clone(members))
		for i, word := range members {
			inAny[i] |= word
		}
	}
	for end := chunk*schema.ChunkRows + view.ChunkLen(chunk); row < end && len(page.ids) < maxPageBytes; row++ {
		if hasRow(inAny, uint32(row)) {
			begin := len(page.ids)
			page.ids = view.AppendID(page.ids, uint32(row))
			page.rows = append(page.rows, pageRow{uint32(row), uint32(begin), uint32(len(page.ids))})
		}
	}
	page.end, page.last = keyOfMember(uint32(row), 0), row == view.Rows()
	return page, number, nil
}
