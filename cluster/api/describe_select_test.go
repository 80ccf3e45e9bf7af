package api

import (
	"regexp"
	"strings"
	"testing"
)

var trailingZeros = regexp.MustCompile(`(?:\.0+|(\.\d*[1-9])0+) \|`)

// TestDescribeEqualsSelect has columns with few and with many values, among them quotients.
func TestDescribeEqualsSelect(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 300)
	converse(t, s, `TRACK buy FOR 'c1' (amount = 10)
		TRACK buy FOR 'c1' (amount = 10)
		TRACK buy FOR 'c2' (amount = 250)
		CREATE ATTRIBUTE aov AS avg(buy.amount)`)
	if got := mustDo(t, s, "DESCRIBE contacts"); !strings.Contains(got, "2 | 10.000000 | 250.000000") {
		t.Errorf("the overview is\n%s", got)
	}
	for _, expression := range []string{
		"aov", "n", "n / 3", "mod(n, 7) / 3", "n * 1.5", "sqrt(n)", "n > 5", "n * 100000000000000 / 4", "share(buy[amount > 10])", "nullif(n, n) / 2",
		"concat('t', mod(n, 5))", "concat('t', least(n, 290))", "CAST(created_at AS DATE)",
	} {
		mustDo(t, s, "CREATE ATTRIBUTE v AS "+expression)
		got := trailingZeros.ReplaceAllString(mustDo(t, s, "DESCRIBE v"), "$1 |")
		queries := []string{
			"SELECT 'values', NULL, count(*) FROM contacts WHERE v IS NOT NULL",
			"SELECT 'distinct', NULL, count(DISTINCT v) FROM contacts",
			"SELECT 'min', min(v) FROM contacts HAVING min(v) IS NOT NULL",
			"SELECT 'max', max(v) FROM contacts HAVING max(v) IS NOT NULL",
			"SELECT 'top', v, count(*) FROM contacts WHERE v IS NOT NULL GROUP BY v ORDER BY 3 DESC, v LIMIT 5",
		}
		for _, query := range queries {
			for want := range strings.Lines(mustDo(t, s, query)) {
				if !strings.Contains(got, trailingZeros.ReplaceAllString(strings.TrimSpace(want)+" |", "$1 |")) {
					t.Errorf("%s lacks %q:\n%s", expression, want, got)
				}
			}
		}
		mustDo(t, s, "DROP ATTRIBUTE v")
	}
}

// TestDescribeOfStoredEqualsComputed compares the counts of a median with those of GROUP BY.
func TestDescribeOfStoredEqualsComputed(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 300)
	statistics := func(name string) string {
		described := mustDo(t, s, "DESCRIBE "+name)
		return strings.Join(regexp.MustCompile(`(?m)^(values|distinct|min|max|top) .*`).FindAllString(described, -1), "\n")
	}
	for _, expression := range []string{"(n - 150) * 10000000000000000", "mod(n * n, 41) * 1000.50", "sqrt(mod(n, 70)) - 3", "nullif(mod(n, 3), 1) * 99999"} {
		mustDo(t, s, "CREATE ATTRIBUTE computed AS "+expression)
		mustDo(t, s, "UPDATE contacts SET kept = computed WHERE TRUE")
		if got, want := statistics("kept"), statistics("computed"); got != want || want == "" {
			t.Errorf("%s has\n%s\nwant\n%s", expression, got, want)
		}
		converse(t, s, "DROP ATTRIBUTE computed\nDROP ATTRIBUTE kept")
	}
}
