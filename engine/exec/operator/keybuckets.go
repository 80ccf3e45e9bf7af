package operator

import (
	"math"
	"slices"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// codeBuckets makes the buckets of a key that is a stored text, without reading any.
//
// A text that several dictionaries have has a node code, and its bucket is among the first ones. Any other has a bucket of its own
// dictionary. A range of those is read in one shard, and on its codes. Ids get their codes in the order of arrival, so it mostly lies in
// few blocks.
type codeBuckets struct {
	dicts  []*column.Dict
	maps   []*nodecodes.Map // by dictionary
	shards []*ShardScans    // likewise
	shift  int              // a bucket has 1<<shift codes
	// starts has 0 for null and the node codes, then the first bucket of each dictionary, and last the number of all.
	starts []int
	texts  *sharedKeys
}

// newCodeBuckets returns nil unless all keys are stored texts of events, and their node codes are worth making and fit the budget.
func newCodeBuckets(k *keyedScans, workers Workers) *codeBuckets {
	b := &codeBuckets{}
	if !b.findDicts(k) || len(b.dicts) == 0 {
		return nil
	}
	if len(b.dicts) > 1 && k.total <= k.fragment.rangeRows && !nodecodes.Pays(nodecodes.Missing(b.dicts), k.total) || !fastpath.On(fastpath.NodeCodes) {
		return nil
	}
	var err error
	b.maps, err = workers.NodeCodes(b.dicts)
	if err != nil { // a cancellation is met again by whatever runs instead
		return nil
	}
	b.texts = &sharedKeys{of: b, len: b.maps[0].Len()}
	if bytes := textOwnerBytes * int64(b.texts.len); bytes > k.fragment.memory.budget/4 || k.fragment.memory.Reserve(bytes) != nil {
		return nil
	}
	lengths := []int{b.texts.len}
	for _, d := range b.dicts {
		lengths = append(lengths, d.Len())
	}
	for limit := max(k.bucketCount(), 2*len(lengths)); ; b.shift++ {
		b.starts = append(b.starts[:0], 0)
		end := 1 // that of null
		for _, length := range lengths {
			end += length>>b.shift + 1
			b.starts = append(b.starts, end)
		}
		if end <= min(limit, kernel.Rows) {
			return b
		}
	}
}

// findDicts lists the dictionaries of the keys, shard by shard. Properties with the same name share one.
func (b *codeBuckets) findDicts(k *keyedScans) bool {
	for _, shard := range k.shards {
		for _, op := range k.scans {
			q := k.fragment.scans[op]
			prop, isProperty := q.Items[0].X.(*plan.Prop)
			if !isProperty || prop.T.Kind != schema.KindText || plan.IsContact(prop) {
				return false
			}
			if d := shard.view.Events.Texts(q.From, prop.ByEvent[q.From]); d != nil && !slices.Contains(b.dicts, d) {
				b.dicts = append(b.dicts, d)
				b.shards = append(b.shards, shard)
			}
		}
	}
	return len(b.dicts) < kernel.Rows/4
}

func (b *codeBuckets) isShared(r Range) bool { return int(r.first) < b.starts[1] }

// shardOf returns the shard of a range that is not shared.
func (b *codeBuckets) shardOf(r Range) *ShardScans {
	after, _ := slices.BinarySearch(b.starts, int(r.first)+1)
	return b.shards[after-2]
}

func (b *codeBuckets) fill(scratch *vector.Scratch, source *matchingRows, keys *vector.Vector) error {
	dict := slices.Index(b.dicts, keys.Stored())
	if dict < 0 {
		return errNoBuckets
	}
	first, shift, toNode := int64(b.starts[dict+1]), uint(b.shift)&31, b.maps[dict]
	buckets := source.buckets
	codes := scratch.Ints(keys)[:len(buckets)]
	// The codes of null rows may be anything, and only make the spans wider than they need be.
	lo, hi := kernel.Bounds(codes)
	source.local = bucketSpan{int32(first + max(lo, 0)>>shift), int32(min(first+hi>>shift+1, int64(b.starts[dict+2])))}
	for i, code := range codes {
		buckets[i] = uint16(first + code>>shift)
	}
	if lo >= int64(toNode.End()) {
		return nil
	}
	least, most := uint32(math.MaxUint32), uint32(0)
	for row := range scan.RowsOf(scratch.CodesIn(keys, toNode.Shared())) {
		bucket := 1 + toNode.Code(uint32(codes[row]))>>shift
		buckets[row] = uint16(bucket)
		least, most = min(least, bucket), max(most, bucket)
	}
	if most > 0 {
		source.shared = bucketSpan{int32(least), int32(most) + 1}
	}
	return nil
}

// toNodeCodes returns the keys of rows of a shared range with one dictionary for all shards.
func (b *codeBuckets) toNodeCodes(e *execution, keys values) values {
	v := keys.vector
	if v.Kind == schema.KindNull {
		return keys
	}
	codes := e.rowList(v.Len())[:v.Len()]
	for i, code := range e.scratch.Ints(v) {
		codes[i] = uint32(code)
	}
	b.maps[slices.Index(b.dicts, v.Stored())].Codes(codes, codes)
	return e.ofTexts(b.texts, codes, v.Valid)
}

// sharedKeys is the dictionary whose codes are node codes. Most statements never read its texts.
type sharedKeys struct {
	of  *codeBuckets
	len int

	find   sync.Once
	owners []textOwner // by node code
}

// textOwner is where a text is stored.
type textOwner struct{ dict, code uint32 }

const textOwnerBytes = 8

func (d *sharedKeys) Len() int      { return d.len }
func (d *sharedKeys) Lasting() bool { return false }

func (d *sharedKeys) Text(code int, buf *column.TextBuffer) []byte {
	if code == nodecodes.None { // that of a null
		return nil
	}
	d.find.Do(d.findOwners)
	owner := d.owners[code]
	return d.of.dicts[owner.dict].TextIn(buf, owner.code)
}

func (d *sharedKeys) findOwners() {
	d.owners = make([]textOwner, d.len)
	for dict, toNode := range d.of.maps {
		for code := range uint32(toNode.End()) {
			d.owners[toNode.Code(code)] = textOwner{uint32(dict), code}
		}
	}
}

// hashBuckets makes the buckets of any other key. Each range then reads all shards.
type hashBuckets struct {
	typ   plan.Type
	count int
}

func (h hashBuckets) fill(scratch *vector.Scratch, source *matchingRows, keys *vector.Vector) error {
	if !(values{vector: keys}).isWords(h.typ) {
		return errNoBuckets
	}
	source.shared = bucketSpan{1, int32(h.count)}
	if h.typ.Kind != schema.KindText {
		for i, word := range scratch.Ints(keys) {
			source.buckets[i] = h.bucketOf(uint64(word))
		}
		return nil
	}
	var buffer column.TextBuffer
	for row := range scan.RowsOf(source.rows) {
		if !keys.Null(row) {
			source.buckets[row] = h.bucketOf(xxh3.Hash(keys.Text(row, &buffer)))
		}
	}
	return nil
}

// bucketOf takes an integer, or the hash of a text. It mixes that in a way of its own. If the keys of a range had similar hashes in the
// operators' tables too, they would all crowd into one part of each table, and probing would take quadratic time.
func (h hashBuckets) bucketOf(word uint64) uint16 {
	const first, second = 0xD6E8FEB86659FD93, 0xA0761D6478BD642F
	word *= first
	word = (word ^ word>>32) * second
	return uint16(1 + word>>32*uint64(h.count-1)>>32)
}
