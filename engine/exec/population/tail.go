package population

import (
	"context"
	"math/bits"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// A tail is the words that put contacts in order whose keys are equal: those of the value, if the population is
// wide, in the direction of the order, then those of the id. Words compare as unsigned numbers, the first ones first, and no tail is the beginning
// of another's.

// tailer makes the tails of rows of one shard, in one goroutine.
type tailer struct {
	p    *order
	s    *shard
	w    *eval.ByWorker // nil unless the population is wide
	tail []uint64
	id   []byte
}

func (o *order) tailer(shard int) *tailer {
	t := &tailer{p: o, s: o.shards[shard]}
	if o.wide {
		t.w = t.s.by.Worker()
	}
	return t
}

func (t *tailer) close() {
	if t.w != nil {
		t.w.Close()
	}
}

// each calls f with the tails of some members of a chunk, which last until its next call.
func (t *tailer) each(ctx context.Context, k int, rows []uint64, f func(row int, tail []uint64) error) error {
	if t.w == nil {
		if err := ctx.Err(); err != nil {
			return err
		}
		if t.p.numbers {
			return t.eachNumber(k, rows, f)
		}
		return eachBit(rows, func(row int) error {
			t.tail = t.appendID(t.tail[:0], k, row)
			return f(row, t.tail)
		})
	}
	return t.w.Each(ctx, k, rows, func(row int, v scalar.Value) error {
		if v.Kind == schema.KindText {
			t.tail = appendText(t.tail[:0], []byte(v.S))
		} else {
			t.tail = numberOf(v).AppendOrdered(t.tail[:0])
		}
		if t.p.desc {
			for i := range t.tail {
				t.tail[i] = ^t.tail[i]
			}
		}
		t.tail = t.appendID(t.tail, k, row)
		return f(row, t.tail)
	})
}

// eachNumber is each where the ids are whole numbers and make the tails.
func (t *tailer) eachNumber(k int, rows []uint64, f func(row int, tail []uint64) error) error {
	ids := t.s.view.IDColumn(k).Chunk()
	tail, n := make([]uint64, 2), 1
	for w, word := range rows {
		for ; word != 0; word &= word - 1 {
			row := w<<6 + bits.TrailingZeros64(word)
			v := uint64(ids.Int(row))
			if v >= powers[n] || v < powers[n-1] { // most ids have as many digits as the one before
				n = digits(v)
			}
			tail[0], tail[1] = v*powers[19-n], uint64(n)
			if err := f(row, tail); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *tailer) appendID(dst []uint64, k, row int) []uint64 {
	if t.p.numbers {
		return appendDigits(dst, uint64(t.s.view.IDColumn(k).Chunk().Int(row)))
	}
	t.id = t.s.view.IDColumn(k).Append(t.id[:0], row)
	return appendText(dst, t.id)
}

// numericIDs says whether all ids of a view are whole numbers.
func numericIDs(v *storage.View) bool {
	for k := range v.Chunks() {
		if v.IDColumn(k).Chunk().Type().Kind != schema.KindInt {
			return false
		}
	}
	return true
}

// appendDigits appends the words of a number of at most 19 digits, in the order of its digits as a text: the
// digits with zeros behind them, and how many they are.
func appendDigits(dst []uint64, v uint64) []uint64 {
	n := digits(v)
	return append(dst, v*powers[19-n], uint64(n))
}

// digits returns the number of decimal digits.
func digits(v uint64) int {
	n := bits.Len64(v) * 1233 >> 12 // times log10(2)
	if v >= powers[n] {
		n++
	}
	return max(n, 1)
}

var powers = func() (p [20]uint64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 10 * p[i-1]
	}
	return p
}()

// textBytes is how many bytes of a text are in a word; the last byte of the word says how many of them are the
// text's, textBytes + 1 that it goes on.
const textBytes = 7

// textWord returns the first word of a text, and what comes after it if it goes on.
func textWord(text []byte) (w uint64, rest []byte) {
	n := min(len(text), textBytes)
	for i := range textBytes {
		w <<= 8
		if i < n {
			w |= uint64(text[i])
		}
	}
	if len(text) > textBytes {
		return w<<8 | (textBytes + 1), text[textBytes:]
	}
	return w<<8 | uint64(n), nil
}

// appendText appends the words of a text, in the order of its bytes.
func appendText(dst []uint64, text []byte) []uint64 {
	for {
		w, rest := textWord(text)
		dst = append(dst, w)
		if rest == nil {
			return dst
		}
		text = rest
	}
}
