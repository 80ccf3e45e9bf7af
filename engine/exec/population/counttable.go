package population

import (
	"bytes"
	"math/bits"
	"runtime"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/internal/scan"
)

// countTable counts rows by a value that is a word or a text, and is filled by many goroutines at once. It is cut in
// stripes by the hash of the value, each with a lock of its own, and grows stripe by stripe.
type countTable struct {
	texts   bool
	take    func(bytes int64) error
	stripes [stripes]stripe
	filter  []uint64 // made by seal: two bits of one word for the hash of each value
}

const (
	stripeBits = 6
	stripes    = 1 << stripeBits
)

// stripe is an open-addressing table of values and their numbers of rows.
type stripe struct {
	mu    sync.Mutex
	index []uint32 // number + 1, 0 for free; the length is a power of two
	word  []uint64 // by number: the word, or the hash of the text
	n     []uint32 // by number: rows
	end   []uint64 // by number: where the text ends
	text  []byte
}

// valueBytes is what a value takes beside its text, and while slices grow.
const valueBytes = 32

// hashWord spreads the words of near values.
func hashWord(w uint64) uint64 {
	hi, lo := bits.Mul64(w^0x9e3779b97f4a7c15, 0xd6e8feb86659fd93)
	return hi ^ lo
}

// hash returns the hash of a value, of which one of word and text is used.
func (t *countTable) hash(word uint64, text []byte) uint64 {
	if t.texts {
		return xxh3.Hash(text)
	}
	return hashWord(word)
}

// together is how many values are looked up side by side.
const together = 64

// batch is up to `together` values: words, or texts that lie one behind the other.
type batch struct {
	n      int
	words  [together]uint64 // of a text its hash, once it is looked up
	hashes [together]uint64
	ends   [1 + together]int32 // text i is texts[ends[i]:ends[i+1]]
	texts  []byte
}

func (b *batch) text(i int) []byte { return b.texts[b.ends[i]:b.ends[i+1]] }

// seal ends the adding. Its filter takes two to four bytes a value, which valueBytes allows for.
func (t *countTable) seal() {
	t.filter = make([]uint64, max(1<<bits.Len(uint(t.size()))/4, 1))
	for i := range t.stripes {
		for _, h := range t.stripes[i].word {
			if !t.texts {
				h = hashWord(h)
			}
			t.filter[h&uint64(len(t.filter)-1)] |= filterBits(h)
		}
	}
}

func filterBits(hash uint64) uint64 { return 1<<(hash>>52&63) | 1<<(hash>>46&63) }

// rowsOf sets out[i] to how many rows a sealed count table has with value i. Little of a large count table is in the processor's cache, so
// each step is taken for all values before the next one, and their waits for memory overlap.
func (t *countTable) rowsOf(b *batch, out *[together]uint32) {
	hashes := b.hashes[:b.n]
	for i := range hashes {
		if t.texts {
			hashes[i] = xxh3.Hash(b.text(i))
			b.words[i] = hashes[i]
		} else {
			hashes[i] = hashWord(b.words[i])
		}
	}
	var likely uint64
	for i, h := range hashes {
		missing := filterBits(h) &^ t.filter[h&uint64(len(t.filter)-1)]
		likely |= ^(missing | -missing) >> 63 << (i & 63)
	}
	clear(out[:])
	for i := range scan.BitsOf(likely) {
		out[i] = t.stripeOf(hashes[i]).first(hashes[i])
	}
	read := uint64(0)
	for i := range scan.BitsOf(likely) {
		read += t.stripeOf(hashes[i]).warm(out[i])
	}
	runtime.KeepAlive(read)
	for i := range scan.BitsOf(likely) {
		s := t.stripeOf(hashes[i])
		k, ok := s.find(hashes[i], b.words[i], b.text(i))
		if out[i] = 0; ok {
			out[i] = s.n[k]
		}
	}
}

func (t *countTable) stripeOf(hash uint64) *stripe { return &t.stripes[hash>>(64-stripeBits)] }

// size returns the number of values. Nothing may be added meanwhile.
func (t *countTable) size() (n int) {
	for i := range t.stripes {
		n += len(t.stripes[i].n)
	}
	return n
}

