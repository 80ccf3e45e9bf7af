package parquetout

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/metadata"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// column is a column chunk of the current row group. It starts dictionary-encoded, and may fall back to PLAIN.
//
// The format allows any mixture of the two, but fastparquet silently reads nulls from texts that have both in one file, and from plain
// lists of texts. So the first page of texts settles their encoding.
type column struct {
	*layout
	codec       Codec
	compressing *tasks
	settled     settledEncoding // outlasts the row group

	dictionary *dictionary // nil once values are plain
	open       *draft      // nil between pages
	pages      []*page     // in the order of the file; they may be read once compressing has ended

	levels, nulls int
	valueBytes    int // if all were plain
}

// settledEncoding is that of all further pages of a column.
type settledEncoding uint8

const (
	unsettled settledEncoding = iota
	alwaysPlain
	alwaysCoded // only groupBytes then bounds a dictionary
)

func newColumn(l *layout, codec Codec, compressing *tasks) column {
	c := column{layout: l, codec: codec, compressing: compressing}
	switch {
	case l.physical == parquet.Types.Boolean:
		c.settled = alwaysPlain
	case l.isList && c.hasTexts():
		c.settled = alwaysCoded
	}
	return c
}

// next returns the column's chunk in the next row group.
func (c *column) next() column {
	return column{layout: c.layout, codec: c.codec, compressing: c.compressing, settled: c.settled}
}

func (c *column) hasTexts() bool { return c.physical == parquet.Types.ByteArray }

// add adds some rows of an array.
func (c *column) add(a arrow.Array, from, to int) {
	if c.levels == 0 && c.settled != alwaysPlain {
		c.dictionary = newDictionary()
	}
	s := strides.Get().(*stride)
	for ; from < to; from += strideRows {
		s.read(c.layout, a, from, min(from+strideRows, to))
		c.addStride(s)
	}
	s.data = nil // the record's
	strides.Put(s)
}

func (c *column) addStride(s *stride) {
	c.levels += len(s.definition)
	c.nulls += len(s.definition) - len(s.spans)
	c.valueBytes += s.plainBytes(c.layout)
	if c.open == nil {
		c.open = newDraft()
	}
	d := c.open
	d.definition = append(d.definition, s.definition...)
	d.repetition = append(d.repetition, s.repetition...)
	if c.dictionary == nil {
		d.plain = s.appendPlain(d.plain, c.layout)
	} else {
		d.codes = c.dictionary.appendCodes(d.codes, s.values, c.layout)
		if c.settled == unsettled && c.dictionary.overflows() {
			if c.hasTexts() {
				c.settled = alwaysPlain
			}
			c.endDictionary()
		}
	}
	if c.open != nil && c.open.isFull() {
		c.endPage()
	}
}

// endDictionary has all further values stored plain. Those so far become plain too, if that is settled, or if it is smaller and no
// page has their codes.
func (c *column) endDictionary() {
	d := c.dictionary
	if c.settled == alwaysPlain || c.settled == unsettled && len(c.pages) == 0 && !d.pays(c.valueBytes) {
		c.open.plain = d.valuesOf(c.open.codes).appendPlain(c.open.plain, c.layout)
		dictionaries.Put(d)
	} else {
		c.endPage()
		p := &page{isDictionary: true, encoding: parquet.Encodings.Plain, count: len(d.entries)}
		l, codec := c.layout, c.codec
		c.pages = slices.Insert(c.pages, 0, p)
		c.compressing.start(p.count >= parallelRows, func() error {
			defer dictionaries.Put(d)
			p.bounds = l.boundsOf(d.plain)
			return p.compress(nil, d.plain, codec)
		})
	}
	c.dictionary = nil
}

// endPage has the open page encoded, if there is one.
func (c *column) endPage() {
	d, l, codec := c.open, c.layout, c.codec
	if d == nil {
		return
	}
	c.open = nil
	p := &page{encoding: parquet.Encodings.Plain, count: len(d.definition)}
	used := alwaysPlain
	if c.dictionary != nil {
		used = alwaysCoded
		p.encoding = parquet.Encodings.RLEDict
		d.codeBits = c.dictionary.codeBits()
	}
	if c.hasTexts() {
		c.settled = used
	}
	c.pages = append(c.pages, p)
	c.compressing.start(d.isFull(), func() error {
		defer drafts.Put(d)
		return p.encode(d, l, codec)
	})
}

// finish has the last pages of a chunk with rows encoded.
func (c *column) finish() {
	if c.dictionary != nil {
		c.endDictionary()
	}
	c.endPage()
}

// writeTo writes the pages and describes them for the footer. It returns their size before compression.
func (c *column) writeTo(out *output, meta *metadata.ColumnChunkMetaDataBuilder) (int64, error) {
	info := metadata.ChunkMetaInfo{NumValues: int64(c.levels), IndexPageOffset: -1, DataPageOffset: out.offset}
	counts := metadata.EncodingStats{DictEncodingStats: map[parquet.Encoding]int32{}, DataEncodingStats: map[parquet.Encoding]int32{}}
	var all bounds
	for _, p := range c.pages {
		if p.isDictionary {
			info.DictPageOffset = out.offset
			info.DataPageOffset += int64(len(p.stored))
			counts.DictEncodingStats[p.encoding]++
		} else {
			counts.DataEncodingStats[p.encoding]++
		}
		info.CompressedSize += int64(len(p.stored))
		info.UncompressedSize += int64(p.uncompressed)
		all = c.union(all, p.bounds)
		out.write(p.stored)
		if out.err != nil {
			return 0, out.err
		}
		recycle.Free(&p.stored)
	}
	// Some readers compare unsigned bounds as signed ones, and would prune groups that they need.
	if c.isSigned || c.physical != parquet.Types.Int64 {
		meta.SetStats(c.statistics(all, c.nulls))
	}
	err := meta.Finish(info, c.pages[0].isDictionary, false, counts, nil)
	// The library lists the two encodings of data pages in the order of a map.
	if listed := meta.Contents().MetaData.EncodingStats; len(listed) == 3 && listed[1].Encoding < listed[2].Encoding {
		slices.Reverse(listed[1:])
	}
	return info.UncompressedSize, err
}
