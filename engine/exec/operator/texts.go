package operator

import (
	"bytes"
	"cmp"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// The dictionaries that operators make. None is Lasting, since package vector would keep tables of them for the whole statement.

// hasStableCodes says whether equal texts of a dictionary have equal codes, which stay valid beyond the batch.
func hasStableCodes(dict vector.Dictionary) bool {
	switch dict.(type) {
	case *internedTexts, *contactIDs, *sharedKeys, *termTexts:
		return true
	}
	return dict.Lasting()
}

// boxedTexts has the text of each row of a batch.
type boxedTexts struct{ values []scalar.Value }

func (d *boxedTexts) Len() int      { return len(d.values) }
func (d *boxedTexts) Lasting() bool { return false }

func (d *boxedTexts) Text(row int, _ *column.TextBuffer) []byte { return text.Bytes(d.values[row].S) }

// arrowTexts is the same for some rows of an answer.
type arrowTexts struct {
	array      *array.String
	from, rows int
}

func (d *arrowTexts) Len() int      { return d.rows }
func (d *arrowTexts) Lasting() bool { return false }

func (d *arrowTexts) Text(row int, _ *column.TextBuffer) []byte {
	return text.Bytes(d.array.Value(d.from + row))
}

// listedTexts is the same for some groups of a table.
type listedTexts struct{ texts [][]byte }

func (d *listedTexts) Len() int      { return len(d.texts) }
func (d *listedTexts) Lasting() bool { return false }

func (d *listedTexts) Text(row int, _ *column.TextBuffer) []byte { return d.texts[row] }

// termTexts is the values of a term of a table, by their ordinals.
type termTexts struct {
	table *aggregate.Table
	term  int
}

func (d *termTexts) Len() int      { return d.table.Values(d.term) }
func (d *termTexts) Lasting() bool { return false }

func (d *termTexts) Text(ordinal int, _ *column.TextBuffer) []byte {
	return d.table.TextOf(d.term, int32(ordinal))
}

// contactIDs is the ids of a chunk. The code of a contact is its row, in all tables.
type contactIDs struct{ vector.Dictionary }

func (d *contactIDs) vectorOf(scratch *vector.Scratch, contacts []uint16) *vector.Vector {
	v := vector.OfCounts(scratch, contacts, uint64(d.Len()-1))
	v.Kind = schema.KindText
	v.Dict = d
	return v
}

// internedTexts numbers different texts from 0.
type internedTexts struct {
	bytes []byte
	ends  []uint32        // by code
	index hashtable.Index // that of a broadcast is empty until it is searched
}

func (d *internedTexts) Len() int      { return len(d.ends) }
func (d *internedTexts) Lasting() bool { return false }

func (d *internedTexts) Text(code int, _ *column.TextBuffer) []byte {
	from := uint32(0)
	if code > 0 {
		from = d.ends[code-1]
	}
	return d.bytes[from:d.ends[code]]
}

func (d *internedTexts) size() int64 { return int64(cap(d.bytes)+4*cap(d.ends)) + d.index.Bytes() }

// probe returns the code of a text, or else notFound and its place in the index.
func (d *internedTexts) probe(text []byte, hash uint64) (place uint64, code int32) {
	return d.index.Probe(hash, func(code int32) bool { return bytes.Equal(d.Text(int(code), nil), text) })
}

// number sets the codes of some texts. A new one is added, or else gets notFound.
func (d *internedTexts) number(held *holding, texts [][]byte, codes []int32, adds bool) error {
	e := held.e
	defer e.release(e.mark())
	hashes := vector.Buffer[uint64](&e.scratch, len(texts))
	for i, text := range texts {
		hashes[i] = xxh3.Hash(text)
		codes[i] = notFound
	}
	if adds {
		return d.insert(held, texts, hashes, codes)
	}
	if err := d.completeIndex(held); err != nil {
		return err
	}
	d.index.Prefetch(hashes, allRows[:len(texts)])
	for i := 0; i < len(texts) && d.Len() > 0; i++ {
		_, codes[i] = d.probe(texts[i], hashes[i])
	}
	return nil
}

func (d *internedTexts) insert(held *holding, texts [][]byte, hashes []uint64, codes []int32) error {
	if err := cmp.Or(d.index.Reserve(held.memory(), len(texts), len(d.ends)+len(texts)), makeRoom(held, &d.ends, len(texts))); err != nil {
		return err
	}
	d.index.Prefetch(hashes, allRows[:len(texts)])
	for i, text := range texts {
		place, code := d.probe(text, hashes[i])
		if code == notFound {
			if err := makeRoom(held, &d.bytes, len(text)); err != nil {
				return err
			}
			code = int32(len(d.ends))
			d.index.Set(place, hashes[i], code)
			d.bytes = append(d.bytes, text...)
			d.ends = append(d.ends, uint32(len(d.bytes)))
		}
		codes[i] = code
	}
	return nil
}

func (d *internedTexts) completeIndex(held *holding) error {
	if d.index.Len() == len(d.ends) {
		return nil
	}
	if err := d.index.Reserve(held.memory(), len(d.ends), len(d.ends)); err != nil {
		return err
	}
	var hashes [256]uint64
	for first := 0; first < len(d.ends); first += len(hashes) {
		some := hashes[:min(len(hashes), len(d.ends)-first)]
		for i := range some {
			some[i] = xxh3.Hash(d.Text(first+i, nil))
		}
		d.index.Prefetch(some, allRows[:len(some)])
		for i, hash := range some {
			place, _ := d.probe(d.Text(first+i, nil), hash)
			d.index.Set(place, hash, int32(first+i))
		}
	}
	return nil
}

// textReader reads many texts of a dictionary at once, which for packed ones costs far less than one by one.
type textReader struct {
	buffer column.TextBuffer
	bytes  []byte
	ends   []int32
	texts  [][]byte
}

// read returns the texts of the first of some codes, at least one, until the next call.
func (r *textReader) read(dict vector.Dictionary, codes []uint32) [][]byte {
	const maxTexts, maxBytes = 256, 32 << 10
	codes = codes[:min(len(codes), maxTexts)]
	r.texts = r.texts[:0]
	switch dict.(type) {
	case *internedTexts, *arrowTexts, *boxedTexts, *listedTexts, *termTexts: // these need no buffer
		for _, code := range codes {
			r.texts = append(r.texts, dict.Text(int(code), nil))
		}
		return r.texts
	}
	r.bytes = r.bytes[:0]
	r.ends = r.ends[:0]
	if stored := (&vector.Vector{Dict: dict}).Stored(); stored != nil {
		r.bytes, r.ends = stored.AppendTexts(r.bytes, r.ends, codes, maxBytes)
	}
	for len(r.ends) < len(codes) && len(r.bytes) < maxBytes {
		r.bytes = vector.AppendText(r.bytes, dict, int(codes[len(r.ends)]), &r.buffer)
		r.ends = append(r.ends, int32(len(r.bytes)))
	}
	from := int32(0)
	for _, end := range r.ends {
		r.texts = append(r.texts, r.bytes[from:end])
		from = end
	}
	return r.texts
}
