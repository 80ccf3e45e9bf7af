package main

import (
	"encoding/csv"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/zeebo/xxh3"
)

const (
	day       = 24 * time.Hour
	days      = 8  // that the orders cover
	customers = 60 // few enough that two sources share many
)

// firstDay lies in the past, so that no seeded time depends on the clock.
var firstDay = time.Date(2025, 3, 10, 0, 0, 0, 0, time.UTC)

// randomFor gives each scenario its own numbers, so that a new scenario changes no other.
func randomFor(seed uint64, name string) *rand.Rand {
	return rand.New(rand.NewPCG(seed, xxh3.HashString(name)))
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func customer(r *rand.Rand) string { return fmt.Sprint("c", r.IntN(customers)) }

func anyTime(r *rand.Rand) time.Time {
	return firstDay.Add(time.Duration(r.Int64N(int64(days * day)))).Truncate(time.Millisecond)
}

// row has a text for each column.
type row map[string]string

type table []row

// orderColumns are those of the usual export of order lines. The rows also have a unique line_id.
const orderColumns = "contact time order_no sku price status"

// orders returns the lines of some orders in the order of time. The lines of an order share its contact and time.
func orders(r *rand.Rand, prefix string, count int) (lines table) {
	for order := range count {
		contact, at := customer(r), anyTime(r).Format("2006-01-02T15:04:05.000")
		for line := range 1 + r.IntN(4) {
			product := r.IntN(20)
			lines = append(lines, row{
				"contact": contact, "time": at[:len(time.DateTime)], "exact_time": at, "order_no": fmt.Sprint(prefix, order), "line_id": fmt.Sprint(prefix, order, "-", line),
				"sku": fmt.Sprint("p", product), "price": fmt.Sprintf("%d.%02d", product+1, 99-product*5), "status": "paid",
			})
		}
	}
	return lines.sortedBy("time")
}

const peopleColumns = "id email country age born consent tags"

// people returns contacts, of whose values some are missing.
func people(r *rand.Rand, from, to int) (rows table) {
	for i := from; i < to; i++ {
		rows = append(rows, row{
			"id": fmt.Sprint("c", i), "email": fmt.Sprintf("c%d@example.com", i), "country": oneOf(r, "PL", "DE", "US", ""), "age": oneOf(r, "19", "30", "44", "71", ""),
			"born": firstDay.AddDate(-20, 0, -r.IntN(9000)).Format(time.DateOnly), "consent": oneOf(r, "true", "false", ""), "tags": oneOf(r, `["a"]`, `["a","b"]`, `["c"]`, ""),
		})
	}
	return rows
}

func (t table) sortedBy(column string) table {
	return slices.SortedStableFunc(slices.Values(t), func(a, b row) int { return strings.Compare(a[column], b[column]) })
}

func (t table) shuffled(r *rand.Rand) table {
	out := slices.Clone(t)
	r.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

func dayText(n int) string { return firstDay.AddDate(0, 0, n).Format(time.DateOnly) }

// during returns the rows from one day up to, and without, another.
func (t table) during(from, to int) table {
	return slices.DeleteFunc(slices.Clone(t), func(r row) bool { return r["time"] < dayText(from) || r["time"] >= dayText(to) })
}

// with returns a copy in which a column has other values.
func (t table) with(column string, value func(row) string) (out table) {
	for _, r := range t {
		changed := maps.Clone(r)
		changed[column] = value(r)
		out = append(out, changed)
	}
	return out
}

func (t table) withAll(column, value string) table {
	return t.with(column, func(row) string { return value })
}

// withSome gives about one row in ten another value.
func (t table) withSome(r *rand.Rand, column, value string) table {
	return t.with(column, func(old row) string {
		if r.IntN(10) == 0 {
			return value
		}
		return old[column]
	})
}

// withTimes writes the times in another layout, after a shift.
func (t table) withTimes(layout string, shift time.Duration) table {
	return t.with("time", func(r row) string {
		at, _ := time.Parse("2006-01-02T15:04:05", r["exact_time"]) // orders has written it
		return at.Add(shift).Format(layout)
	})
}

// dealt deals the rows to some parts as cards are dealt.
func (t table) dealt(parts int) []table {
	out := make([]table, parts)
	for i, r := range t {
		out[i%parts] = append(out[i%parts], r)
	}
	return out
}

func (t table) paged(pages int) []table { return slices.Collect(slices.Chunk(t, len(t)/pages+1)) }

// cells returns a header and the rows. Blanks separate the names of the columns.
func (t table) cells(columns string) [][]string {
	lines := [][]string{strings.Fields(columns)}
	for _, r := range t {
		var line []string
		for _, column := range lines[0] {
			line = append(line, r[column])
		}
		lines = append(lines, line)
	}
	return lines
}

func (t table) separated(columns string, separator rune) string {
	var out strings.Builder
	w := csv.NewWriter(&out)
	w.Comma = separator
	_ = w.WriteAll(t.cells(columns)) // a Builder takes everything
	return out.String()
}

func (t table) csv(columns string) string { return t.separated(columns, ',') }
