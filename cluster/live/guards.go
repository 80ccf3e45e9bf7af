package live

import (
	"math"
	"strconv"

	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// opGuard is followed by a command of package guard.
const opGuard = 16

// Guard returns the command that applies one of package guard to a shard's ledger.
func Guard(cmd []byte) []byte { return append([]byte{opGuard}, cmd...) }

// Guards returns what the guards of triggers keep in the shard.
func (s *Shard) Guards() *guard.Ledger { return &s.guards }

// PreviewGuards is guard.Ledger.Preview. Commands wait for it.
func (s *Shard) PreviewGuards(trigger uint64, next guard.Settings, now int64) guard.Preview {
	s.lockToChange()
	defer s.mu.Unlock()
	return s.guards.Preview(trigger, next, now, s.guarded(now))
}

// applyToData is engine.Shard.Apply, and tells the guards' ledger which contacts the change has deleted.
func (s *Shard) applyToData(ch *change.Change, stamp int64) (change.Result, error) {
	type contact struct {
		id  string
		row uint32
	}
	// The rows are looked up first, since the ids are gone afterwards.
	var deleting []contact
	for _, p := range ch.Parts {
		if p, ok := p.(*change.Delete); ok && !s.guards.Empty() {
			for i := range p.IDs.Len() {
				if row, exists := s.data.OwnView().Lookup(p.IDs.At(i)); exists {
					deleting = append(deleting, contact{string(p.IDs.At(i)), row})
				}
			}
		}
	}
	res, err := s.data.Apply(ch, stamp)
	for _, c := range deleting {
		// The change may have been refused. A row that is still alive has the same contact, since rows are reused only after a sweep.
		if !s.data.OwnView().Alive(c.row) {
			s.guards.Deleted(c.id, c.row, stamp, s.guarded(stamp))
		}
	}
	return res, err
}

// guardedShard implements guard.Shard for a shard that is applying a command, and so holds its lock.
type guardedShard struct {
	*Shard
	values *guardValues
}

func (s guardedShard) Row(id string) (uint32, bool) { return s.data.OwnView().Lookup([]byte(id)) }

func (s guardedShard) Unsettled(row uint32, segment schema.SegmentID) bool {
	return s.tracker != nil && s.tracker.Unsettled(row, segment)
}

func (s guardedShard) Withholds(row uint32, segment schema.SegmentID) bool {
	return s.tracker != nil && s.tracker.Withholds(row, segment)
}

func (s guardedShard) NextNumber() uint64 {
	f := s.Feed()
	if f == nil {
		return 0
	}
	// Next counts only published transitions, and those of the current command must be included.
	f.Flush()
	return f.Next()
}

func (s guardedShard) Zone(row uint32, attribute string, find func(string) *calendar.Zone) *calendar.Zone {
	v := s.data.OwnView()
	if v.Schema() == nil {
		return calendar.UTC
	}
	if value := s.value(row, attribute); value.Kind == schema.KindText {
		if zone := find(value.S); zone != nil {
			return zone
		}
	}
	if zone, err := bind.Zone(v.Schema()); err == nil {
		return zone
	}
	return calendar.UTC
}

// Number also reads a text, since a write may have widened the attribute after the trigger was made.
func (s guardedShard) Number(row uint32, attribute string) (int64, bool) {
	value := s.value(row, attribute)
	if value.Null() {
		return 0, false
	}
	text := value.S
	if value.Kind != schema.KindText {
		text = string(rowtext.AppendJSONValue(nil, value))
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(number) {
		return 0, false
	}
	return int64(min(max(number, math.MinInt32), math.MaxInt32)), true
}

func (s guardedShard) Failure(row uint32, attribute string) error {
	v := s.data.OwnView()
	if attribute == "" || v.Schema() == nil || int64(row) >= int64(v.Rows()) {
		return nil
	}
	return s.values.of(v, row, attribute).err
}

func (s guardedShard) RestoredBy() int64 {
	if s.Feed() == nil {
		return 0
	}
	return s.Feed().RestoredBy(s.values.clock)
}

// value returns an attribute or a named value of a row, null if there is no such row or attribute.
func (s guardedShard) value(row uint32, attribute string) schema.Value {
	v := s.data.OwnView()
	if v.Schema() == nil || int64(row) >= int64(v.Rows()) {
		return schema.Value{}
	}
	a, ok := v.Schema().Attr(attribute)
	if !ok {
		return s.values.of(v, row, attribute).value
	}
	column, place := v.Cell(a.ID, row)
	if column == nil {
		return schema.Value{}
	}
	return column.Value(place)
}
