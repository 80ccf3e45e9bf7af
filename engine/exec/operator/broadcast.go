package operator

import (
	"cmp"
	"fmt"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// The inputs that travel with a shipped subtree. An execution is the relational.Runner of its plan: it computes each input while the plan
// is placed, and keeps it for whichever operator reads it then.

// maxBroadcastBytes bounds the rows that travel with a subtree. Each worker builds an index of them.
const maxBroadcastBytes = 16 << 20

// minPartBytes is the least size at which the rows of a broadcast go on in a further part.
const minPartBytes = 64 << 10

// ComputeBroadcast is part of relational.Runner. Rows that can travel are one part. More are cut into several, so that the index
// which takes them over can free each part as it goes, and they are never held twice.
func (e *execution) ComputeBroadcast(op *relational.Broadcast) (share float64, _ error) {
	produce := e.compile(e.plan.Broadcasts[op.Number], op.Columns)
	if err := e.prepare(); err != nil {
		return 0, err
	}
	limit := e.broadcastLimit()
	last := e.newBroadcastPart(op)
	parts := []*rowStore{last}
	err := produce(func(b batch) error {
		if last.broadcastBytes() > max(limit, minPartBytes) {
			last = e.newBroadcastPart(op)
			parts = append(parts, last)
		}
		return last.add(b)
	})
	e.broadcasts[op.Number] = parts
	return float64(parts[0].broadcastBytes()) / float64(limit), err
}

// broadcastLimit returns how many bytes may travel with a subtree.
func (e *execution) broadcastLimit() int64 {
	share := e.Budget / 64
	if e.plan.HasLargeBroadcasts {
		share = e.Budget / 4
	}
	return max(1, min(maxBroadcastBytes, share))
}

// indexBytes returns about how much memory each worker needs for the broadcasts of a subtree.
func indexBytes(subtree *relational.Subtree) int64 {
	const bytesPerByteSent = 3
	sent := 0
	for _, rows := range subtree.Broadcasts {
		for _, c := range rows.Columns {
			sent += 8*len(c.Words) + len(c.Texts) + len(c.Encoded)
		}
	}
	return bytesPerByteSent * int64(sent)
}

func (e *execution) newBroadcastPart(op *relational.Broadcast) *rowStore {
	rows := e.newStore(typesOf(e.refs(op.Columns)))
	rows.travels = true
	for i := range rows.columns { // a borrowed dictionary could not travel
		if c := &rows.columns[i]; c.typ.Kind == schema.KindText {
			c.texts.interned = &internedTexts{}
		}
	}
	return rows
}

// broadcastBytes counts a word even for a row without columns, which takes one in each worker's index.
func (s *rowStore) broadcastBytes() int64 { return max(s.bytes(), 8*int64(s.rows)) }

// ComputeParameter is part of relational.Runner.
func (e *execution) ComputeParameter(id relational.ColumnID) (hasValue bool, _ error) {
	evaluate := e.computed(id)
	if err := e.prepare(); err != nil {
		return false, err
	}
	value, deferred := evaluate() // prepare has run it, and has returned any error that ends the statement
	if deferred == nil {
		e.parameters[id] = value
	}
	return deferred == nil, nil
}

func missingInput(kind string, number int) error {
	return fmt.Errorf("the %s %d of the plan was not computed before it was read", kind, number)
}

// attachInputs gives a subtree the values of its parameters and the rows of its broadcasts.
func (e *execution) attachInputs(subtree *relational.Subtree) error {
	var arguments []byte
	for _, id := range subtree.Parameters {
		value, ok := e.parameters[id]
		if !ok {
			return missingInput("parameter", int(id))
		}
		arguments = aggregate.AppendLossless(arguments, value, subtree.Types[id])
	}
	subtree.Arguments = string(arguments)
	for _, op := range relational.Leaves[*relational.Broadcast](subtree.Root) {
		parts := e.broadcasts[op.Number]
		if len(parts) != 1 {
			return missingInput("broadcast", op.Number)
		}
		subtree.Broadcasts[op.Number] = parts[0].broadcastRows()
	}
	return nil
}

// broadcast hands the rows of a Broadcast to the index of its join.
func (e *execution) broadcast(op *relational.Broadcast) producer {
	if e.shard != nil {
		return e.receivedBroadcast(op)
	}
	parts, isComputed := e.broadcasts[op.Number]
	switch {
	case !isComputed:
		e.failed = cmp.Or(e.failed, missingInput("broadcast", op.Number))
	case len(parts) == 1:
		return parts[0].produce
	case parts == nil:
		// The join stands in the plan twice, as in a subquery that is both joined and evaluated, and the other one frees the rows.
		return e.compile(e.plan.Broadcasts[op.Number], op.Columns)
	}
	e.broadcasts[op.Number] = nil
	return func(next consumer) error {
		taken := parts
		parts = nil
		if taken == nil {
			return missingInput("broadcast", op.Number)
		}
		for _, part := range taken {
			if err := part.produce(next); err != nil {
				return err
			}
			part.reset()
		}
		return nil
	}
}

// broadcastRows refers to the arrays of a store, which must not change any more.
func (s *rowStore) broadcastRows() relational.BroadcastRows {
	rows := relational.BroadcastRows{Count: s.rows}
	for _, c := range s.columns {
		column := relational.BroadcastColumn{Words: c.words, Nulls: c.nulls, Encoded: text.String(c.encoded)}
		if texts := c.texts.interned; texts != nil {
			column.Texts = text.String(texts.bytes)
			column.TextEnds = texts.ends
		}
		rows.Columns = append(rows.Columns, column)
	}
	return rows
}

// receivedBroadcast hands out such rows in a shard. All workers read the same arrays.
func (e *execution) receivedBroadcast(op *relational.Broadcast) producer {
	sent, ok := e.shard.subtree.Broadcasts[op.Number]
	if !ok {
		e.failed = cmp.Or(e.failed, missingInput("broadcast", op.Number))
	}
	rows := e.newBorrowingStore(typesOf(e.refs(op.Columns)))
	rows.rows = sent.Count
	for i, column := range sent.Columns {
		c := &rows.columns[i]
		c.words = column.Words
		c.nulls = column.Nulls
		c.encoded = text.Bytes(column.Encoded)
		c.isBoxed = column.Encoded != ""
		if c.typ.Kind == schema.KindText {
			c.texts.interned = &internedTexts{bytes: text.Bytes(column.Texts), ends: column.TextEnds}
		}
	}
	return rows.produce
}
