package operator

import (
	"math/bits"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// textFilter is a Bloom filter over the fingerprints of interned texts. A packed id has one without being decoded, so a join decodes few
// of the ids that have no partner.
type textFilter struct {
	bits            []uint64
	of              *internedTexts
	texts           int // that it had then
	searched, found int

	reader column.TextReader
	own    []int32
}

func (f *textFilter) note(searched, found int) {
	f.searched += searched
	f.found += found
}

// pays says whether most searches fail, and there have been enough to build the filter.
func (f *textFilter) pays(d *internedTexts) bool {
	return f.searched > d.Len()/8 && f.found < f.searched/3
}

func (f *textFilter) bitOf(fingerprint uint64) uint32 {
	return uint32(fingerprint) & uint32(64*len(f.bits)-1)
}

func (f *textFilter) build(held *holding, d *internedTexts) error {
	const textsPerWord = 4
	if f.of == d && f.texts == d.Len() {
		return nil
	}
	if err := zeroed(held, &f.bits, 1<<bits.Len(uint(d.Len()/textsPerWord))); err != nil {
		return err
	}
	for code := range d.Len() {
		bit := f.bitOf(column.TextFingerprint(d.Text(code, nil)))
		f.bits[bit>>6] |= 1 << (bit & 63)
	}
	f.of = d
	f.texts = d.Len()
	return nil
}

// candidates returns the places of the codes whose texts the filter may have.
func (f *textFilter) candidates(e *execution, stored *column.Dict, codes []uint32) []uint32 {
	fingerprints := vector.Buffer[uint64](&e.scratch, len(codes))
	for from := 0; from < len(codes); from += column.FetchCodes {
		f.reader.Fingerprints(fingerprints[from:], stored, codes[from:min(from+column.FetchCodes, len(codes))])
	}
	places := e.rowList(len(codes))
	for _, fingerprint := range fingerprints {
		places = append(places, f.bitOf(fingerprint))
	}
	passing := e.allBits(len(codes))
	kernel.In32(passing, places, f.bits)
	return kernel.AppendRowsFrom(places[:0], passing, 0)
}

// findFiltered is find for a dictionary that is stored.
func (c *textCoder) findFiltered(e *execution, dict vector.Dictionary, stored *column.Dict, codes []uint32, own []int32) error {
	f := &c.filter
	if err := f.build(c.held, c.dictionary().(*internedTexts)); err != nil {
		return err
	}
	places := f.candidates(e, stored, codes)
	f.note(len(codes), len(places))
	candidates := e.rowList(len(places))[:len(places)]
	kernel.Take(candidates, codes, places)
	err := c.numberAll(e, dict, candidates, scan.Sized(&f.own, len(places)), false)
	for i := range own {
		own[i] = notFound
	}
	for i, place := range places {
		own[place] = f.own[i]
	}
	return err
}
