package fsm

import (
	"cmp"
	"context"
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// The replicas of a data group compare these hashes, also while they run different releases. What goes into them, here, in
// feed.Feed.Hash and in package storage, can change only with a version of the cluster.

var _ replica.Hasher = (*Machine)(nil)

// QuickHash covers all transitions of live segments that the group has derived, also those that have expired.
func (m *Machine) QuickHash() (sum uint64) {
	for base, l := range m.AllLive() {
		if f := l.Feed(); f != nil {
			sum += hashInBase(base, f.Hash())
		}
	}
	return sum
}

// PinForHash pins every shard.
func (m *Machine) PinForHash() (replica.HashPin, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	pins := &hashPins{machine: m, byBase: map[schema.BaseID]*engine.Pin{}}
	for base, s := range m.shards {
		pin, err := s.Pin()
		if err != nil {
			pins.Release()
			return nil, err
		}
		pins.byBase[base] = pin
	}
	return pins, nil
}

// hashPins are the shards of a group at a hash mark.
type hashPins struct {
	machine *Machine
	byBase  map[schema.BaseID]*engine.Pin
}

// Sum covers the contacts of all bases, with their attributes, events and objects.
func (pins *hashPins) Sum(ctx context.Context) (sum uint64, err error) {
	m := pins.machine
	kept := map[schema.BaseID]*storage.PartHashes{}
	for base, pin := range pins.byBase {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		hashes := cmp.Or(m.partHashes[base], new(storage.PartHashes))
		sum += hashInBase(base, hashes.Sum(pin.View()))
		if pin.ShardBytes() >= m.cfg.LargeShardBytes {
			kept[base] = hashes
		}
	}
	m.partHashes = kept
	return sum, nil
}

// Release unpins the shards.
func (pins *hashPins) Release() {
	for _, pin := range pins.byBase {
		pin.Release()
	}
}

// hashInBase ties a hash to its base, so that those of all bases can be added in any order.
func hashInBase(base schema.BaseID, hash uint64) uint64 {
	return xxh3.HashSeed(binary.LittleEndian.AppendUint64(nil, hash), uint64(base))
}
