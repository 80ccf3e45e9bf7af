package node

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// encodedWrite is the commands of one write, by group. A small write has a command of a row or two for most groups, so the memory
// for these is used again.
type encodedWrite struct {
	parts    []*groupWrite      // into storage
	commands []replica.Proposal // of all parts, in their order
	rows     []int              // of each command
	leftOut  Written            // the rows that are in no command
	short    bool               // some group gets few rows

	storage  [schema.Groups]groupWrite
	payloads []byte // never grows, since commands point into it
}

// pooledPayloadBytes is enough for the payloads of a batch of a hundred events.
const pooledPayloadBytes = 8 << 10

var encodedWrites = sync.Pool{New: func() any { return &encodedWrite{payloads: make([]byte, 0, pooledPayloadBytes)} }}

func newEncodedWrite() *encodedWrite { return encodedWrites.Get().(*encodedWrite) }

// recycle is called when all parts have ended. The log has its own copy of the payloads then.
func (w *encodedWrite) recycle() {
	clear(w.storage[:len(w.parts)])
	clear(w.commands)
	w.parts = w.parts[:0]
	w.commands = w.commands[:0]
	w.rows = w.rows[:0]
	w.leftOut = Written{}
	w.short = false
	w.payloads = w.payloads[:0]
	encodedWrites.Put(w)
}

// keep returns a copy of a payload that lasts as long as the write.
func (w *encodedWrite) keep(payload []byte) []byte {
	from := len(w.payloads)
	if len(payload) > cap(w.payloads)-from {
		return slices.Clone(payload)
	}
	w.payloads = append(w.payloads, payload...)
	return slices.Clip(w.payloads[from:])
}

func (w *encodedWrite) addCommand(cmd replica.Proposal, rows int) {
	w.commands = append(w.commands, cmd)
	w.rows = append(w.rows, rows)
}

// addPart adds the request for a group, which has the commands that were added since the last one.
func (w *encodedWrite) addPart(group groupID, req writeRequest) {
	part := &w.storage[len(w.parts)]
	part.Group = group
	part.Request = req
	w.parts = append(w.parts, part)
}

// outcome adds up what the parts have done.
func (w *encodedWrite) outcome() (Written, error) {
	total := w.leftOut
	var errs []error
	rows := w.rows
	for _, part := range w.parts {
		for k := range part.answer.Outcomes {
			total.count(&part.answer.Outcomes[k], rows[k])
		}
		rows = rows[len(part.Request.Commands):]
		if part.err != nil {
			errs = append(errs, part.err)
		}
	}
	return total, firstError(errs)
}
