package answer

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/internal/stoppable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/schema"
)

// sortRows sorts rows stably as comparer orders them. It reads each value once, where comparing would read it at each step.
func sortRows(ctx context.Context, rows []int32, keys []sortKey) error {
	_, err := order.ByColumns(ctx, rows, len(rows), len(keys), func(k int, rows []int32) (order.Column, error) {
		if column, ok := keys[k].column(rows); ok {
			return column, nil
		}
		return keys[k].ranks(ctx, rows)
	})
	return err
}

// column returns the values of some rows as texts or words; false if they are neither.
func (k sortKey) column(rows []int32) (c order.Column, ok bool) {
	first := slices.IndexFunc(rows, func(row int32) bool { return !k.values[row].Null() })
	like := &k.values[rows[max(first, 0)]]
	if like.Kind == schema.KindText {
		return k.texts(slices.Clone(rows)), true
	}
	c.Words = make([]int64, len(rows))
	for i, row := range rows {
		if k.values[row].Null() {
			c.SetNull(i)
			continue
		}
		c.Words[i], ok = wordLike(&k.values[row], like)
		if !ok {
			return c, false
		}
		if k.desc {
			c.Words[i] = ^c.Words[i]
		}
	}
	return c, true
}

// wordLike returns an integer that is ordered as a value among those of the kind and scale of another.
func wordLike(v, like *scalar.Value) (int64, bool) {
	if v.Kind != like.Kind || v.Num.Quotient() {
		return 0, false
	}
	switch v.Kind {
	case schema.KindInt, schema.KindDecimal:
		return v.Num.Fits(uint8(like.Num.Scale()))
	case schema.KindBool, schema.KindDate, schema.KindTimestamp, schema.KindDuration:
		return v.I, true
	}
	return 0, false
}

func (k sortKey) texts(rows []int32) order.Column {
	return order.Column{Desc: k.desc, Texts: func(cells []uint32, texts [][]byte) {
		for i, cell := range cells {
			switch v := &k.values[rows[cell]]; {
			case v.Null():
				texts[i] = nil
			case v.S == "":
				texts[i] = []byte{}
			default:
				texts[i] = text.Bytes(v.S)
			}
		}
	}}
}

// ranks returns for values of any kind how many distinct ones come before each.
func (k sortKey) ranks(ctx context.Context, rows []int32) (order.Column, error) {
	compare, places := comparer([]sortKey{k}), make([]int32, len(rows))
	for i := range places {
		places[i] = int32(i)
	}
	if !stoppable.Sort(ctx.Done(), places, func(a, b int32) int { return compare(rows[a], rows[b]) }) {
		return order.Column{}, ctx.Err()
	}
	words := make([]int64, len(rows))
	for i := 1; i < len(places); i++ {
		words[places[i]] = words[places[i-1]]
		if compare(rows[places[i-1]], rows[places[i]]) != 0 {
			words[places[i]]++
		}
	}
	return order.Column{Words: words}, nil
}
