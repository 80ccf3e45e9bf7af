package parse

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/testseed"
)

// processorTime returns what the process has used so far. Other programs on the machine do not make it grow, as they do wall time.
func processorTime(t *testing.T) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// parseInLinearTime parses a text within an allowance of processor time that grows with its length. A slow machine
// needs a small part of it; a parser that is quadratic in 100,000 tokens needs many times as much.
func parseInLinearTime(t *testing.T, text string) error {
	t.Helper()
	start := processorTime(t)
	_, err := Statement(text)
	allowed := 2*time.Second + time.Duration(len(text))*5*time.Microsecond
	if took := processorTime(t) - start; took > allowed {
		t.Errorf("%d bytes took %v of processor time, more than %v: %.60s…", len(text), took, allowed, text)
	}
	return err
}

// TestLimits sends what is too long, too deep or too many; each must be an error that says so, at once.
func TestLimits(t *testing.T) {
	rep := strings.Repeat
	cases := []struct{ name, text, want string }{
		{"12 MB", "COUNT a = '" + rep("x", 12<<20) + "'", "the statement has 12582924 bytes"},
		{"just over 4 MiB", "COUNT a" + rep(" ", 4<<20-6), "the statement has 4194305 bytes"},
		{"100,000 brackets", "COUNT " + rep("(", 100_000) + "a" + rep(")", 100_000), "brackets are nested deeper than 200"},
		{"100,000 square brackets", "COUNT DID " + rep("a[DID ", 100_000), "brackets are nested deeper than 200"},
		{"100,000 NOT", "COUNT " + rep("NOT ", 100_000) + "a", "nested deeper than 200"},
		{"100,000 minus", "COUNT " + rep("- ", 100_000) + "a > 1", "nested deeper than 200"},
		{"100,000 CASE", "COUNT " + rep("CASE WHEN ", 100_000) + "a", "nested deeper than 200"},
		{"100,000 CASE ELSE", "COUNT " + rep("CASE WHEN a THEN b ELSE ", 10_000) + "a", "nested deeper than 200"},
		{"100,000 calls", "COUNT " + rep("f(", 100_000) + "a", "nested deeper than 200"},
		{"a 1 MB identifier", "COUNT " + rep("x", 1<<20) + " = 1", "the name has 1048576 bytes"},
		{"a 1 MB quoted identifier", `COUNT "` + rep("x", 1<<20) + `" = 1`, "the name has 1048576 bytes"},
		{"a 1 MB parameter", "COUNT a = $" + rep("x", 1<<20), "the name has 1048577 bytes"},
		{"a 2 MB text", "COUNT a = '" + rep("x", 2<<20) + "'", "the text has 2097152 bytes"},
		{"100,001 values", "COUNT a IN (1" + rep(",1", 100_000) + ")", "the list has more than 100000 values"},
		{"100,001 ids", "ALTER SEGMENT s ADD 'a'" + rep(",'a'", 100_000), "the list has more than 100000 ids"},
		{"100,001 ids in brackets", "CREATE STATIC SEGMENT s ('a'" + rep(",'a'", 100_000) + ")", "the list has more than 100000 ids"},
		{"100,000 EXPLAIN", rep("EXPLAIN ", 100_000) + "COUNT a", "expected a statement after EXPLAIN"},
		{"100,000 groups", "SELECT a FROM contacts GROUP BY " + rep("(", 100_000), "brackets are nested deeper than 200"},
		{"100,001 values of HAS", "COUNT a HAS ANY (1" + rep(",1", 100_000) + ")", "the list has more than 100000 values"},
		{"100,000 sequences", "COUNT " + rep("DID SEQUENCE (a[", 100_000), "brackets are nested deeper than 200"},
		{"20,000 AMONG", "COUNT " + rep("IN TOP 5 BY a AMONG ", 20_000) + "a", "nested deeper than 200"},
		{"20,000 AMONG NOT", "COUNT " + rep("IN TOP 5 BY a AMONG NOT ", 20_000) + "a", "nested deeper than 200"},
		{"100,000 ntile", "COUNT " + rep("ntile(4, ", 100_000) + "a", "brackets are nested deeper than 200"},
		{"100,000 POPULATION", "COUNT " + rep("POPULATION(avg, a AMONG ", 100_000) + "a", "brackets are nested deeper than 200"},
		{"100,000 OF SAME", "COUNT " + rep("ANY OF SAME a (", 100_000) + "a", "brackets are nested deeper than 200"},
		{"100,000 COUNT OF SAME", "COUNT " + rep("COUNT OF SAME a (", 100_000) + "a", "brackets are nested deeper than 200"},
		{"100,000 HAS", "COUNT " + rep("HAS a[", 100_000) + "a", "brackets are nested deeper than 200"},
		{"100,000 WITHOUT", "COUNT " + rep("DID a WITHOUT b[", 100_000) + "a", "brackets are nested deeper than 200"},
		{"20,000 windows", "COUNT DID a" + rep(" WITHIN 3d AFTER IN TOP 5 BY b", 20_000), "found IN"},
		{"20,000 parts with AMONG", "CREATE WATERFALL w AS a: " + rep("IN TOP 5 BY a AMONG ", 20_000), "nested deeper than 200"},
		{"100,001 values of a list", "CREATE LIST l ('a'" + rep(",'a'", 100_000) + ")", "the statement has more than 100000 values"},
		{"100,001 values to add", "ALTER LIST l ADD 'a'" + rep(",'a'", 100_000), "the statement has more than 100000 values"},
		{"100,001 options", "COUNT largest(a.b" + rep(",1", 100_001) + ") > 1", "the list has more than 100000 values"},
		{"20,000 steps", "COUNT DID SEQUENCE (a" + rep(" THEN a", 20_000) + ")", "a sequence has more than 16 steps"},
		{"10,001 parts", "CREATE WATERFALL w AS a: b" + rep(", a: b", 10_001), "more than 10000 parts"},
		{"a long negative step", "COUNT DID SEQUENCE (a THEN NOT b WITHIN " + rep("9", 100) + "d)", "is too long"},
		{"more of the last than can be counted", "COUNT DID a FOR ANY OF LAST 99999999999999999999 b ON c", "too large to count"},
		{"300 levels of JSON", "COUNT JSON '" + rep(`{"type":"not","x":`, 300) + `{"name":"a"}` + rep("}", 300) + "'", "nested deeper than 200"},
		{"150 levels of JSON in 100 brackets", "COUNT " + rep("(", 100) + "JSON '" + rep(`{"type":"not","x":`, 150) + `{"name":"a"}` + rep("}", 150) + "'" + rep(")", 100), "nested deeper than 200"},
		{"50,000 levels of JSON", "COUNT JSON '" + rep(`{"type":"not","x":`, 50_000) + "'", "JSON tree"},
		{"20,000 terms of JSON", "COUNT JSON '" + `{"type":"or","terms":[{"name":"a"}` + rep(`,{"name":"a"}`, 20_000) + "]}'", "more than 10000 operators"},
		{"10,001 plus", "COUNT a" + rep("+a", 10_001) + " > 1", "more than 10000 operators"},
		{"10,001 OR", "COUNT a" + rep(" OR a", 10_001), "more than 10000 operators"},
		{"chains within chains", "COUNT " + rep("(", 100) + "a" + rep(rep(" OR a", 200)+")", 100), "more than 10000 operators"},
		{"NOT within subselects", "COUNT " + rep(rep("NOT ", 100)+"EXISTS (SELECT a FROM b WHERE ", 100) + "a" + rep(")", 100), "nested deeper than 200"},
		{"chains within subselects", "COUNT " + rep("(SELECT ", 50) + "a" + rep(" FROM b)"+rep(" + a", 400), 50), "more than 10000 operators"},
		{"100,000 joins", "SELECT a FROM b" + rep(" JOIN b ON a", 100_000), "nested deeper than 200"},
		{"100,000 joins without ON", "SELECT a FROM b" + rep(" JOIN b", 100_000), "nested deeper than 200"},
		{"100,000 tables", "SELECT a FROM b" + rep(", b", 100_000), "nested deeper than 200"},
		{"100,000 UNION", "SELECT a FROM b" + rep(" UNION SELECT a FROM b", 100_000), "nested deeper than 200"},
		{"300,000 mixed", "COUNT a" + rep(" OR a AND a", 300_000), "AND and OR are mixed"},
		{"a long number of days", "COUNT a WITHIN " + rep("9", 1<<20) + "d", "is too long"},
		{"more months than fit", "COUNT a WITHIN 2147483648mo", "is too long"},
		{"more days than fit", "COUNT a WITHIN 99999999999999d", "is too long"},
		{"a large count", "COUNT DID a AT LEAST 99999999999999999999 TIMES", "too large to count"},
	}
	for _, c := range testseed.Sample(t, cases) {
		t.Run(c.name, func(t *testing.T) {
			err := parseInLinearTime(t, c.text)
			var d *diag.Error
			if !errors.As(err, &d) || !strings.Contains(d.Msg, c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			if len(d.Render()) > 4096 {
				t.Errorf("the message has %d bytes", len(d.Render()))
			}
		})
	}
}

// TestAtLimits sends what is just allowed.
func TestAtLimits(t *testing.T) {
	testseed.SkipIfQuick(t)
	rep := strings.Repeat
	cases := map[string]string{
		"4 MiB":                "COUNT a" + rep(" ", 4<<20-7),
		"199 brackets":         "COUNT " + rep("(", 199) + "a" + rep(")", 199),
		"199 NOT":              "COUNT " + rep("NOT ", 199) + "a",
		"100,000 values":       "COUNT a IN (1" + rep(",1", 99_999) + ")",
		"198 AMONG":            "COUNT " + rep("IN TOP 5 BY a AMONG ", 198) + "a",
		"100 sequences":        "COUNT " + rep("DID SEQUENCE (a[", 99) + "b" + rep("])", 99),
		"16 steps":             "COUNT DID SEQUENCE (a" + rep(" THEN a", 15) + ")",
		"100,000 listed":       "CREATE LIST l ('a'" + rep(",'a'", 99_999) + ")",
		"a name of 255":        "COUNT " + rep("x", 255) + " = 1",
		"a text of 1 MiB":      "COUNT a = '" + rep("x", 1<<20) + "'",
		"10,000 OR":            "COUNT a" + rep(" OR a", 10_000),
		"10,000 plus":          "COUNT a" + rep(" + a", 10_000) + " > 1",
		"10,000 subselects":    "COUNT a IN (" + rep("(SELECT a FROM b), ", 10_000) + "1)",
		"many chains, not one": "COUNT a IN (" + rep("a + a + a + a, ", 20_000) + "1)",
	}
	for name, text := range cases {
		t.Run(name, func(t *testing.T) {
			s, err := Statement(text)
			if err != nil {
				t.Fatal(err)
			}
			if again, err := Statement(print.Stmt(s)); err != nil || print.Stmt(again) != print.Stmt(s) {
				t.Errorf("it does not print and parse again: %v", err)
			}
		})
	}
}

// TestNoExponential parses what makes parsers that try one alternative after the other slow.
func TestNoExponential(t *testing.T) {
	for _, text := range []string{
		"COUNT " + strings.Repeat("((a + 1) > 2 AND ", 90) + "b" + strings.Repeat(")", 90),
		"COUNT " + strings.Repeat("sum((a), ", 150) + "1" + strings.Repeat(")", 150) + " > 1",
		"COUNT " + strings.Repeat("count(x[", 90) + "b" + strings.Repeat("])", 90),
		"COUNT " + strings.Repeat("first((a, b)[c]) ", 1000),
		"COUNT " + strings.Repeat("DID SEQUENCE (a[HAS NO ", 60) + "b" + strings.Repeat("])", 60),
		"COUNT " + strings.Repeat("ntile(4, first((a, b)[", 60) + "b" + strings.Repeat("]))", 60),
		"COUNT " + strings.Repeat("NONE OF SAME a (IN TOP 5 BY b AMONG (", 60) + "b" + strings.Repeat("))", 60),
		"COUNT a BETWEEN " + strings.Repeat("count(a BETWEEN 1d AND 2d AGO) BETWEEN ", 1000) + "1 AND 2",
	} {
		_ = parseInLinearTime(t, text)
	}
}
