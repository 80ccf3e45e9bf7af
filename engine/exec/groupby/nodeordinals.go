package groupby

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/storage/column"
)

// nodeOrdinals has the ordinals that earlier shards found for the texts that this shard has too. The zero value has none.
type nodeOrdinals struct {
	codes *nodecodes.Map
	known []int32 // by node code: the ordinal plus 1, or 0; it may be too short for the newest codes
}

// ordinalsOf says what a text is mapped to.
type ordinalsOf struct {
	role  textRole
	index int // of the term or the aggregate
}

type textRole uint8

const (
	termValue textRole = iota
	termInput          // the term is a function of the text
	aggregateValue
)

// nodeOrdinals returns those of a stored dictionary, which may be nil. A chunk table does not last long enough to have any.
func (g *grouper) nodeOrdinals(of ordinalsOf, d *column.Dict) nodeOrdinals {
	isInResult := g.table == g.result || of.role == termValue && g.terms[of.index].isCoded
	codes := nodecodes.Of(d)
	if codes == nil || !isInResult {
		return nodeOrdinals{}
	}
	type key struct {
		ordinalsOf
		space *nodecodes.Space
	}
	return nodeOrdinals{codes, g.result.Memo(key{of, codes.Space()}, codes.Len())}
}

// recall returns the ordinal plus 1 for a code of the shard, or 0.
func (o nodeOrdinals) recall(code uint32) int32 {
	if shared := o.codes.Code(code); int(shared) < len(o.known) {
		return o.known[shared]
	}
	return 0
}

// recallAll sets each element of a new array by code as recall does.
func (o nodeOrdinals) recallAll(known []int32) {
	for code := range known[:min(len(known), o.codes.End())] {
		known[code] = o.recall(uint32(code))
	}
}

func (o nodeOrdinals) record(code uint32, ordinal int32) {
	if shared := o.codes.Code(code); shared != nodecodes.None && int(shared) < len(o.known) {
		o.known[shared] = ordinal + 1
	}
}

// intern sets ordinals[row] for rows with different texts. It passes those that no earlier shard has had to onMiss.
func (o nodeOrdinals) intern(g *grouper, ordinals []int32, v *vector.Vector, rows []uint32, onMiss internFunc) error {
	nodecodes.NoteReads(v.Stored(), len(rows))
	if o.known == nil {
		return onMiss(rows)
	}
	defer g.w.Release(g.w.Mark())
	codes := vector.Buffer[uint32](&g.w.Scratch, len(rows))
	missed := vector.Buffer[uint32](&g.w.Scratch, len(rows))
	v.TakeCodes(codes, rows)
	for i, row := range rows {
		ordinals[row] = o.recall(codes[i]) - 1
	}
	missed = unresolvedRows(missed, ordinals, rows)
	if len(missed) == 0 {
		return nil
	}
	if err := onMiss(missed); err != nil {
		return err
	}
	v.TakeCodes(codes[:len(missed)], missed)
	for i, row := range missed {
		o.record(codes[i], ordinals[row])
	}
	return nil
}
