package kafka

import (
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/engine/tabular"
)

// A block ends with the record that reaches one of these limits.
const (
	blockRecords = tabular.BatchRows
	blockBytes   = 4 << 20
)

// block is a run of decoded records that are announced and stored together.
type block struct {
	ends []int64 // by partition: the offset after the block
	lag  int64   // how many offsets the topic has after the block
	// caughtUp is position.CaughtUp once the block is stored, or 0.
	caughtUp int64

	records, bytes int
	oldest         int64  // ms: the earliest time of a record, 0 if none has one
	digest         uint64 // of the partitions, offsets and values of its records
	rows           []row
	parked         []source.Parked
	skipped        int
	deletedAt      map[string]int // by record key: the index in rows of its last deletion
	columns        []string       // of the upstream table, as of the last deletion
	// keyChanges has the changed primary keys, which merge contacts. A key change ends its block: a replay repeats the merge, which must
	// not pick up a later row under the old key. Only a block that an older release has announced can have several.
	keyChanges []decoded
}

// row is a record to be stored, or a deletion.
type row struct {
	key, object []byte
	keyRecord   []byte
	time        int64
	deletes     bool
	partition   int
	offset      int64
}

func (b *block) full(records int) bool {
	return b.records >= records || b.bytes >= blockBytes || len(b.keyChanges) > 0
}

// add appends a decoded record. Records that produce nothing count in the digest too.
func (b *block) add(partition int, r broker.Record, d decoded) {
	b.records++
	b.bytes += max(len(d.object), d.size)
	b.digest = xxh3.HashSeed(r.Value, b.digest+uint64(r.Offset)*broker.MaxPartitions+uint64(partition))
	b.oldest = earlier(b.oldest, r.Time)
	switch {
	case d.problem != "":
		b.parked = append(b.parked, source.Parked{Reason: whereAndWhy(partition, r, d), Message: string(d.object), Key: fmt.Sprint(partition, r.Offset, r.Time)})
	case d.skipped:
		b.skipped++
	case d.newKey != nil:
		b.keyChanges = append(b.keyChanges, d)
	case d.object != nil:
		if d.deletes {
			if b.deletedAt == nil {
				b.deletedAt = map[string]int{}
			}
			b.deletedAt[string(r.Key)] = len(b.rows)
			b.columns = d.columns
		}
		b.rows = append(b.rows, row{r.Key, d.object, d.keyRecord, d.time, d.deletes, partition, r.Offset})
	}
}

func whereAndWhy(partition int, r broker.Record, d decoded) string {
	return fmt.Sprintf("the record at offset %d of partition %d: %s", r.Offset, partition, d.problem)
}

// changes splits the block into writes and deletions. It drops each row that a later record of the block deletes, so that running all
// deletions first has the same result as the order of the topic. If order is nil, the rows get no positions.
func (b *block) changes(order *streams) (stored, deleted source.Block) {
	stored = source.Block{Records: make([][]byte, 0, len(b.rows)), Parked: b.parked, Skipped: b.skipped}
	deleted = source.Block{Columns: b.columns}
	for i, r := range b.rows {
		switch {
		case r.deletes:
			deleted.Records = append(deleted.Records, r.object)
			deleted.Times = append(deleted.Times, r.time)
			deleted.Positions = append(deleted.Positions, order.positionOf(r))
		case i >= b.deletedAt[string(r.key)]:
			stored.Records = append(stored.Records, r.object)
			stored.Times = append(stored.Times, r.time)
			stored.Positions = append(stored.Positions, order.positionOf(r))
			if r.keyRecord != nil {
				stored.Keys = append(stored.Keys, r.keyRecord)
			}
		}
	}
	return stored, deleted
}
