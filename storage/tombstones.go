package storage

import (
	"cmp"
	"encoding/binary"
	"math"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A deleted contact leaves a tombstone, and rows of messages that are not newer than it are dropped before they can create the
// contact again. Objects have watermarks of the same kind, against messages that are older than their last one.

// DeletedAt returns the time of a contact's tombstone in ms. The view must be the shard's own.
func (v *View) DeletedAt(id []byte) (time int64, ok bool) {
	return v.watermarks.get(change.TombstoneKey(id))
}

// WasErased says whether a contact has a lasting tombstone. The view must be the shard's own.
func (v *View) WasErased(id []byte) bool {
	tombstone, deleted := v.watermarks.find(change.TombstoneKey(id))
	return deleted && tombstone.expires == forever
}

// HashKey returns the key of the shard's tombstones. It is zero until the first erasure in the base.
func (v *View) HashKey() change.HashKey { return v.watermarks.hashKey }

// AppendErasedKeys appends the change.TombstoneKey of each contact that WasErased, under the HashKey. Some may occur twice.
func (v *View) AppendErasedKeys(keys []uint64) []uint64 {
	for _, m := range v.watermarks.log {
		if m.expires == forever {
			keys = append(keys, m.key)
		}
	}
	return keys
}

// LatestErasure returns the time of the latest lasting tombstone in ms, or 0.
func (v *View) LatestErasure() (time int64) {
	for _, m := range v.watermarks.log {
		if m.expires == forever && m.time < forever {
			time = max(time, m.time)
		}
	}
	return time
}

// HasWatermarks says whether any message can be Erased.
func (v *View) HasWatermarks() bool { return len(v.watermarks.log) > 0 }

// Erased says whether a message is from before its contact's deletion: by when it was made at the earliest, in ms, or by its id
// unless that is 0. The view must be the shard's own.
func (v *View) Erased(contact []byte, earliest int64, message uint64) bool {
	key := change.TombstoneKey(contact)
	deletedAt, deleted := v.watermarks.get(key)
	if !deleted || earliest <= deletedAt {
		return deleted
	}
	// A message without a time of its own looks new each time, so only its id can tell that it was erased.
	_, known := v.watermarks.get(messageKey(key, message))
	return message != 0 && known
}

// ErasedRow says whether the shard drops a row of a part with Messages.Earliest. The view must be the shard's own.
func (v *View) ErasedRow(part change.Part, row int) bool {
	contact, earliest, id := change.MessageAt(part, row)
	return v.ErasedMessage(contact, earliest, id, change.PositionAt(part, row), change.MessagesOf(part).MayRepeat)
}

// ErasedMessage is Erased with its exceptions. One is FollowsDeletion. The other is a message that may repeat, of a person who has come
// back: the same opt-out must count again.
func (v *View) ErasedMessage(contact []byte, earliest int64, id uint64, position int64, mayRepeat bool) bool {
	if !v.Erased(contact, earliest, id) || v.FollowsDeletion(contact, position) {
		return false
	}
	_, exists := v.Lookup(contact)
	return !mayRepeat || !exists || v.Erased(contact, earliest, 0)
}

// FollowsDeletion says whether a message comes after its contact's deletion in the stream that deleted it. It then counts even if
// it is Erased by its time. That never holds against an erasure. The view must be the shard's own.
func (v *View) FollowsDeletion(contact []byte, position int64) bool {
	tombstone, deleted := v.watermarks.find(change.TombstoneKey(contact))
	if !deleted {
		return false
	}
	deletion, _ := v.watermarks.get(positionKey(tombstone.key, tombstone.time))
	return tombstone.expires != forever && change.SameStream(position, deletion) && position > deletion
}

// positionKey returns the key of the watermark that has, in place of a time, the position of the deletion that left a tombstone.
// It depends on the tombstone's time, so a newer deletion begins without a position.
func positionKey(contact uint64, deletedAt int64) uint64 {
	var time [8]byte
	binary.LittleEndian.PutUint64(time[:], uint64(deletedAt))
	return xxh3.HashSeed(time[:], ^contact)
}

// messageKey returns the key of the watermark of one message, or one event, of a contact.
func messageKey(contact, message uint64) uint64 {
	var id [8]byte
	binary.LittleEndian.PutUint64(id[:], message&messageIDMask)
	return xxh3.HashSeed(id[:], contact)
}

// objectKey returns the key of the watermark of an object.
func objectKey(contact []byte, typ schema.EventID, object []byte) uint64 {
	return xxh3.HashSeed(object, change.TombstoneKey(contact)+uint64(typ))
}

// expiryAfter returns when a watermark expires that is entered at a stamp.
func expiryAfter(stamp int64) int64 { return stamp + WatermarkLife.Milliseconds() }

// current returns the parts of a change without the rows that are out of date by a precondition or a watermark.
func (p *Prepared) current(parts []change.Part) []change.Part {
	var kept []change.Part // nil while it would equal the parts so far
	for i, part := range parts {
		rest := p.withoutStale(part, len(parts) == 1)
		if rest != nil {
			rest = p.withoutErased(rest)
		}
		if objects, ok := rest.(*change.Objects); ok {
			rest = p.withoutOutdated(objects)
		}
		if rest != part && kept == nil {
			kept = append(make([]change.Part, 0, len(parts)), parts[:i]...)
		}
		if rest != nil && kept != nil {
			kept = append(kept, rest)
		}
	}
	if kept == nil {
		return parts
	}
	return kept
}

// withoutErased returns a part without the rows whose messages are not newer than the tombstones of their contacts; nil if none is left.
func (p *Prepared) withoutErased(part change.Part) change.Part {
	messages := change.MessagesOf(part)
	if messages == nil || messages.Earliest == nil || len(p.s.watermarks.log) == 0 {
		return part
	}
	return change.Filter(part, func(row int) bool {
		erased := p.s.ErasedRow(part, row)
		if erased {
			p.dropped.Erased++
		}
		return !erased
	})
}

// withoutOutdated returns a part without the rows whose objects were written later than their messages; nil if none is left.
// A statement raises only the watermarks that there are, so objects that no source writes cost nothing. Messages without
// times leave them alone.
func (p *Prepared) withoutOutdated(c *change.Objects) change.Part {
	timed := c.Messages.Times != nil
	if !timed && (c.Messages.Any() || len(p.s.watermarks.log) == 0) {
		return c
	}
	return change.Filter(c, func(row int) bool {
		key := objectKey(c.Contact(row), c.Event, c.Objects.At(row))
		written, known := p.raised.get(key)
		if !known {
			written, known = p.s.watermarks.get(key)
		}
		time := c.Stamp
		if timed {
			time = min(c.Messages.Times[row], c.Stamp)
		}
		if timed && known && time < written {
			p.dropped.Outdated++
			return false
		}
		if timed || known {
			p.raised.raise(watermark{key, time, expiryAfter(c.Stamp)})
		}
		return true
	})
}

// leaveTombstone enters the tombstone of element i of a Delete. It does so whether or not the contact exists: its first message
// may still be on its way.
func (p *Prepared) leaveTombstone(c *change.Delete, i int) {
	id := c.IDs.At(i)
	tombstone := watermark{change.TombstoneKey(id), c.Stamp, expiryAfter(c.Stamp)}
	if c.Times != nil {
		tombstone.time = min(c.Times[i], c.Stamp)
	}
	if c.Tombstone == change.LastingTombstone {
		tombstone.expires = forever
		for _, message := range append(p.s.RecentIDs(id), c.MergedIDs...) {
			p.raised.raise(watermark{messageKey(tombstone.key, message), math.MaxInt64, expiryAfter(c.Stamp)})
		}
	}
	p.notePosition(tombstone, change.PositionAt(c, i))
	p.raised.raise(tombstone)
}

// notePosition keeps the position of a deletion for as long as the contact's tombstone is owed to that stream alone.
func (p *Prepared) notePosition(tombstone watermark, position int64) {
	deletedAt, deleted := p.watermark(tombstone.key)
	if !deleted || tombstone.time > deletedAt {
		if position != 0 {
			p.raised.raise(watermark{positionKey(tombstone.key, tombstone.time), position, tombstone.expires})
		}
		return
	}
	key := positionKey(tombstone.key, deletedAt)
	previous, known := p.watermark(key)
	if !known {
		return
	}
	if !change.SameStream(position, previous) {
		position = math.MaxInt64 // no message follows that, so times decide
	}
	p.raised.raise(watermark{key, position, tombstone.expires})
}

// watermark returns the time that a key has after the parts that are prepared so far.
func (p *Prepared) watermark(key uint64) (time int64, ok bool) {
	stored, isStored := p.s.watermarks.get(key)
	raised, isRaised := p.raised.get(key)
	if !isRaised || isStored && stored > raised {
		return stored, isStored
	}
	return raised, true
}

// erasedEventIDs is how many of an erased contact's newest events are remembered by their ids.
const erasedEventIDs = 256

// RecentIDs returns the ids of a contact's last messages and events.
func (v *View) RecentIDs(contact []byte) []uint64 {
	row, ok := v.Lookup(contact)
	if !ok {
		return nil
	}
	ids := v.MessageIDs(row)
	events := v.Events.Timeline(nil, row)
	for _, e := range events[max(0, len(events)-erasedEventIDs):] {
		if all := e.Block.IDs(); all != nil && all[e.Index] != 0 {
			ids = append(ids, all[e.Index])
		}
	}
	return ids
}

func (p *Prepared) tombstones(c *change.Tombstones) {
	for i, key := range c.Keys {
		p.raised.raise(watermark{key, c.Times[i], forever})
	}
}

func (p *Prepared) setHashKey(key change.HashKey) {
	if current := cmp.Or(p.rewritten, &p.s.watermarks); current.hashKey.IsZero() {
		p.rewritten = new(current.withHashKey(key))
	}
}
