package storage

import (
	"math"
	"time"
	"unsafe"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/section"
)

// WatermarkLife is for how long a shard remembers a deletion that is no erasure, and the time of an object's last message.
const WatermarkLife = 90 * 24 * time.Hour

// expirySlack is how long watermarks may outlive their time, in ms. Dropping some reads all of them, so it is done once a day at most.
const expirySlack = int64(24 * time.Hour / time.Millisecond)

// forever is the expiry of a watermark that never expires.
const forever = math.MaxInt64

// watermark says up to which instant messages about something are out of date. Its key is a hash: of a deleted contact (a
// tombstone), of a message that an erased contact had, or of an object.
type watermark struct {
	key     uint64
	time    int64 // ms
	expires int64 // ms
}

// watermarks are those of a shard.
type watermarks struct {
	// log is only appended to, so a pin keeps its state by its copy of the slice. The last entry of a key counts.
	log []watermark
	// identity is that of the log, from its first entry on.
	identity section.Version
	// index has the place of the last entry of each key. It is nil in a pin.
	index map[uint64]uint32
	// firstExpiry is the earliest expiry in the log, if that has entries.
	firstExpiry int64
	// hashKey was applied to the keys in log and index. find, get and raise take keys without it.
	hashKey change.HashKey
}

// find returns the watermark of a key.
func (w *watermarks) find(key uint64) (m watermark, ok bool) {
	if len(w.index) == 0 {
		return m, false
	}
	at, ok := w.index[w.hashKey.Apply(key)]
	if !ok {
		return m, false
	}
	return watermark{key, w.log[at].time, w.log[at].expires}, true
}

// get returns the time of a key.
func (w *watermarks) get(key uint64) (time int64, ok bool) {
	m, ok := w.find(key)
	return m.time, ok
}

// raise enters a watermark. Neither the time nor the expiry of a key ever falls.
func (w *watermarks) raise(m watermark) {
	m.key = w.hashKey.Apply(m.key)
	w.raiseKeyed(m)
}

// raiseKeyed is raise for a key to which hashKey was applied.
func (w *watermarks) raiseKeyed(m watermark) {
	if at, ok := w.index[m.key]; ok {
		old := w.log[at]
		m.time = max(m.time, old.time)
		m.expires = max(m.expires, old.expires)
		if m == old {
			return
		}
	}
	w.append(m)
}

func (w *watermarks) append(m watermark) {
	if len(w.log) == 0 {
		w.index = map[uint64]uint32{}
		w.firstExpiry = forever
		w.identity = section.NewIdentity()
	}
	w.index[m.key] = uint32(len(w.log))
	w.log = append(w.log, m)
	w.firstExpiry = min(w.firstExpiry, m.expires)
}

// needsCompaction says whether some watermarks are long expired at an instant in ms, or most of the log is superseded.
func (w *watermarks) needsCompaction(now int64) bool {
	const fewEntries = 1024
	return len(w.log) > 0 && w.firstExpiry < now-expirySlack || len(w.log) > 2*len(w.index)+fewEntries
}

// compacted returns the watermarks that count at an instant in ms, in memory of their own.
func (w *watermarks) compacted(now int64) watermarks {
	out := watermarks{hashKey: w.hashKey}
	for at, m := range w.log {
		if m.expires >= now && w.index[m.key] == uint32(at) {
			out.append(m)
		}
	}
	return out
}

// withHashKey converts watermarks that have no hash key, in memory of their own.
func (w *watermarks) withHashKey(key change.HashKey) watermarks {
	out := watermarks{hashKey: key}
	for _, m := range w.log {
		out.raise(m)
	}
	return out
}

// bytes returns about how much of the Go heap they take.
func (w *watermarks) bytes() int64 {
	const indexEntry = 24 // a key and a place, in a map that is about two thirds full
	return int64(cap(w.log))*int64(unsafe.Sizeof(watermark{})) + int64(len(w.index))*indexEntry
}

// watermarksPerSection keeps the sections of an image short.
const watermarksPerSection = 1 << 16

func (w *watermarks) sections() int {
	return (len(w.log) + watermarksPerSection - 1) / watermarksPerSection
}

func encodeWatermarks(e *section.Encoder, some []watermark) {
	e.Uint(uint64(len(some)))
	for _, m := range some {
		e.Uint(m.key)
		e.Uint(uint64(m.time))
		e.Uint(uint64(m.expires))
	}
}

// readSection appends the entries of one section.
func (w *watermarks) readSection(r *section.Reader) error {
	d, err := r.Next(sectionWatermarks)
	if err != nil {
		return err
	}
	return w.decode(d)
}

// decode appends what encodeWatermarks has written.
func (w *watermarks) decode(d *section.Decoder) error {
	for n := d.Count(watermarksPerSection); n > 0 && d.Err() == nil; n-- {
		w.append(watermark{key: d.Uint(), time: int64(d.Uint()), expires: int64(d.Uint())})
	}
	return d.End()
}
