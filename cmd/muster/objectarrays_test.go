package main

import (
	"fmt"
	"strings"
	"testing"
)

// TestArraysOfObjects holds that a list keeps an array of objects as JSON, however it names the column.
func TestArraysOfObjects(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const order = `{"c":"a","time":"2026-01-01","items":[{"sku":"x"}]}`
	const stored = `"[{""sku"":""x""}]"`
	late := strings.Repeat(`{"c":"b","time":"2026-01-01","items":null}`+"\n", 8200) + order
	inCell := "c,time,doc\na,2026-01-01," + `"{""items"":[{""sku"":""x""}]}"` + "\n"
	for i, c := range []struct{ file, text, clauses, property string }{
		{"star.ndjson", order, "(*, contact = c)", "items"},
		{"named.ndjson", order, "(contact = c, time = time, items = items)", "items"},
		{"renamed.ndjson", order, "(*, contact = c, lines = items)", "lines"},
		{"computed.ndjson", order, "(*, contact = c, items = coalesce(items, '[]'))", "items"},
		{"late.ndjson", late, "(*, contact = c)", "items"},
		{"cell.csv", inCell, "(*, contact = c) WITH (json = 'doc')", `"doc.items"`},
		{"beside.ndjson", `{"c":"a","time":"2026-01-01","doc":"{}","items":[{"sku":"x"}]}`, "(*, contact = c) WITH (json = 'doc')", "items"},
	} {
		out := s.run(exitOK, fmt.Sprintf("COPY buy%d FROM '%s' %s", i, s.file(c.file, c.text), c.clauses))
		if strings.Contains(out, "no values") || strings.Contains(out, "no row of the file") {
			t.Errorf("%s: %s", c.file, out)
			continue
		}
		s.is(fmt.Sprintf("SELECT %s FROM buy%d WHERE contact = 'a'", c.property, i), stored)
	}

	// The properties that each = 'items' has made are not where the array goes.
	path := s.file("order.ndjson", order)
	s.run(exitOK, "COPY line FROM '"+path+"' (*, contact = c) WITH (each = 'items')")
	path = s.file("next.ndjson", strings.Replace(order, `"a"`, `"z"`, 1))
	mustSay(t, s.run(exitOK, "COPY line FROM '"+path+"' (*, contact = c)"), "items TEXT", "each = 'items'")
	s.is(`SELECT "items.sku", items FROM line WHERE contact = 'z'`, ","+stored)

	// Without a list the row is rejected, and the column is not called empty.
	path = s.file("whole.ndjson", strings.Replace(order, `"c"`, `"contact"`, 1)+"\n"+`{"contact":"b","time":"2026-01-01"}`)
	mustSay(t, s.run(exitFailed, "COPY whole FROM '"+path+"'"), "each = 'items'")
}
