package population

import (
	"context"
	"math/bits"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/kernel"
)

// A key such as a telephone number hardly repeats, and a count table of all its values would be large and slow. A contact whose value
// no other contact has needs no count table: it is the only one that counts for itself. Such singles are found by a filter of hashes
// first. The filter may take a single for a shared value, which then goes through the count table, but never the other way round.

// repeatFilter is a blocked Bloom filter that counts to two. A hash has three bits in the low half of one word, which say that it
// was added, and the same three in the high half, which say that it was added again. Goroutines add to it at once.
type repeatFilter []atomic.Uint64

const (
	valuesPerWord = 3
	// singleBytes is what the search for singles takes for a contact: its hash, and its share of the filter.
	singleBytes = 8 + (8+valuesPerWord-1)/valuesPerWord
)

func (f repeatFilter) word(hash uint64) *atomic.Uint64 {
	i, _ := bits.Mul64(hash, uint64(len(f)))
	return &f[i]
}

func addedBits(hash uint64) uint64 { return 1<<(hash&31) | 1<<(hash>>5&31) | 1<<(hash>>10&31) }

// add adds hashes. Their words are read first, so that the waits for memory overlap.
func (f repeatFilter) add(hashes []uint64) {
	var read uint64
	for _, hash := range hashes {
		read += f.word(hash).Load()
	}
	runtime.KeepAlive(read)
	for _, hash := range hashes {
		word, added := f.word(hash), addedBits(hash)
		if word.Or(added)&added == added {
			word.Or(added << 32)
		}
	}
}

// repeats says whether a hash may have been added more than once.
func (f repeatFilter) repeats(hash uint64) bool {
	again := addedBits(hash) << 32
	return f.word(hash).Load()&again == again
}

// findSingles sets the singles of each chunk where that pays. Nodes of a cluster do not look for them: a value must be single
// in the whole base, and they exchange only their count tables.
func (g *same) findSingles() error {
	var valued, deciding int
	var sample values
	var sampleRows []uint64
	for i, chunks := range g.chunks {
		for k := range chunks {
			x := g.values(g.views[i], k)
			if x.coded() {
				continue
			}
			n := kernel.Count(chunks[k].valued)
			valued += n
			deciding += kernel.Count(chunks[k].deciding)
			if n > kernel.Count(sampleRows) {
				sample, sampleRows = x, chunks[k].valued
			}
		}
	}
	// If few contacts decide, the count table is small anyway.
	if g.exchange != nil || uint64(valued) <= g.few || 3*deciding < valued {
		return nil
	}
	rare, err := g.hardlyRepeats(&sample, sampleRows, valued)
	if !rare || err != nil {
		return err
	}

	bytes := int64(valued) * singleBytes
	if err := g.take(bytes); err != nil {
		return err
	}
	defer g.used.Add(-bytes)
	filter := make(repeatFilter, valued/valuesPerWord+1)
	hashes := make([][][]uint64, len(g.views))
	err = g.each(func(ctx context.Context, i int) (err error) {
		hashes[i], err = g.addHashes(ctx, filter, i)
		return err
	})
	if err != nil {
		return err
	}
	return g.each(func(_ context.Context, i int) error {
		for k, ofChunk := range hashes[i] {
			g.chunks[i][k].setSingles(filter, ofChunk)
		}
		return nil
	})
}

// hardlyRepeats guesses from some rows of a chunk whether most of the base's values are single. Shards are samples of the base. If
// every value stood twice among all, a sample of m would hold about m²/(2·all) of them twice.
func (g *same) hardlyRepeats(x *values, rows []uint64, all int) (bool, error) {
	const sampleWords = 128
	sample, err := g.hashes(g.ctx, new(reader), x, rows[:min(len(rows), sampleWords)], nil)
	slices.Sort(sample)
	repeats, repeated := 0, 0 // rows, and values
	for i := 1; i < len(sample); i++ {
		if sample[i] == sample[i-1] {
			repeats++
			repeated += int(kernel.Bit(i == 1 || sample[i] != sample[i-2]))
		}
	}
	m := len(sample)
	return 4*repeats < m && 2*all*repeated <= m*m, err
}

// hashes returns the hashes of the values of some rows that are no codes, and adds them to a filter unless that is nil.
func (g *same) hashes(ctx context.Context, r *reader, x *values, rows []uint64, filter repeatFilter) ([]uint64, error) {
	hashes := make([]uint64, 0, kernel.Count(rows))
	err := r.each(ctx, x, rows, func(b *batch, _ []uint32) error {
		for i := range b.n {
			hashes = append(hashes, g.countTable.hash(b.words[i], b.text(i)))
		}
		if filter != nil {
			filter.add(hashes[len(hashes)-b.n:])
		}
		return nil
	})
	return hashes, err
}

// addHashes adds the values of a shard to a filter, and returns their hashes by chunk. Chunks of codes have none. The texts of their
// dictionary are added once, which is enough to keep an equal text of another chunk from being single.
func (g *same) addHashes(ctx context.Context, filter repeatFilter, shard int) (hashes [][]uint64, err error) {
	hashes = make([][]uint64, len(g.chunks[shard]))
	var r reader
	dictAdded := false
	for k := range hashes {
		switch x := g.values(g.views[shard], k); {
		case !x.coded():
			hashes[k], err = g.hashes(ctx, &r, &x, g.chunks[shard][k].valued, filter)
		case !dictAdded:
			dict := x.col.Dict()
			for code := range uint32(dict.Len()) {
				filter.add([]uint64{g.countTable.hash(0, text.Bytes(dict.Text(code)))})
			}
			dictAdded = true
		}
		if err != nil {
			return nil, err
		}
	}
	return hashes, nil
}

// setSingles takes the hashes of the chunk's rows with a value, or nil if it has codes. It overwrites them.
func (c *sameChunk) setSingles(filter repeatFilter, hashes []uint64) {
	if len(hashes) == 0 {
		return
	}
	c.singles = make([]uint64, len(c.valued))
	// The filter is read in a loop of its own, in which the waits for memory overlap.
	for i, hash := range hashes {
		hashes[i] = kernel.Bit(!filter.repeats(hash))
	}
	for k, rows := range c.valued {
		var singles uint64
		n := bits.OnesCount64(rows)
		for _, isSingle := range hashes[:n] {
			singles |= rows & -rows & -isSingle
			rows &= rows - 1
		}
		c.singles[k] = singles
		hashes = hashes[n:]
	}
}

// shared returns those of some rows of the chunk that are not single, in memory of their own.
func (c *sameChunk) shared(rows []uint64) []uint64 {
	rows = slices.Clone(rows)
	if c.singles != nil {
		kernel.AndNot(rows, c.singles)
	}
	return rows
}
