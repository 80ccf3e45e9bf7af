package order

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// testColumn is words or texts by row, with nulls.
type testColumn struct {
	words []int64
	texts []string
	null  []bool
	desc  bool
}

func randomColumn(rng *rand.Rand, rows int) testColumn {
	c := testColumn{}
	isText := rng.IntN(2) == 0
	for range rows {
		c.null = append(c.null, rng.IntN(9) == 0)
		if !isText {
			c.words = append(c.words, []int64{math.MinInt64, -1, 0, math.MaxInt64, rng.Int64N(50), int64(rng.Uint64())}[rng.IntN(6)])
			continue
		}
		// Texts end before, at and after the end of a digit, and have the bytes that padding and null have.
		text := strings.Repeat([]string{"a", "\x00", "\xff"}[rng.IntN(3)], rng.IntN(17))
		c.texts = append(c.texts, text+[]string{"", "\x00", "b", "\xff"}[rng.IntN(4)])
	}
	c.desc = isText && rng.IntN(2) == 0
	return c
}

func (c *testColumn) compare(x, y int32) int {
	switch {
	case c.null[x] && c.null[y]:
		return 0
	case c.null[x]:
		return 1
	case c.null[y]:
		return -1
	case c.words != nil:
		return cmp.Compare(c.words[x], c.words[y])
	case c.desc:
		return cmp.Compare(c.texts[y], c.texts[x])
	}
	return cmp.Compare(c.texts[x], c.texts[y])
}

func (c *testColumn) load(rows []int32) Column {
	if c.words == nil {
		return Column{Desc: c.desc, Texts: func(cells []uint32, texts [][]byte) {
			for i, cell := range cells {
				texts[i] = nil
				if row := rows[cell]; !c.null[row] {
					texts[i] = []byte(c.texts[row])
				}
			}
		}}
	}
	var out Column
	for i, row := range rows {
		out.Words = append(out.Words, c.words[row])
		if c.null[row] {
			out.SetNull(i)
		}
	}
	return out
}

// TestByColumns holds the sort by columns against a stable sort by comparisons.
func TestByColumns(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for range testseed.Rounds(200) {
		n := []int{0, 1, 2, maxInsertionEntries + 1, 300, 3000}[rng.IntN(6)]
		columns := make([]testColumn, 1+rng.IntN(3))
		for k := range columns {
			columns[k] = randomColumn(rng, n)
		}
		var rows []int32
		for _, row := range rng.Perm(n) {
			rows = append(rows, int32(row))
		}
		limit := []int{1, 1 + n/3, math.MaxInt32}[rng.IntN(3)]
		want := slices.Clone(rows)
		slices.SortStableFunc(want, func(x, y int32) (c int) {
			for k := range columns {
				c = cmp.Or(c, columns[k].compare(x, y))
			}
			return c
		})
		got, err := ByColumns(t.Context(), rows, limit, len(columns), func(k int, rows []int32) (Column, error) { return columns[k].load(rows), nil })
		if err != nil || !slices.Equal(got, want[:min(limit, n)]) {
			t.Fatalf("the first %d of %d rows by %d columns differ (%v)", limit, n, len(columns), err)
		}
	}
}
