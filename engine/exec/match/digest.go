package match

import (
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Digests count and hash the events of consecutive periods of time. If those of a file and of a base agree for a period, each of its rows has
// its own equal event, and need not be sent. A period is whole minutes, so it has all candidates that its rows have by their time.
type Digests struct {
	Shift uint8 `json:"shift"` // a period is 2^Shift minutes
	First int64 `json:"first"` // the number of the first period since 1970
	// Events and Sums have an element for each period. A sum adds up hashes of the contact, the time and the cells, so their order is lost.
	Events []int64  `json:"events"`
	Sums   []uint64 `json:"sums"`
}

// MaxDigests is how many periods a question may have.
const MaxDigests = 4096

// NewDigests returns empty ones that cover a span with at most so many periods.
func NewDigests(span Span, most int) *Digests {
	d := &Digests{}
	for d.periodOf(span.To-1)-d.periodOf(span.From) >= int64(most) {
		d.Shift++
	}
	d.First = d.periodOf(span.From)
	periods := d.Index(span.To-1) + 1
	d.Events, d.Sums = make([]int64, periods), make([]uint64, periods)
	return d
}

// IsValid says whether a shard can be asked for the same periods.
func (d *Digests) IsValid() bool {
	const maxShift = 27 // one such period has all instants of events
	return d.Shift <= maxShift && d.First >= 0 && d.First <= d.periodOf(tile.MaxTime) && len(d.Events) <= MaxDigests && len(d.Sums) == len(d.Events)
}

func (d *Digests) periodOf(ms int64) int64 { return ms / Minute >> d.Shift }

// Index returns the place of an instant's period, which may lie outside the arrays.
func (d *Digests) Index(ms int64) int { return int(d.periodOf(ms) - d.First) }

func (d *Digests) startOf(index int) int64 { return (d.First + int64(index)) << d.Shift * Minute }

// Span returns the instants of all periods.
func (d *Digests) Span() Span { return Span{d.startOf(0), d.startOf(len(d.Events))} }

// Add adds those of a shard, which have the same periods or none.
func (d *Digests) Add(other *Digests) {
	for i := range other.Events {
		d.Events[i] += other.Events[i]
	}
	for i := range other.Sums {
		d.Sums[i] += other.Sums[i]
	}
}

// Condensed returns the same digests in at most so many periods, without the empty ones at both ends. It returns nil if all are empty.
func (d *Digests) Condensed(most int) *Digests {
	var used Span
	for i, n := range d.Events {
		if n > 0 {
			used = used.Union(Span{d.startOf(i), d.startOf(i + 1)})
		}
	}
	if used.Empty() {
		return nil
	}
	out := NewDigests(used, min(most, d.Index(used.To)-d.Index(used.From)))
	for i, n := range d.Events {
		if n > 0 {
			out.Events[out.Index(d.startOf(i))] += n
			out.Sums[out.Index(d.startOf(i))] += d.Sums[i]
		}
	}
	return out
}

// RowDigester adds the rows of a file to Digests. The zero value is ready.
type RowDigester struct{ hashes, cells []uint64 }

// Add leaves out the rows outside the periods. The ID of each column is its index in the Spec.
func (r *RowDigester) Add(to *Digests, spec *Spec, part *change.Track, zone *calendar.Zone) {
	r.hashes = r.hashes[:0]
	for row, ms := range part.Times {
		r.hashes = append(r.hashes, Fold(xxh3.Hash(part.Contact(row)), uint64(ms)))
	}
	r.cells = resized(r.cells, part.Rows())
	for c, col := range spec.Columns {
		clear(r.cells)
		if i := slices.IndexFunc(part.Props, func(prop change.Column) bool { return prop.ID == uint32(c) }); i >= 0 {
			h := spec.hasher(col, zone)
			h.ofRows(r.cells, 1, &part.Props[i], part.Rows())
		}
		foldAll(r.hashes, r.cells)
	}
	for row, ms := range part.Times {
		hash := r.hashes[row]
		if spec.CompareIDs && part.EventIDs != nil {
			hash = withID(hash, part.EventIDs[row])
		}
		if i := to.Index(ms); i >= 0 && i < len(to.Events) {
			to.Events[i]++
			to.Sums[i] += hash
		}
	}
}

func foldAll(hashes, cells []uint64) {
	for i, cell := range cells[:len(hashes)] {
		hashes[i] = Fold(hashes[i], cell)
	}
}

func withID(hash, id uint64) uint64 {
	if id == 0 {
		return hash
	}
	return Fold(hash, idCell(id))
}

func resized[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// digests returns those of the stored events, for the periods in which the question has any. It only counts if the question has no sums.
func (s Shard) digests(q *Question) Digests {
	wanted := q.Digests
	out := Digests{Shift: wanted.Shift, First: wanted.First, Events: make([]int64, len(wanted.Events)), Sums: make([]uint64, len(wanted.Sums))}
	reader := eventDigester{Shard: s, spec: &q.Spec}
	for _, col := range q.Spec.Columns {
		reader.columns = append(reader.columns, q.Spec.hasher(col, s.Zone))
	}
	var memory []int64
	var indexes []uint32
	for chunk := range s.View.Events.Chunks(q.Spec.Event) {
		t := s.View.Tile(q.Spec.Event, chunk)
		if t == nil {
			continue
		}
		reader.contacts = reader.contacts[:0]
		for _, block := range t.Blocks()[t.From(wanted.startOf(0)):] {
			first, last := max(wanted.Index(block.MinTime()), 0), min(wanted.Index(block.MaxTime()), len(wanted.Events)-1)
			if first >= len(wanted.Events) {
				break
			}
			if last < first || slices.Max(wanted.Events[first:last+1]) == 0 {
				continue
			}
			times, rows := block.Times(&memory), block.Rows()
			indexes = indexes[:0]
			for e, ms := range times {
				if i := wanted.Index(ms); i >= first && i <= last && wanted.Events[i] > 0 && s.View.Alive(shardRow(chunk, rows[e])) {
					indexes = append(indexes, uint32(e))
					out.Events[i]++
				}
			}
			if len(out.Sums) == 0 || len(indexes) == 0 {
				continue
			}
			for k, hash := range reader.of(chunk, block, times, indexes) {
				out.Sums[wanted.Index(times[indexes[k]])] += hash
			}
		}
	}
	return out
}

// eventDigester hashes stored events as RowDigester hashes rows.
type eventDigester struct {
	Shard
	spec          *Spec
	columns       []hasher
	contacts      []uint64 // the hashes of the ids of a chunk, or 0 where none was needed yet; empty at its first block
	memory        tile.PropReader
	hashes, cells []uint64
	id            []byte
}

// of returns the hashes of some events of a block. They are valid until the next call.
func (r *eventDigester) of(chunk int, block tile.Block, times []int64, indexes []uint32) []uint64 {
	if len(r.contacts) == 0 {
		r.contacts = resized(r.contacts, r.View.ChunkLen(chunk))
		clear(r.contacts)
	}
	r.hashes, r.cells = resized(r.hashes, len(indexes)), resized(r.cells, len(indexes))
	rows := block.Rows()
	for k, e := range indexes {
		contact := &r.contacts[rows[e]]
		if *contact == 0 {
			r.id = r.View.AppendID(r.id[:0], uint32(chunk*schema.ChunkRows)+uint32(rows[e]))
			*contact = xxh3.Hash(r.id)
		}
		r.hashes[k] = Fold(*contact, uint64(times[e]))
	}
	for c, col := range r.spec.Columns {
		r.columns[c].ofEvents(r.cells, 1, r.property(r.spec.Event, block, col.ID, &r.memory), indexes)
		foldAll(r.hashes, r.cells)
	}
	if ids := block.IDs(); ids != nil && r.spec.CompareIDs {
		for k, e := range indexes {
			r.hashes[k] = withID(r.hashes[k], ids[e])
		}
	}
	return r.hashes
}
