package groupby

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/column"
)

// textNumbers gives the texts of vectors numbers, and asks for that of each code once where that pays.
type textNumbers struct {
	dict  vector.Dictionary // that known is of, if it lasts
	known []int32           // by code: one more than the number, 0 until it is needed
	buf   column.TextBuffer
}

// forget drops the numbers that are known.
func (t *textNumbers) forget() { t.dict = nil }

// set sets numbers[row] to what number makes of the text of each of the rows, none of which is null.
func (t *textNumbers) set(g *grouper, numbers []int32, v *vector.Vector, rows []uint32, number func([]byte) (int32, error)) (err error) {
	switch size := v.Dict.Len(); {
	case v.Dict == t.dict && v.Dict.Lasting():
	case v.Dict.Lasting() && size <= maxCodes || size < len(rows):
		t.dict, t.known = v.Dict, append(t.known[:0], make([]int32, size)...)
	default:
		t.dict, t.known = nil, t.known[:0]
	}
	codes, known := g.w.Ints(v), t.known
	for _, row := range rows {
		code := int(codes[row])
		if code < len(known) && known[code] > 0 {
			numbers[row] = known[code] - 1
			continue
		}
		if numbers[row], err = number(v.Dict.Text(code, &t.buf)); err != nil {
			return err
		}
		if code < len(known) {
			known[code] = numbers[row] + 1
		}
	}
	return nil
}
