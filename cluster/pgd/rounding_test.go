package pgd

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

// The operators round a quotient in a subquery's column, and flattening does not. That is a known issue. This file proves that it is the
// cause of a difference between the two.

// differsByRounding needs the rounding to be visible in the answers themselves, or else a second statement that reproduces it.
func (c *crossCheck) differsByRounding(nested way, got *outcome) bool {
	return len(quotientColumns(c.queryCase)) > 0 && sameButLastDigits(c.want, got) || c.agreesOnceRounded(nested, got)
}

// sameButLastDigits reports whether two answers differ only in FLOAT cells, and only after their 12th digit or decimal.
func sameButLastDigits(a, b *outcome) bool {
	return slices.Equal(a.types, b.types) && slices.EqualFunc(a.cells, b.cells, func(rowA, rowB []string) bool {
		for i := range rowA {
			x, errX := strconv.ParseFloat(rowA[i], 64)
			y, errY := strconv.ParseFloat(rowB[i], 64)
			isClose := a.types[i] == "float64" && errX == nil && errY == nil && math.Abs(x-y) <= 1e-12*max(1, math.Abs(x))
			if rowA[i] != rowB[i] && !isClose {
				return false
			}
		}
		return true
	})
}

// agreesOnceRounded reports whether both planners give the operators' rows once the statement itself rounds its subqueries' quotients.
func (c *crossCheck) agreesOnceRounded(nested way, got *outcome) bool {
	givesThoseRows := func(o *outcome) bool {
		return o.err == nil && slices.Contains(o.asked, fastpath.Unnest) && sameButLastDigits(o, got)
	}
	return slices.ContainsFunc(roundedVariants(c.queryCase), func(s queryCase) bool {
		return givesThoseRows(c.run(c.usual(), s)) && givesThoseRows(c.run(nested, s))
	})
}

// roundedVariants returns a statement with each rounding that a subquery may apply: to 6 or more decimals, or in the dialect postgresql
// to the 15 digits of a FLOAT.
func roundedVariants(s queryCase) (variants []queryCase) {
	roundings := []string{"(%s)::float8::numeric"}
	if s.dialect == ast.Muster {
		roundings = nil
		for decimals := 6; decimals <= 18; decimals++ {
			roundings = append(roundings, "round(%s, "+strconv.Itoa(decimals)+")")
		}
	}
	for _, at := range quotientColumns(s) {
		for _, rounding := range roundings {
			variant := s
			variant.text = s.text[:at.Start] + fmt.Sprintf(rounding, s.text[at.Start:at.End]) + s.text[at.End:]
			variants = append(variants, variant)
		}
	}
	return variants
}

var mayBeQuotient = regexp.MustCompile(`/|avg\(|epoch`)

// quotientColumns returns the places of the subqueries' columns that may be quotients.
func quotientColumns(s queryCase) (places []diag.Span) {
	tree, _, _ := parse.StatementIn(s.text, s.dialect) // it has run
	for _, query := range ast.Selects(tree) {
		for _, item := range query.Items {
			if query == tree || item.Star {
				continue
			}
			if at := item.X.Span(); mayBeQuotient.MatchString(s.text[at.Start:at.End]) {
				places = append(places, at)
			}
		}
	}
	return places
}

// threePurchases are simultaneous, and their average is 4 / 3.
const threePurchases = "INSERT INTO buy (contact, time, amount) VALUES ('x', '2025-01-01', 1), ('x', '2025-01-01', 1), ('x', '2025-01-01', 2)"

func TestOnlyRoundingExcusesADifferenceOfThePlanners(t *testing.T) {
	testseed.SkipIfQuick(t)
	w, _ := startShops(t, newTally(), recordedSeed, recordedZone)
	w.everywhere(threePurchases)
	s := queryCase{text: "SELECT count(*) FROM (SELECT contact, avg(amount) AS q FROM buy WHERE contact = 'x' GROUP BY 1) t WHERE q * 3 >= 4"}
	c := crossCheck{ways: w, queryCase: s, want: w.check(s)}
	if w.rounded == 0 {
		t.Error("no run was excused; if subqueries no longer round, delete the excuse")
	}
	miscounted := &outcome{types: c.want.types, cells: [][]string{{"2"}}}
	if c.differsByRounding(w.usual().without(fastpath.Unnest), miscounted) {
		t.Error("a count that rounding cannot cause is excused")
	}
	s = queryCase{text: "SELECT q FROM (SELECT contact, avg(amount) AS q FROM buy WHERE contact = 'x' GROUP BY 1) t", dialect: ast.PostgreSQL}
	c = crossCheck{ways: w, queryCase: s, want: w.check(s)}
	for average, want := range map[string]bool{"1.33333333333333": true, "1.333333333": false} {
		got := &outcome{types: c.want.types, cells: [][]string{{average}}}
		if c.differsByRounding(w.usual().without(fastpath.Unnest), got) != want {
			t.Errorf("the average %s is excused: %t", average, !want)
		}
	}
}
