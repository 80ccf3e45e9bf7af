package parquetout

import (
	"bytes"
	"cmp"
	"math"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/metadata"
)

// bounds are the min/max statistics by which readers prune row groups. They are nil if there is no value.
type bounds struct{ least, greatest []byte }

// longestBound is the most bytes of a bound in a footer.
const longestBound = 4096

// rank returns a number that orders values, as far as 64 bits can. Values of one rank are ordered by their bytes.
func (l *layout) rank(value []byte) uint64 {
	const sign = 1 << 63
	switch l.physical {
	case parquet.Types.Int64:
		return le.Uint64(value) ^ sign
	case parquet.Types.Int32:
		return uint64(le.Uint32(value))<<32 ^ sign
	case parquet.Types.Double:
		bits := le.Uint64(value)
		return bits ^ (uint64(int64(bits)>>63) | sign)
	case parquet.Types.FixedLenByteArray:
		return firstBytes(value) ^ sign
	}
	return firstBytes(value)
}

func firstBytes(value []byte) (word uint64) {
	if len(value) >= 8 {
		return be.Uint64(value)
	}
	for i, b := range value {
		word |= uint64(b) << (56 - 8*i)
	}
	return word
}

func (l *layout) compare(a, b []byte) int {
	return cmp.Or(cmp.Compare(l.rank(a), l.rank(b)), bytes.Compare(a, b))
}

// boundsOf returns copies of the bounds of plain values. NaN has no place in their order.
func (l *layout) boundsOf(plain []byte) bounds {
	switch {
	case len(plain) == 0:
		return bounds{}
	case l.physical == parquet.Types.Boolean && bytes.IndexByte(plain, 0) >= 0 && bytes.IndexByte(plain, 1) >= 0:
		return bounds{[]byte{0}, []byte{1}}
	case l.physical == parquet.Types.Int64:
		return boundsOfWords(plain)
	}
	isText, isFloat := l.width == 0, l.physical == parquet.Types.Double
	var least, greatest []byte
	var lowest, highest uint64
	for at := 0; at < len(plain); {
		size := l.width
		if isText {
			size = int(le.Uint32(plain[at:]))
			at += lengthBytes
		}
		value := plain[at : at+size]
		var rank uint64
		if isText && at+8 <= len(plain) { // the same as l.rank, without a branch on the length
			rank = be.Uint64(plain[at:]) &^ (math.MaxUint64 >> (8 * min(size, 8)))
		} else {
			rank = l.rank(value)
		}
		at += size
		if rank > lowest && rank < highest || isFloat && math.IsNaN(floatOf(value)) {
			continue
		}
		if least == nil || rank < lowest || rank == lowest && bytes.Compare(value, least) < 0 {
			least, lowest = value, rank
		}
		if greatest == nil || rank > highest || rank == highest && bytes.Compare(value, greatest) > 0 {
			greatest, highest = value, rank
		}
	}
	return bounds{bytes.Clone(least), bytes.Clone(greatest)}
}

func boundsOfWords(plain []byte) bounds {
	least, greatest := int64(math.MaxInt64), int64(math.MinInt64)
	for ; len(plain) >= 8; plain = plain[8:] {
		word := int64(le.Uint64(plain))
		least, greatest = min(least, word), max(greatest, word)
	}
	return bounds{le.AppendUint64(nil, uint64(least)), le.AppendUint64(nil, uint64(greatest))}
}

func floatOf(value []byte) float64 { return math.Float64frombits(le.Uint64(value)) }

func (l *layout) union(a, b bounds) bounds {
	if b.least == nil {
		return a
	}
	if a.least == nil || l.compare(b.least, a.least) < 0 {
		a.least = b.least
	}
	if a.greatest == nil || l.compare(b.greatest, a.greatest) > 0 {
		a.greatest = b.greatest
	}
	return a
}

// statistics returns what the footer says of a column chunk's values.
func (l *layout) statistics(b bounds, nulls int) metadata.EncodedStatistics {
	stats := metadata.EncodedStatistics{Signed: l.isSigned, HasNullCount: true, NullCount: int64(nulls)}
	if b.least == nil || max(len(b.least), len(b.greatest)) > longestBound {
		return stats
	}
	if l.physical == parquet.Types.Double { // the format wants both zeros within the bounds, or neither
		if floatOf(b.least) == 0 {
			le.PutUint64(b.least, 1<<63)
		}
		if floatOf(b.greatest) == 0 {
			clear(b.greatest)
		}
	}
	stats.SetMin(b.least).SetMax(b.greatest)
	return stats
}
