package engine

import (
	"bytes"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
)

// Compare answers how some rows relate to what the shard holds now. It reads a pin, so writes go on meanwhile.
func (s *Shard) Compare(q *match.Question, memory *reserve.Budget) (match.Answer, error) {
	pin, err := s.Pin()
	if err != nil {
		return match.Answer{}, err
	}
	defer pin.Release()
	view := pin.View()
	zone, err := calendar.OfBase(view.Schema().Options.TimeZone)
	if err != nil {
		return match.Answer{}, err
	}
	var contacts []uint32
	for _, part := range q.Parts() {
		rows, err := s.contactRows(view, change.ContactIDs(part))
		if err != nil {
			return match.Answer{}, err
		}
		codes := change.ContactCodes(part)
		if codes == nil {
			contacts = append(contacts, rows...)
		}
		for _, code := range codes {
			contacts = append(contacts, rows[code])
		}
	}
	return match.Shard{View: view, Zone: zone, Memory: memory}.Answer(q, contacts)
}

// lookupsPerLatch is how many contacts are looked up in one hold of the read latch, which then takes a third of a millisecond.
const lookupsPerLatch = 2048

// contactRows returns the rows that some contacts have in a pinned view, or match.NoContact. A pin has no index of ids, so
// the shard's own is asked. A contact that was created or deleted since the pin counts as absent.
func (s *Shard) contactRows(pinned *storage.View, ids *change.Strings) ([]uint32, error) {
	rows := make([]uint32, ids.Len())
	var pinnedID []byte
	for from := 0; from < len(rows); from += lookupsPerLatch {
		err := s.Read(func(now *storage.View) error {
			some := rows[from:min(from+lookupsPerLatch, len(rows))]
			now.LookupEach(ids, from, some, match.NoContact)
			if now.Commit() == pinned.Commit() {
				return nil
			}
			for i, row := range some {
				pinnedID = pinned.AppendID(pinnedID[:0], row)
				if !bytes.Equal(pinnedID, ids.At(from+i)) {
					some[i] = match.NoContact
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}
