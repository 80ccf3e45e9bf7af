package random

import (
	"strconv"

	"github.com/musterdb/muster/storage/schema"
)

// The forms of SQL, window functions and statistics.

// sqlNumber is a function of a number that no product of it can make too large.
func (run *Run) sqlNumber(pl place, sub func() string) string {
	switch run.r.IntN(7) {
	case 0:
		return "(" + sub() + " % " + pick(run, []string{"3", "-2", "0.7", "0", sub()}) + ")"
	case 1:
		return "nullif(" + sub() + ", " + strconv.Itoa(run.r.IntN(3)) + ")"
	case 2:
		return pick(run, []string{"sqrt(", "ln(", "p_value("}) + sub() + ")"
	case 3:
		return "extract(" + pick(run, []string{"quarter", "dow", "week", "doy", "minute"}) + " FROM " + run.timeOf(pl) + ")"
	case 4:
		return "CAST(least(greatest(" + sub() + ", -1000000), 1000000) AS " + pick(run, []string{"INT", "NUMERIC(12, 1)", "FLOAT"}) + ")"
	}
	return pick(run, []string{"floor(", "ceil("}) + sub() + ")"
}

// sqlTotal is a total with FILTER, one of a condition, or a statistic.
func (run *Run) sqlTotal(pl place) string {
	x := func() string {
		if f, ok := run.field(pl, schema.KindInt, schema.KindDecimal, schema.KindFloat); ok && run.chance(0.7) {
			return withSquareInRange(f)
		}
		return "(" + run.cond(pl, 1) + ")"
	}
	filter := " FILTER (WHERE " + run.cond(pl, 2) + ")"
	switch run.r.IntN(7) {
	case 0:
		return "count(*)" + filter
	case 1:
		return pick(run, []string{"count(", "count(DISTINCT ", "min(", "median("}) + run.value1(pl) + ")" + filter
	case 2:
		return pick(run, []string{"sum(", "avg("}) + x() + " )" + pick(run, []string{"", filter})
	case 3:
		return "corr(" + x() + ", " + x() + ")" + pick(run, []string{"", filter})
	case 4:
		return "zscore(" + x() + ", (" + run.cond(pl, 1) + "), (" + run.cond(pl, 1) + "))"
	}
	return pick(run, []string{"variance(", "stddev_samp(", "stderr("}) + x() + ")" + pick(run, []string{"", filter})
}

// withSquareInRange bounds a number so that its square neither overflows nor underflows. Only then is a statistic exact (rule 24.1).
func withSquareInRange(f field) string {
	bounded := "least(greatest(" + f.text + ", -1000000), 1000000)"
	if f.typ.Kind != schema.KindFloat {
		return bounded
	}
	return "CASE WHEN abs(" + f.text + ") < 1e-140 THEN 0 ELSE " + bounded + " END"
}

// over is a window function of a statement with some terms.
func (run *Run) over(pl place, terms []string) string {
	of := func() string {
		if len(terms) > 0 && run.chance(0.5) {
			return "(" + pick(run, terms) + ")"
		}
		return pick(run, []string{"count(*)", "count(*)", "max(" + run.value1(pl) + ")"})
	}
	number := "count(*)"
	if f, ok := run.field(pl, schema.KindInt, schema.KindDecimal, schema.KindFloat); ok && run.chance(0.6) {
		number = pick(run, []string{"sum(", "avg("}) + "least(greatest(" + f.text + ", -1000000), 1000000))"
	}
	s := pick(run, []string{
		"row_number()", "rank()", "dense_rank()", "ntile(3)", "count(*)", "lag(" + of() + ")", "lead(" + number + ", 2, 0)", "first_value(" + of() + ")",
		"count(" + of() + ")", "min(" + of() + ")", "max(" + of() + ")", "sum(" + number + ")", "sum(" + number + ")", "avg(" + number + ")",
	}) + " OVER ("
	if run.chance(0.4) {
		s += "PARTITION BY " + of()
	}
	if run.chance(0.7) {
		s += " ORDER BY " + of() + pick(run, []string{"", " DESC", " NULLS FIRST"})
	}
	return s + pick(run, []string{"", "", " ROWS 2 PRECEDING", " ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING", " ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING"}) + ")"
}

// unnested is a term of the values of a SET, or nothing.
func (run *Run) unnested(pl place) string {
	if f, ok := run.field(pl, schema.KindSet); ok && run.chance(0.7) {
		return "unnest(" + f.text + ")"
	}
	if f, ok := run.field(pl, schema.KindText); ok {
		return "unnest(split(" + f.text + ", 'a'))"
	}
	return ""
}
