package main

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

// peer is a database that holds the base and answers the questions.
type peer interface {
	// name is what the table's head says.
	name() string
	// ask answers a question with constants and says how much processor time that took, from the question's text to the last row;
	// ok is false where the peer has no words for the question.
	ask(ctx context.Context, q *question, c *bench.Constants) (a answer, took time.Duration, ok bool, err error)
	// export writes the rows of a question to a file, in the question's format.
	export(ctx context.Context, q *question, c *bench.Constants, file string) error
}

// answer is what a question was answered with: rows of text. An export has one row, which says how many rows were sent.
type answer []string

// between stands between the cells of a row.
const between = " | "

// agrees says whether a peer's answer to a question is Muster's.
func (a answer) agrees(muster answer, q *question) bool {
	if q.saysLess {
		cells := strings.Split(strings.Join(muster, between), between)
		return len(a) == 1 && !slices.ContainsFunc(strings.Split(a[0], between), func(cell string) bool {
			return !slices.ContainsFunc(cells, func(c string) bool { return sameCell(c, cell) })
		})
	}
	if !q.Ordered {
		a, muster = slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(muster))
	}
	return slices.EqualFunc(a, muster, func(x, y string) bool {
		return x == y || slices.EqualFunc(strings.Split(x, between), strings.Split(y, between), sameCell)
	})
}

// sameCell lets numbers differ in the sixth decimal, to which Muster rounds an average.
func sameCell(a, b string) bool {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return a == b || errX == nil && errY == nil && math.Abs(x-y) <= 1e-6
}
