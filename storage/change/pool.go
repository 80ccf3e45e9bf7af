package change

import (
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
)

// Texts that repeat are worth a dictionary in the change: on their way each is split, checked and looked up once for
// each change and not once for each row. Of texts that hardly repeat the first thousand or two tell.
const (
	poolLeast = 256  // texts; fewer are not worth it
	poolSpare = 1024 // how many different texts there may be beyond a quarter of those seen
)

// Pooler gives columns dictionaries. It is not for concurrent use.
type Pooler struct {
	slots  []uint32 // code + 1, by the text's hash
	firsts []uint32 // by code, where its text first stands
}

// Pool gives a TEXT or SET column a dictionary if its texts repeat. Other columns stay as they are.
func (p *Pooler) Pool(c *Column) { (&ColumnPooler{Pooler: p}).Pool(c) }

// ColumnPooler is for one column of batch after batch. A dictionary is valid until the next call.
type ColumnPooler struct {
	*Pooler
	texts Strings
	codes []uint32
	skips int // so many more batches are not tried, since the last one's texts did not repeat
}

// Pool is Pooler.Pool.
func (p *ColumnPooler) Pool(c *Column) {
	const skipsAfterFailure = 7
	switch {
	case c.Type.Kind != schema.KindText && c.Type.Kind != schema.KindSet || c.Codes != nil || c.Texts.Len() < poolLeast:
	case p.skips > 0:
		p.skips--
	case p.number(&c.Texts):
		p.texts.Off, p.texts.Bytes = p.texts.Off[:0], p.texts.Bytes[:0]
		for _, first := range p.firsts {
			p.texts.Append(c.Texts.At(int(first)))
		}
		c.Texts, c.Codes = Strings{slices.Clip(p.texts.Off), slices.Clip(p.texts.Bytes)}, slices.Clip(p.codes)
	default:
		p.skips = skipsAfterFailure
	}
}

// number gives texts their codes; false if there are too many different ones.
func (p *ColumnPooler) number(texts *Strings) bool {
	n := texts.Len()
	size := 4096
	for size < 2*(poolSpare+n/4+1) {
		size *= 2
	}
	p.slots = slices.Grow(p.slots[:0], size)[:size]
	clear(p.slots)
	p.firsts, p.codes = p.firsts[:0], slices.Grow(p.codes[:0], n)[:n]
	slots, mask := p.slots, uint64(size-1)
	for i := range p.codes {
		text := texts.At(i)
		at := xxh3.Hash(text) & mask
		for slots[at] != 0 && string(texts.At(int(p.firsts[slots[at]-1]))) != string(text) {
			at = (at + 1) & mask
		}
		if slots[at] == 0 {
			p.firsts = append(p.firsts, uint32(i))
			slots[at] = uint32(len(p.firsts))
			if len(p.firsts) > poolSpare+i/4 {
				return false
			}
		}
		p.codes[i] = slots[at] - 1
	}
	return 2*len(p.firsts) <= n
}

// WithRunsOfContacts returns the events with one id for each run of rows of one contact, if that saves a quarter of the ids. Each is then
// hashed, sent and looked up once. The new arrays are in m.
func (t *Track) WithRunsOfContacts(m *Memory) *Track {
	const sample = 256 // rows that tell whether there are runs
	n := t.Rows()
	if t.Codes != nil || n < poolLeast {
		return t
	}
	codes, firsts := room[uint32](m, n), room[uint32](m, n)[:0]
	var last []byte
	for row := range codes {
		if id := t.IDs.At(row); string(id) != string(last) || row == 0 {
			firsts, last = append(firsts, uint32(row)), id
		}
		codes[row] = uint32(len(firsts) - 1)
		if row%sample == sample-1 && 4*len(firsts) > 3*row {
			return t
		}
	}
	coded := *t
	coded.IDs, coded.Codes = pickStrings(m, &t.IDs, firsts), codes
	return &coded
}
