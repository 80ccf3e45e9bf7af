package change

// A stream is a sequence of messages whose order is known without their times, such as the records of one key in a Kafka partition.
// A position is the place of a message in its stream: 23 bits of a hash of the stream, then 40 bits of an offset. 0 is no position.
// Logs and images hold positions, so the layout must never change.
const (
	offsetBits = 40
	streamBits = 23
)

// Position returns the position of an offset in the stream that has a hash. It is never 0.
func Position(stream uint64, offset int64) int64 {
	nonZero := int64(stream%(1<<streamBits-1)) + 1
	return nonZero<<offsetBits | offset&(1<<offsetBits-1)
}

// SameStream says whether two positions are of one stream. The greater is then the later.
func SameStream(a, b int64) bool { return a > 0 && a>>offsetBits == b>>offsetBits }

// PositionAt returns the position of the message of a row, or 0.
func PositionAt(p Part, row int) int64 {
	if !HasPositions(p) {
		return 0
	}
	return (*positionsOf(p))[row]
}

// HasPositions says whether the rows of a part have positions, which programs before data format 13 do not know.
func HasPositions(p Part) bool {
	positions := positionsOf(p)
	return positions != nil && *positions != nil
}

// positionsOf returns nil for a kind of part that has no positions.
func positionsOf(p Part) *[]int64 {
	if d, ok := p.(*Delete); ok {
		return &d.Positions
	}
	if m := MessagesOf(p); m != nil {
		return &m.Positions
	}
	return nil
}

// positions writes what stands before the messages or the deletions that have positions.
func (e *encoder) positions(positions []int64) {
	if positions == nil {
		return
	}
	e.byte(kindPositions)
	e.uint(uint64(len(positions)))
	e.ints(positions)
}

// partWithPositions reads positions, and the part that follows them.
func (d *decoder) partWithPositions() Part {
	positions := d.ints(d.count(MaxRows, "positions"))
	if len(d.b) == 0 || d.b[0] != kindMessages && d.b[0] != kindDeleteWithTombstone {
		d.fail("positions are followed by neither messages nor tombstones")
		return nil
	}
	p := d.part()
	if of := positionsOf(p); of != nil {
		*of = positions
	}
	return p
}
