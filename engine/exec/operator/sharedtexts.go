package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/storage/kernel"
)

// sharedTexts remembers by node code which numbers the texts of earlier shards have got, so that later shards do not read them again. It
// serves what outlasts a shard: the index of a broadcast, and the table of a partial Aggregate.
type sharedTexts struct {
	space   *nodecodes.Space
	numbers []int32 // by node code: the number plus 2, which is 1 for notFound; 0 if it is not known
	unknown []int32
}

// number sets the numbers of some codes of a dictionary. It has read do that for those which it does not know.
func (s *sharedTexts) number(held *holding, dict vector.Dictionary, codes []uint32, numbers []int32, read func([]uint32, []int32) error) error {
	e, stored := held.e, (&vector.Vector{Dict: dict}).Stored()
	nodecodes.NoteReads(stored, len(codes))
	toNode := nodecodes.Of(stored)
	if !s.covers(held, toNode) {
		return read(codes, numbers)
	}
	defer e.release(e.mark())
	places, count := e.rowList(len(codes))[:len(codes)], uint64(0)
	for i, code := range codes {
		known := s.numbers[toNode.Code(code)]
		numbers[i] = known - 2
		places[count] = uint32(i)
		count += kernel.Bit(known == 0)
	}
	unread := e.rowList(int(count))[:count]
	kernel.Take(unread, codes, places[:count])
	s.unknown = slices.Grow(s.unknown[:0], len(unread))[:len(unread)]
	if err := read(unread, s.unknown); err != nil {
		return err
	}
	for i, number := range s.unknown {
		numbers[places[i]] = number
		s.numbers[toNode.Code(unread[i])] = number + 2
	}
	s.numbers[nodecodes.None] = 0
	return nil
}

// covers makes room for the node codes of a dictionary. It is false if there are none, or they are of another numbering than the first.
func (s *sharedTexts) covers(held *holding, toNode *nodecodes.Map) bool {
	if toNode == nil || s.space != nil && s.space != toNode.Space() || int64(toNode.Len()) > held.e.Budget/256 {
		return false
	}
	s.space = toNode.Space()
	return extend(held, &s.numbers, toNode.Len()) == nil // the array only saves time
}
