package source

import (
	"bytes"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A webhook's record may have a key event_id that the mapping leaves out. That may name the event, or a concert. Either way, a record that
// comes again with all its keys and values is a retry. So the id of its event is a hash of the whole record, and no other record conflicts.

// identifiesByRecord says whether the mapping is silent on event ids.
func (m *mapping) identifiesByRecord(p *write.MappingPlan) bool {
	stmt := m.spec.stmt
	isSilent := p.EventID == nil && p.Event.IDProp == 0 && !givesIDs(stmt) && !slices.Contains(keysOf(stmt), "event_id")
	return isSilent && m.src.Kind == catalog.Webhook && m.spec.provider == nil
}

// identifyByRecord gives such ids to the events that were made of some rows.
func (m *mapping) identifyByRecord(events *change.Track, typ *schema.EventType, rows []row) {
	var text []byte
	for i := range rows {
		record := m.block.Records[rows[i].record]
		if !bytes.Contains(record, []byte(`"event_id"`)) {
			continue
		}
		if events.EventIDs == nil {
			events.EventIDs = make([]uint64, len(rows))
		}
		text = rows[i].appendTo(text[:0], record)
		events.EventIDs[i] = idOfRecord(text, rows[i].element)
	}
	if events.EventIDs == nil {
		return
	}
	events.IDCheck = &schema.IDCheck{} // the id covers all values
	for _, p := range typ.Props {
		events.IDCheck.Ignored = append(events.IDCheck.Ignored, p.ID)
	}
}

// idOfRecord returns 0 for a record without an event_id. Stored events have such ids, so the way to compute them must never change.
func idOfRecord(record []byte, element int) uint64 {
	sum, hasID := uint64(element), false
	for key, value := range children(record, span{0, len(record)}) {
		hasID = hasID || key == "event_id" && string(value.of(record)) != "null"
		if key != write.MessageMetadata { // it tells of the arrival
			sum += xxh3.HashSeed(value.of(record), xxh3.HashString(key))
		}
	}
	if !hasID {
		return 0
	}
	return max(sum, 1)
}
