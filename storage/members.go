package storage

import (
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/member"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// roster is the members of one static segment. To changes they are those with a value in a hidden attribute, the instant of
// adding; here they are sets of rows, since a list of 1 % of the contacts must not cost what a column does.
//
// A pin shares View.rosters and each roster's parts with the shard, so that it costs the same however many segments there
// are: the writer copies what a pin can see before it changes it.
type roster struct {
	id    schema.AttrID
	born  uint64       // epoch of parts
	parts []rosterPart // by chunk; nobody where it ends
}

type rosterPart struct {
	member.Chunk
	changed uint64 // the last commit that did
}

func (v *View) findRoster(attr schema.AttrID) (int, bool) {
	return slices.BinarySearchFunc(v.rosters, attr, func(r roster, id schema.AttrID) int { return int(r.id) - int(id) })
}

// Members returns the members, in chunk c, of the static segment with a hidden attribute; nil if there are none.
func (v *View) Members(attr schema.AttrID, c int) *member.Chunk {
	k, ok := v.findRoster(attr)
	if !ok || c >= len(v.rosters[k].parts) || v.rosters[k].parts[c].Len() == 0 {
		return nil
	}
	return &v.rosters[k].parts[c].Chunk
}

// Joined returns the instant (ms) at which the contact in a row was added to the static segment with a hidden attribute;
// false if it is not in it.
func (v *View) Joined(attr schema.AttrID, row uint32) (ms int64, ok bool) {
	if m := v.Members(attr, int(row>>16)); m != nil {
		return m.At(int(row & 0xffff))
	}
	return 0, false
}

// rostersFor makes the list of rosters one that may be changed.
func (s *Shard) rostersFor() {
	if s.arena.Shared(s.rostersBorn) {
		s.rosters = slices.Clone(s.rosters)
	}
	s.rostersBorn = s.arena.Epoch()
}

// partFor returns a part of a roster to be changed, making the roster if need be.
func (s *Shard) partFor(attr schema.AttrID, c int) *rosterPart {
	s.rostersFor()
	k, ok := s.findRoster(attr)
	if !ok {
		s.rosters = slices.Insert(s.rosters, k, roster{id: attr, born: s.arena.Epoch()})
	}
	r := &s.rosters[k]
	if s.arena.Shared(r.born) {
		r.parts = slices.Clone(r.parts)
	}
	r.born = s.arena.Epoch()
	if more := c + 1 - len(r.parts); more > 0 {
		r.parts = append(r.parts, make([]rosterPart, more)...)
	}
	return &r.parts[c]
}

// editMembers changes the members of a segment in one chunk.
func (s *Shard) editMembers(attr schema.AttrID, c int, edits []member.Edit) {
	var now member.Chunk
	if m := s.Members(attr, c); m != nil {
		now = *m
	}
	next, changed := now.Edited(s.arena, edits)
	if !changed {
		return
	}
	now.Free(s.arena)
	*s.partFor(attr, c) = rosterPart{next, s.commit}
}

// storeMembers does what a column of a hidden attribute says, by chunk: some are the elements to do, nil all.
func (s *Shard) storeMembers(u *upsertColumn, rows []uint32, some []int) {
	byChunk := map[int][]member.Edit{}
	one := func(i int) {
		e := member.Edit{Row: uint16(rows[i])}
		switch u.src.Op(i) {
		case change.OpFill:
			e.Do, e.At = member.Add, u.src.Ints[i]
		case change.OpSet:
			e.Do, e.At = member.Set, u.src.Ints[i]
		case change.OpNull:
			e.Do = member.Leave
		default:
			return
		}
		c := int(rows[i] >> 16)
		byChunk[c] = append(byChunk[c], e)
	}
	if some == nil {
		for i := range rows {
			one(i)
		}
	}
	for _, i := range some {
		one(i)
	}
	for c, edits := range byChunk { // in any order: they have nothing in common
		s.editMembers(u.attr, c, edits)
	}
}

// leaveAll takes contacts that are deleted out of all static segments.
func (s *Shard) leaveAll(rows []uint32) {
	if len(s.rosters) == 0 {
		return
	}
	byChunk := map[int][]member.Edit{}
	for _, row := range rows {
		c := int(row >> 16)
		byChunk[c] = append(byChunk[c], member.Edit{Row: uint16(row), Do: member.Leave})
	}
	var in []member.Edit
	for c, edits := range byChunk {
		for k := range s.rosters {
			r := &s.rosters[k]
			if c >= len(r.parts) || r.parts[c].Len() == 0 {
				continue
			}
			in = in[:0]
			members := r.parts[c].Rows()
			for _, e := range edits {
				if members.Has(int(e.Row)) {
					in = append(in, e)
				}
			}
			if len(in) > 0 {
				s.editMembers(r.id, c, in)
			}
		}
	}
}

// dropRosters removes the static segments whose hidden attributes are not to stay.
func (s *Shard) dropRosters(stay map[schema.AttrID]schema.Type) {
	gone := func(r roster) bool { _, ok := stay[r.id]; return !ok }
	if !slices.ContainsFunc(s.rosters, gone) {
		return
	}
	s.rostersFor()
	s.rosters = slices.DeleteFunc(s.rosters, func(r roster) bool {
		if !gone(r) {
			return false
		}
		s.freeRoster(&r)
		return true
	})
}

func (s *Shard) freeRoster(r *roster) {
	for c := range r.parts {
		r.parts[c].Free(s.arena)
	}
}

// adoptColumn makes members of a hidden attribute's values, as images of before version 4 hold them.
func (s *Shard) adoptColumn(attr schema.AttrID, chunks []column.AttrChunk) {
	for c, chunk := range chunks {
		if chunk.Count() == 0 {
			continue
		}
		values := chunk.Dense(s.ChunkLen(c), nil)
		rows := values.Valid()
		if rows == nil {
			rows = s.Live(c) // nobody is missing
		}
		s.partFor(attr, c).Chunk = member.Of(s.arena, rows, values.Int)
	}
}

// rosterPartBytes is what a part takes besides its arena's memory.
const rosterPartBytes = int64(unsafe.Sizeof(rosterPart{}))

// stats returns the memory of a roster, that of its headers included.
func (r *roster) stats() AttributeStats {
	st := AttributeStats{ID: r.id, Values: int64(cap(r.parts)) * rosterPartBytes}
	for c := range r.parts {
		st.Values += r.parts[c].Bytes()
	}
	return st
}

// memberChunks returns the number of chunks of all rosters with members.
func (v *View) memberChunks() int {
	n := 0
	for k := range v.rosters {
		for c := range v.rosters[k].parts {
			if v.rosters[k].parts[c].Len() > 0 {
				n++
			}
		}
	}
	return n
}

// readMembers reads the members of one static segment in one chunk.
func (s *Shard) readMembers(r *section.Reader) error {
	d, err := r.Next(sectionMember)
	if err != nil {
		return err
	}
	id, c := schema.AttrID(d.Uint32()), d.Count(s.Chunks())
	if d.Err() == nil && (!s.schema.HidesMembers(id) || c >= s.Chunks() || !s.follows(id, c)) {
		d.Fail("members of segment attribute %d in chunk %d are out of order or of no segment", id, c)
	}
	if d.Err() != nil {
		return d.Err()
	}
	part := s.partFor(id, c)
	part.Chunk = member.Read(d, s.arena, s.ChunkLen(c))
	if err := d.End(); err != nil || s.live[c].n == s.ChunkLen(c) {
		return err
	}
	members := make([]uint64, len(s.live[c].words))
	part.Put(members)
	if kernel.AndCount(members, s.live[c].words) != part.Len() {
		d.Fail("a dead row is a member")
	}
	return d.Err()
}

// follows says whether a part of a roster lies behind all that there are.
func (s *Shard) follows(id schema.AttrID, c int) bool {
	last := len(s.rosters) - 1
	return last < 0 || s.rosters[last].id < id || s.rosters[last].id == id && len(s.rosters[last].parts) <= c
}
