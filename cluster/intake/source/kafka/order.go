package kafka

import (
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/storage/change"
)

// streams says among which records of a source the offsets decide, and not the times. Times may run backwards within a key: producers
// have different clocks, and a row of Debezium's snapshot has a later time than the state that it shows.
//
// A stream is the records of one key in one partition, or those without a key. Two keys share a partition only by chance, so their
// offsets mean nothing. But Debezium writes all keys in the order of the database's log. Shards store the hashes of streams, so the
// formula must not change.
type streams struct {
	seed            uint64
	wholePartitions bool
}

// streamsOf returns the streams for the open block of p, or nil if it was announced without positions.
func streamsOf(src *catalog.Source, p position) *streams {
	if !p.Open.Ordered {
		return nil
	}
	return &streams{
		seed:            xxh3.HashString(fmt.Sprintf("%d %s %x", src.ID, p.Topic, p.TopicID)),
		wholePartitions: src.Options[source.OptionEnvelope] != "",
	}
}

// positionOf returns the change.Position of a row; 0 if s is nil.
func (s *streams) positionOf(r row) int64 {
	if s == nil {
		return 0
	}
	key := r.key
	if s.wholePartitions {
		key = nil
	}
	return change.Position(xxh3.HashSeed(key, s.seed+uint64(r.partition)), r.offset)
}
