package live

import (
	"encoding/binary"
	"errors"

	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Operation joins the commands of one load, merge or upload, and says what caused them. The zero value is a command on its own.
type Operation = transition.Operation

// Moved counts the transitions that an operation has caused, by segment.
type Moved map[schema.SegmentID]incremental.Count

// Add adds those of another shard.
func (m Moved) Add(other Moved) {
	for id, c := range other {
		m[id] = incremental.Count{Entered: m[id].Entered + c.Entered, Left: m[id].Left + c.Left}
	}
}

// OperationBytes is the length of an operation: its id (8 bytes), its transition.Origin, and a byte of flags.
const OperationBytes = 10

// The flags of an operation. Only a base with event feeds gets flagHistory.
const (
	flagEnds = 1 << iota
	flagHistory
)

// AppendOperation appends what ReadOperation reads.
func AppendOperation(dst []byte, op Operation) []byte {
	e := section.Encoder{B: dst}
	e.Fixed64(op.ID)
	e.Byte(byte(op.Origin()))
	var flags byte
	if op.Ends {
		flags |= flagEnds
	}
	if op.History {
		flags |= flagHistory
	}
	e.Byte(flags)
	return e.B
}

// ReadOperation returns the operation with which some bytes begin, and the rest.
func ReadOperation(b []byte) (op Operation, rest []byte, err error) {
	if len(b) < OperationBytes {
		return op, nil, errors.New("the command is shorter than its operation")
	}
	origin := transition.Origin(b[8])
	op = Operation{ID: binary.LittleEndian.Uint64(b), Cause: origin.Cause(), Silent: origin.Silent(), Ends: b[9]&flagEnds != 0, History: b[9]&flagHistory != 0}
	return op, b[OperationBytes:], nil
}

// Under returns a command as a part of an operation.
func Under(op Operation, command []byte) []byte {
	if op == (Operation{}) {
		return command
	}
	return append(AppendOperation([]byte{opUnder}, op), command...)
}

// End returns the command that ends an operation. Its result is a Moved.
func End(id uint64) []byte { return binary.LittleEndian.AppendUint64([]byte{opEnd}, id) }

// Ended returns the operation that a command of End names.
func Ended(command []byte) (id uint64, ok bool) {
	if len(command) != 9 || command[0] != opEnd {
		return 0, false
	}
	return binary.LittleEndian.Uint64(command[1:]), true
}

// End ends an operation, and records the transitions that it has held back.
func (s *Shard) End(id uint64, stamp int64) (moved Moved) {
	s.step(stamp, Operation{}, func() {
		if s.tracker != nil {
			moved = s.endOperation(id)
		}
	})
	return moved
}

// endOperation ends an operation in the tracker. Each event that it has recorded for triggers counts as an entry.
func (s *Shard) endOperation(id uint64) Moved {
	moved := Moved(s.tracker.End(id))
	moved.Add(s.events.counts[id])
	delete(s.events.counts, id)
	return moved
}

// BeginRound returns the command that the leader proposes before it computes boundaries. round is not 0.
func BeginRound(round uint64) []byte {
	return binary.LittleEndian.AppendUint64([]byte{opBeginRound}, round)
}

// EndRound returns the command that follows when some segments have got the boundaries of a round.
func EndRound(round uint64, segments []schema.SegmentID) []byte {
	e := section.Encoder{B: []byte{opEndRound}}
	e.Fixed64(round)
	e.Uint(uint64(len(segments)))
	for _, id := range segments {
		e.Uint(uint64(id))
	}
	return e.B
}

func (s *Shard) round(op byte, d *section.Decoder) error {
	round := d.Fixed64()
	segments := []schema.SegmentID(nil)
	if op == opEndRound {
		for range d.Count(d.Left()) {
			segments = append(segments, schema.SegmentID(d.Uint32()))
		}
	}
	switch err := d.End(); {
	case err != nil || s.tracker == nil:
		return err
	case op == opEndRound:
		s.tracker.EndRound(round, segments)
	default:
		s.tracker.BeginRound(round)
	}
	return nil
}

// Pending lists the reasons for which a shard is holding transitions back.
type Pending struct {
	Operations  map[uint64]int64   // the open ones, with the stamp of their last command
	Unconfirmed []schema.SegmentID // in which transitions wait for new boundaries
}

// Pending returns that of the last command. It is read only.
func (s *Shard) Pending() Pending { return *s.pending.Load() }

// Undecided is incremental.Tracker.Undecided. It waits for a command that is being applied.
func (s *Shard) Undecided(id schema.SegmentID) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tracker == nil {
		return 0
	}
	return s.tracker.Undecided(id)
}

// Waiting returns how many transitions of a segment are held back. It waits for a command that is being applied.
func (s *Shard) Waiting(id schema.SegmentID) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tracker == nil {
		return 0
	}
	return s.tracker.Waiting(id)
}
