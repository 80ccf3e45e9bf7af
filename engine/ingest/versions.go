package ingest

import (
	"math"

	"github.com/musterdb/muster/storage/change"
)

// versionTimes returns the change.Messages.Times that the option time gives the rows, or nil without that option. The shards decide by
// these which of two versions of a contact or an object counts (storage/order.go). A row whose time cannot be read is rejected.
func (t *mappedBatch) versionTimes() []int64 {
	if t.m.version == nil {
		return nil
	}
	column := t.column(t.m.version)
	times := make([]int64, t.b.Rows)
	for i := range times {
		times[i] = math.MaxInt64 // a shard takes no time later than that of the write
		if column.Op(i) == change.OpSet {
			times[i] = max(column.Ints[i], 1) // 0 means that a row has no time
		}
	}
	return times
}

// versionsOfContacts returns the messages of rows of contacts with such times, which may be nil.
func (t *mappedBatch) versionsOfContacts(times []int64) change.Messages {
	if times == nil {
		return change.Messages{}
	}
	return change.Messages{Times: times, AreVersions: true, VersionAttr: uint32(t.m.plan.VersionAttr)}
}
