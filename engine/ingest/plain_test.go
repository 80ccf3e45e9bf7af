package ingest

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// request is the body of rows for the event type "seen".
type request struct {
	options tabular.Options
	body    string
	clock   int64
}

// outcome is all that an import makes of a request.
type outcome struct {
	Results []Result
	Report  Report
	Asked   [][]write.Field // of the base
	Err     string
}

// send imports a request. It also returns the schema after it, and whether the cells were surveyed.
func (r request) send(t *testing.T, cache *OutlineCache, sch *schema.Schema) (o outcome, after *schema.Schema, surveyed bool) {
	reader, err := tabular.NewReader(strings.NewReader(r.body), r.options)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	options := func(*schema.Schema) bind.Options { return bind.Options{Clock: r.clock} }
	var im *Import
	im = NewImport(Config{
		Stmt: &ast.CopyFrom{Target: ast.Ident{Name: "seen"}}, Dialect: r.options.Dialect, Delimiter: reader.Delimiter(), Skips: true,
		Options: options, Outlines: cache,
		Fit: func(_ context.Context, fields []write.Field) (*schema.Schema, error) {
			o.Asked = append(o.Asked, fields)
			next, err := write.Fit(im.Schema(), "seen", fields)
			if err != nil {
				return nil, err
			}
			if next = write.Widen(write.Remember(next, "seen", fields), "seen", fields, options(next)); next != im.Schema() {
				next.FinishConversions()
			}
			return next, nil
		},
	}, sch)
	for b, err := reader.Next(); err == nil; b, err = reader.Next() {
		res, err := im.Map(t.Context(), b)
		if err != nil {
			o.Err = err.Error()
			break
		}
		if b.First > 1 || b.Source < tabular.BatchRows { // a part may alias its batch
			o.Results = append(o.Results, res)
		}
	}
	o.Report = im.Report()
	return o, im.Schema(), im.found != nil
}

// plainRow has a plain cell for each column, as JSON.
var plainRow = []struct{ name, cell string }{
	{"contact", `"anna"`}, {"time", `"2026-01-09T10:00:00Z"`}, {"page", `"home"`}, {"count", `1`}, {"price", `3`}, {"paid", `true`}, {"due", `"2026-03-04"`},
}

// anyCells are tried in every column.
var anyCells = []string{
	`"n/a"`, `"NULL"`, `"1.200"`, `"1,5"`, `"2.50"`, `"007"`, `"7.0"`, `"1.5"`, `" 7"`, `"3"`, `-20`, `1234567890123456`, `1.123456789`, `0.25`, `1e3`,
	`"$5"`, `"yes"`, `"no"`, `false`, `"03/02/2026"`, `"13/02/2025"`, `"2026-01-09 10:00:00.250"`, `"2026-01-11T06:00:00Z"`, `46024`, `1767000000`,
	`[]`, `["a"]`, `[{"a":1}]`, `"a|b"`, `""`, `null`,
}

// requestWith returns a row for each of some cells, which stand in one column of plainRow.
func requestWith(format tabular.Format, column int, cells ...string) request {
	var names, lines []string
	for _, c := range plainRow {
		names = append(names, c.name)
	}
	if format == tabular.CSV {
		lines = append(lines, strings.Join(names, ";"))
	}
	for _, cell := range cells {
		var fields, members []string
		for i, c := range plainRow {
			if i == column {
				c.cell = cell
			}
			fields = append(fields, strings.NewReplacer(`"`, "", "null", "").Replace(c.cell))
			members = append(members, fmt.Sprintf("%q:%s", c.name, c.cell))
		}
		if format == tabular.CSV {
			lines = append(lines, strings.Join(fields, ";"))
		} else {
			lines = append(lines, "{"+strings.Join(members, ",")+"}")
		}
	}
	return request{tabular.Options{Format: format}, strings.Join(lines, "\n"), clock}
}

// basesOfSeen returns a base with declared properties, one with inferred ones, and one that remembers forms and former types.
func basesOfSeen(t *testing.T) []*schema.Schema {
	declared := withDefinitions(t, openBase(), "CREATE EVENT seen (page TEXT, count INT, price DECIMAL(2), paid BOOL, due DATE)")
	_, inferred, _ := requestWith(tabular.NDJSON, 4, "1.25").send(t, nil, openBase())
	used := inferred
	for _, r := range []request{
		requestWith(tabular.CSV, 4, "1,5", "n/a"), requestWith(tabular.CSV, 6, "13/02/2025"), requestWith(tabular.CSV, 3, "many"),
	} {
		_, used, _ = r.send(t, nil, used)
	}
	return []*schema.Schema{declared, inferred, used}
}

// sendThrough sends requests through one cache, and compares each outcome with that of an import without one.
func sendThrough(t *testing.T, cache *OutlineCache, sch *schema.Schema, requests ...request) (lastSurveyed bool) {
	t.Helper()
	for _, r := range requests {
		want, _, _ := r.send(t, nil, sch)
		var got outcome
		got, _, lastSurveyed = r.send(t, cache, sch)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v:\n%+v\nwant\n%+v", r, got, want)
		}
	}
	return lastSurveyed
}

func TestCachedDecisionsEqualFreshOnes(t *testing.T) {
	bases := basesOfSeen(t)
	if testing.Short() {
		bases = bases[1:]
	}
	// Some cells only say something together.
	companions := map[string]string{"contact": `"1.5"`, "page": `3`, "paid": `"no"`}
	for _, sch := range bases {
		for _, format := range []tabular.Format{tabular.NDJSON, tabular.CSV} {
			plain := requestWith(format, 0, `"bob"`)
			if sendThrough(t, new(OutlineCache), sch, plain, plain) {
				t.Fatalf("%s was surveyed twice", plain.body)
			}
			for column, usual := range plainRow {
				for _, cell := range anyCells {
					// The request with the cell is decided before the plain one, and after it.
					odd := requestWith(format, column, cell, cmp.Or(companions[usual.name], usual.cell))
					sendThrough(t, new(OutlineCache), sch, odd, plain)
					sendThrough(t, new(OutlineCache), sch, plain, odd)
				}
			}
		}
	}
}

func TestCachedDecisionHasNeitherClockNorOptions(t *testing.T) {
	sch := basesOfSeen(t)[0]
	cache := new(OutlineCache)
	tomorrow := requestWith(tabular.NDJSON, 1, `"2026-01-11 06:00:00"`)
	tomorrow.clock += schema.MaxAheadOfClock.Milliseconds()
	tooEarly, inTokyo := tomorrow, tomorrow
	tooEarly.clock = clock
	if err := inTokyo.options.Dialect.Set("timezone", "Asia/Tokyo"); err != nil {
		t.Fatal(err)
	}
	sendThrough(t, cache, sch, tomorrow, tooEarly, inTokyo, tomorrow)
}

// The cells of a full batch count for how later ones are read: because of "x" the column page says nothing of decimal marks.
func TestPlainBatchOfALongerStreamIsSurveyed(t *testing.T) {
	const header, row = "contact;time;page;price\n", "a;2026-01-09;x;1\n"
	csv := tabular.Options{Format: tabular.CSV}
	long := header + strings.Repeat(row, tabular.BatchRows) + "a;2026-01-09;1,5;1.200\n"
	sendThrough(t, new(OutlineCache), basesOfSeen(t)[0], request{csv, header + row, clock}, request{csv, long, clock})
}