// first returns what the index has at the place where the search for a hash begins.
func (s *stripe) first(h uint64) uint32 {
	if len(s.index) == 0 {
		return 0
	}
	return s.index[h&uint64(len(s.index)-1)]
}

// warm reads what is kept of the value that an entry of the index names, so that it is near when it is compared.
func (s *stripe) warm(entry uint32) (read uint64) {
	if len(s.word) == 0 {
		return 0
	}
	i := max(entry, 1) - 1
	if read = s.word[i] + uint64(s.n[i]); s.end != nil && s.end[i] > 0 {
		read += uint64(s.text[s.end[i]-1])
	}
	return read
}

// find returns the number of a value, or the place of the index where it belongs.
func (s *stripe) find(h, word uint64, text []byte) (at uint32, ok bool) {
	if len(s.index) == 0 {
		return 0, false
	}
	mask := uint64(len(s.index) - 1)
	for at := h & mask; ; at = (at + 1) & mask {
		i := s.index[at]
		if i == 0 {
			return uint32(at), false
		}
		if s.word[i-1] == word && (s.end == nil || bytes.Equal(s.at(i-1), text)) {
			return i - 1, true
		}
	}
}

func (s *stripe) at(i uint32) []byte {
	from := uint64(0)
	if i > 0 {
		from = s.end[i-1]
	}
	return s.text[from:s.end[i]]
}

// add adds rows with a value, under the stripe's lock, and returns the bytes by which the stripe grew.
func (s *stripe) add(h, word uint64, text []byte, texts bool, rows uint32) int64 {
	if 4*(len(s.word)+1) > 3*len(s.index) {
		s.grow(texts)
	}
	i, ok := s.find(h, word, text)
	if ok {
		s.n[i] += rows
		return 0
	}
	s.word, s.n = append(s.word, word), append(s.n, rows)
	if texts {
		s.text = append(s.text, text...)
		s.end = append(s.end, uint64(len(s.text)))
	}
	s.index[i] = uint32(len(s.word))
	return valueBytes + int64(len(text))
}

func (s *stripe) grow(texts bool) {
	s.index = make([]uint32, max(64, 2*len(s.index)))
	mask := uint64(len(s.index) - 1)
	for i, w := range s.word {
		if !texts {
			w = hashWord(w)
		}
		at := w & mask
		for s.index[at] != 0 {
			at = (at + 1) & mask
		}
		s.index[at] = uint32(i + 1)
	}
}

// filler adds rows to a count table, some at a time for each stripe. It is of one goroutine.
type filler struct {
	*countTable
	waiting [stripes][]waiting
	text    [stripes][]byte // of those values, one behind the other
}

type waiting struct {
	hash, word uint64
	size, rows uint32
}

// A stripe's lock is taken for so many values, or so many bytes of their texts.
const (
	atOnce      = 128
	bytesAtOnce = 8 << 10
)

// add adds rows with a value.
func (f *filler) add(word uint64, text []byte, rows uint32) error {
	if !f.texts {
		text = nil
	}
	h := f.hash(word, text)
	i := h >> (64 - stripeBits)
	if f.texts {
		word, f.text[i] = h, append(f.text[i], text...)
	}
	f.waiting[i] = append(f.waiting[i], waiting{h, word, uint32(len(text)), rows})
	if len(f.waiting[i]) < atOnce && len(f.text[i]) < bytesAtOnce {
		return nil
	}
	return f.flushStripe(int(i))
}

// flush adds what is waiting.
func (f *filler) flush() error {
	for i := range f.waiting {
		if err := f.flushStripe(i); err != nil {
			return err
		}
	}
	return nil
}

func (f *filler) flushStripe(i int) error {
	s := &f.stripes[i]
	s.mu.Lock()
	defer s.mu.Unlock()
	var entries [atOnce]uint32
	for k, w := range f.waiting[i] {
		entries[k] = s.first(w.hash)
	}
	read := uint64(0)
	for _, entry := range entries[:len(f.waiting[i])] {
		read += s.warm(entry)
	}
	runtime.KeepAlive(read)
	grew, text := int64(0), f.text[i]
	for _, w := range f.waiting[i] {
		grew += s.add(w.hash, w.word, text[:w.size], f.texts, w.rows)
		text = text[w.size:]
	}
	f.waiting[i], f.text[i] = f.waiting[i][:0], f.text[i][:0]
	return f.take(grew)
}
