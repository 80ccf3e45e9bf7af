package watch

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/musterdb/muster/cluster/live/changes"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

const (
	positionVersion = 1
	branchedVersion = 2 // with Position.branch
	scopedVersion   = 3 // with Position.branch and Position.scope
	noHistory       = 0
	maxPositionText = 512
)

// Position is a place in the transitions of a base. It is good for any of the base's live segments, except in the middle
// of a listing of members. Positions may be compared with ==; their text is opaque (docs/contributing/format-feed.md).
type Position struct {
	base schema.BaseID
	// liveSince is that of the base's youngest live segment. The position says nothing of a younger one's members.
	liveSince int64
	// history is the sum of the feeds' hashes at numbers. After a backup was restored, the same numbers mean other transitions.
	// It is noHistory if a feed was compacted at its number. branch, the sum of the feeds' marks of restores, is always known.
	history uint32
	branch  uint32
	groups  int                   // how many of numbers count: all of the base, or those that a listing has reached
	numbers [schema.Groups]uint64 // of the next transition of each group
	listing uint32                // 0, or a hash of the segments whose members are being listed
	listed  memberKey             // during a listing: in the group that is being listed, the members with lower keys have been listed
	scope   scope
}

// memberKey orders the members of several segments in a shard: by row, then by segment.
type memberKey uint64

func keyOfMember(row uint32, segment schema.SegmentID) memberKey {
	return memberKey(row)<<32 | memberKey(segment)
}

func (k memberKey) row() int { return int(k >> 32) }

// Listing says whether the position lies among the members of FROM START.
func (p Position) Listing() bool { return p.listing != 0 }

// listedGroup returns the group whose members are being listed. FROM START attaches each group when it reaches it. A join has them all.
func (p *Position) listedGroup() int {
	if p.scope.isJoining() {
		return p.scope.joinGroup
	}
	return p.groups - 1
}

// Shape returns that of the tables of WATCH CHANGES. The subscription only carries it.
func (p Position) Shape() changes.Shape { return p.scope.shape }

// SetShape sets what Shape returns.
func (p *Position) SetShape(shape changes.Shape) { p.scope.shape = shape }

// NumberIn returns the number of the next transition in a group of the base, and false if a listing has not reached that.
func (p Position) NumberIn(group int) (number uint64, reached bool) {
	if group < 0 || group >= p.groups {
		return 0, false
	}
	return p.numbers[group], true
}

// HasJustListed says whether a listing is in a group of the base, and has passed a row there.
func (p Position) HasJustListed(group int, row uint32, segment schema.SegmentID) bool {
	return p.Listing() && group == p.groups-1 && keyOfMember(row, segment) < p.listed
}

// Imported returns the position in a restored base that has some numbers, one for each group that it has reached. rowOf returns how
// many of the contacts below a row the last of these groups has got, and whether it has got the one in that row.
func (p Position) Imported(base schema.BaseID, numbers []uint64, rowOf func(uint32) (uint32, bool)) Position {
	to := Position{base: base, liveSince: p.liveSince, listing: p.listing}
	to.groups = copy(to.numbers[:], numbers)
	if p.Listing() {
		row, exists := rowOf(uint32(p.listed.row()))
		to.listed = keyOfMember(row, 0)
		if exists {
			to.listed = keyOfMember(row, schema.SegmentID(p.listed))
		}
	}
	return to
}

// String returns the position's text, which consists of letters, digits, - and _.
func (p Position) String() string { return string(p.Append(nil)) }

// Append appends the position's text.
func (p Position) Append(dst []byte) []byte {
	// The bytes are put together in the spare room of dst, behind the place of their text.
	const mostBytes, mostText = 256, 344
	dst = slices.Grow(dst, mostText+mostBytes)
	b := append(dst[len(dst)+mostText:len(dst)+mostText], positionVersion)
	b = binary.AppendUvarint(b, uint64(p.base))
	b = binary.AppendVarint(b, p.liveSince)
	b = binary.AppendUvarint(b, uint64(p.history))
	if p.scope.kind != fixedSegments {
		b[0] = scopedVersion
		b = p.scope.append(binary.AppendUvarint(b, uint64(p.branch)))
	} else if p.branch != 0 {
		b[0] = branchedVersion
		b = binary.AppendUvarint(b, uint64(p.branch))
	}
	b = append(b, byte(p.groups))
	for _, number := range p.numbers[:p.groups] {
		b = binary.AppendUvarint(b, number)
	}
	b = binary.AppendUvarint(b, uint64(p.listing))
	if p.listing != 0 {
		b = binary.AppendUvarint(b, uint64(p.listed))
	}
	return base64.RawURLEncoding.AppendEncode(dst, binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// ParsePosition reads what String wrote. The error is a *diag.Error.
func ParsePosition(text string) (Position, error) {
	raw, _ := base64.RawURLEncoding.DecodeString(text[:min(len(text), maxPositionText)])
	d := section.NewDecoder(raw)
	version := d.Byte()
	p := Position{base: schema.BaseID(d.Uint32()), liveSince: d.Int(), history: d.Uint32()}
	if version >= branchedVersion {
		p.branch = d.Uint32()
	}
	if version == scopedVersion {
		p.scope = readScope(d)
	}
	p.groups = d.Count(schema.Groups)
	for i := range p.groups {
		p.numbers[i] = d.Uint()
	}
	p.listing = d.Uint32()
	if p.listing != 0 {
		p.listed = memberKey(d.Uint())
	}
	// Encoding it again verifies the version, the checksum and the length at once.
	if p.groups == 0 && p.scope.kind != allSegments || p.String() != text {
		return Position{}, diag.New(diag.Invalid, diag.Span{}, "the text is not a position, or not all of one").
			WithHint("copy the position from the last line that you have handled; FROM START begins with the members instead")
	}
	return p, nil
}

// positionExpired says why there is no exact way on from a position.
func positionExpired(format string, args ...any) error {
	return diag.New(diag.PositionExpired, diag.Span{}, format, args...).
		WithHint("drop the members or rows that you hold and begin again with FROM START, or leave out FROM to go on from now")
}

func otherHistory() error {
	return positionExpired("the position follows transitions that this server does not have, as happens when a backup was restored")
}
