package main

import (
	"fmt"
	"strings"
	"testing"
)

// TestLateZeros: a column of whole numbers becomes a TEXT where a later value would lose its zeros as a number, however far
// behind the rows that its type was told from, and nothing that is in changes by it.
func TestLateZeros(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	var b strings.Builder
	b.WriteString("id,zip\n")
	const rows = 70_000
	for i := range rows - 1 {
		fmt.Fprintf(&b, "c%d,%d\n", i, 10_000+i)
	}
	fmt.Fprintf(&b, "last,00501\n")
	said := s.run(exitOK, "COPY contacts FROM '"+s.file("late.csv", b.String())+"'")
	mustSay(t, said, "zip TEXT (leading zeros)")
	s.is("SELECT zip FROM contacts WHERE id IN ('c0', 'last') ORDER BY zip", "00501\n10000")
	s.is("COUNT zip = '00501'", "1")
	s.is("COUNT zip IS NULL", "0")
}

// TestUnnamedColumn: a column without a name is passed over, but COPY asks first if it has values.
func TestUnnamedColumn(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	load := "COPY contacts FROM '" + s.file("unnamed.csv", "id,,age,\nc1,x,31,\nc2,,44,\n") + "'"
	mustSay(t, s.run(exitFailed, load), "column 2 has values and no name")
	said := s.run(exitOK, load+" WITH (accept = 'unused_columns')")
	mustSay(t, said, "column 2 has values and no name")
	if said = s.run(exitOK, "COPY contacts FROM '"+s.file("empty.csv", "id,age,\nc1,31,\n")+"'"); strings.Contains(said, "no name") {
		t.Errorf("of a column without values: %s", said)
	}
}
