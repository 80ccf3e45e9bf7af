package kafka

import (
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/broker"
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/engine/tabular"
)

// A block ends with the record that reaches one of these.
const (
	blockRecords = tabular.BatchRows
	blockBytes   = 4 << 20
)

// block is the records that are announced and stored together, decoded.
type block struct {
	ends   []int64 // by partition: the offset behind it
	behind int64   // offsets that the topic has behind it

	records, bytes int
	oldest         int64  // ms: the earliest time of a record, 0 if none has one
	digest         uint64 // of the places and values of its records
	rows           []row
	parked         []source.Parked
	deletedAt      map[string]int // by the key of records: the last of rows that deletes
}

// row is a record that is to be stored, or that deletes a contact.
type row struct {
	key, object []byte
	deletes     bool
}

func (b *block) full(records int) bool { return b.records >= records || b.bytes >= blockBytes }

func (b *block) add(partition int, r broker.Record, d decoded) {
	b.records++
	b.bytes += len(d.object)
	b.digest = xxh3.HashSeed(r.Value, b.digest+uint64(r.Offset)*broker.MaxPartitions+uint64(partition))
	b.oldest = earlier(b.oldest, r.Time)
	switch {
	case d.problem != "":
		b.parked = append(b.parked, source.Parked{Reason: whereAndWhy(partition, r, d), Message: string(d.object), Key: fmt.Sprint(partition, r.Offset, r.Time)})
	case d.object != nil:
		if d.deletes {
			if b.deletedAt == nil {
				b.deletedAt = map[string]int{}
			}
			b.deletedAt[string(r.Key)] = len(b.rows)
		}
		b.rows = append(b.rows, row{r.Key, d.object, d.deletes})
	}
}

func whereAndWhy(partition int, r broker.Record, d decoded) string {
	return fmt.Sprintf("the record at offset %d of partition %d: %s", r.Offset, partition, d.problem)
}

// changes returns the objects that are stored and those that name contacts to delete. It leaves out the rows that a later record
// deletes, so that the deletions can be done first.
func (b *block) changes() (stored, deleted [][]byte) {
	stored = make([][]byte, 0, len(b.rows))
	for i, r := range b.rows {
		if r.deletes {
			deleted = append(deleted, r.object)
		} else if i >= b.deletedAt[string(r.key)] {
			stored = append(stored, r.object)
		}
	}
	return stored, deleted
}
