package api

import (
	"strings"
	"testing"
)

// TestHintsMeanWhatWasWritten follows hints: what «» hold must stand in the hint of the mistake, and the statement with
// it answers what was meant, counted by hand.
func TestHintsMeanWhatWasWritten(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, text := range []string{
		"CREATE ATTRIBUTE history TEXT", "CREATE ATTRIBUTE news TEXT", "CREATE ATTRIBUTE age INT", "CREATE ATTRIBUTE ok BOOL", "CREATE ATTRIBUTE tags SET",
		"CREATE ATTRIBUTE born DATE", "CREATE ATTRIBUTE seen TIMESTAMP", "CREATE EVENT buy (amount INT, note TEXT)",
		"UPSERT CONTACT 'a' SET history = '9', news = 'true', age = 9, ok = TRUE, tags = 'vip', born = '1989-12-31', seen = '2020-01-01'",
		"UPSERT CONTACT 'b' SET history = '30', news = 'true', age = 30, ok = TRUE, tags = 'new', born = '1990-01-01', seen = '2026-03-30'",
		"UPSERT CONTACT 'c' SET history = '100.5', news = 'false', age = 100, ok = FALSE, tags = 'vip', born = '1990-06-01', seen = '2026-03-31'",
		"UPSERT CONTACT 'd' SET history = 'many', born = '2000-01-01'",
		"TRACK buy FOR 'a' AT '2026-03-30' (amount = 1)", "TRACK buy FOR 'b' AT '2026-03-30' (amount = 2)", "TRACK buy FOR 'b' AT '2026-03-30' (amount = 3)",
		"TRACK buy FOR 'c' AT '2026-03-30' (amount = 4)", "TRACK buy FOR 'c' AT '2026-03-30' (amount = 5)", "TRACK buy FOR 'c' AT '2026-03-30' (amount = 6)",
	} {
		mustDo(t, s, text)
	}
	for _, c := range [][3]string{
		// texts that hold numbers, truths and dates
		{"COUNT history > 30", "COUNT «TRY_CAST(history AS DECIMAL(2)) > 30»", "1"},
		{"COUNT 30 <= history", "COUNT «TRY_CAST(history AS DECIMAL(2)) >= 30»", "2"},
		{"COUNT history = 30", "COUNT «TRY_CAST(history AS DECIMAL(2)) = 30»", "1"},
		{"COUNT history = 30", "COUNT «history = '30'»", "1"},
		{"COUNT history > 100.4999", "COUNT «TRY_CAST(history AS DECIMAL(4)) > 100.4999»", "1"},
		{"COUNT history BETWEEN 9 AND 31", "COUNT «TRY_CAST(history AS DECIMAL(2)) BETWEEN 9 AND 31»", "2"},
		{"COUNT history NOT BETWEEN 9 AND 31", "COUNT «TRY_CAST(history AS DECIMAL(2)) NOT BETWEEN 9 AND 31»", "1"},
		{"COUNT history IN (9, 30)", "COUNT «TRY_CAST(history AS DECIMAL(2)) IN (9, 30)»", "2"},
		{"COUNT history > age", "COUNT «TRY_CAST(history AS DECIMAL(2)) > age»", "1"},
		{"COUNT news = TRUE", "COUNT «TRY_CAST(news AS BOOL) = TRUE»", "2"},
		{"SELECT max(history + 1) FROM contacts", "SELECT max(«TRY_CAST(history AS DECIMAL(2))» + 1) FROM contacts", "101.5"},
		{"SELECT sum(history) FROM contacts", "SELECT «sum(TRY_CAST(history AS DECIMAL(2)))» FROM contacts", "139.5"},
		// truths and sets
		{"COUNT ok <> 1", "COUNT «NOT ok»", "1"},
		{"COUNT tags = 'vip'", "COUNT «tags HAS 'vip'»", "2"},
		{"COUNT tags <> 'vip'", "COUNT «NOT tags HAS 'vip'»", "1"},
		{"COUNT tags NOT LIKE 'vip'", "COUNT «NOT tags HAS 'vip'»", "1"},
		{"COUNT news HAS 'true'", "COUNT «news = 'true'»", "2"},
		{"COUNT news HAS ANY ('true', 'x')", "COUNT «news IN ('true', 'x')»", "2"},
		{"COUNT news HAS NONE ('true')", "COUNT «news NOT IN ('true')»", "1"},
		// dates
		{"COUNT seen < 30d AS OF '2026-04-01'", "COUNT «seen WITHIN 30d» AS OF '2026-04-01'", "2"},
		{"COUNT seen < 30d AS OF '2026-04-01'", "COUNT «seen < now() - 30d» AS OF '2026-04-01'", "1"},
		{"COUNT born > 19900101", "COUNT «born > '1990-01-01'»", "2"},
		{"COUNT seen = 20260330", "COUNT «seen DURING '2026-03-30'»", "1"},
		{"COUNT born <= 1990", "COUNT «year(born) <= 1990»", "3"},
		{"COUNT DID buy DURING '2026'", "COUNT DID buy «DURING '2026-01' TO '2026-12'»", "3"},
		{"COUNT DID buy DURING 2026", "COUNT DID buy «DURING '2026-01' TO '2026-12'»", "3"},
		// how often
		{"COUNT DID buy > 2", "COUNT «DID buy MORE THAN 2 TIMES»", "1"},
		{"COUNT DID buy >= 2 TIMES", "COUNT «DID buy AT LEAST 2 TIMES»", "2"},
		{"COUNT DID buy < 2 TIMES", "COUNT «DID buy FEWER THAN 2 TIMES»", "2"},
		{"COUNT DID buy[amount > 1] <= 1", "COUNT «DID buy[amount > 1] AT MOST 1 TIME»", "2"},
		{"COUNT DID buy = 2", "COUNT «DID buy TWICE»", "1"},
		{"COUNT DID buy LESS THAN 2 TIMES", "COUNT DID buy «FEWER THAN» 2 TIMES", "2"},
		{"COUNT DID buy AT MOST 1 DAYS", "COUNT DID buy «ON AT MOST 1 DAY»", "4"},
		{"COUNT DID buy BETWEEN 1 AND 2 DAYS", "COUNT days(buy) «BETWEEN 1 AND 2»", "3"},
		{"COUNT DID buy AT LEAST 2 TIMES IN 3d AS OF '2026-04-01'", "COUNT DID buy AT LEAST 2 TIMES «WITHIN 3d» AS OF '2026-04-01'", "2"},
		{"COUNT DID buy IN LAST 3 DAYS AS OF '2026-04-01'", "COUNT DID buy «WITHIN 3 days» AS OF '2026-04-01'", "3"},
		{"COUNT DID buy DURING LAST 3d AS OF '2026-04-01'", "COUNT DID buy «DURING LAST 3 DAYS» AS OF '2026-04-01'", "3"},
		{"COUNT DID NOT buy AT LEAST 2 TIMES", "COUNT «DID buy FEWER THAN 2 TIMES»", "2"},
		// the first so many
		{"COUNT IN TOP 50 PERCENT OF sum(buy.amount)", "COUNT «IN TOP 50 PERCENT BY sum(buy.amount)»", "2"},
		{"COUNT IN BOTTOM 50 PERCENT age", "COUNT «IN BOTTOM 50 PERCENT BY age»", "2"},
		{"COUNT age IN TOP 1", "COUNT «IN TOP 1 BY age»", "1"},
		{"COUNT TOP 50 PERCENT BY age", "COUNT «IN TOP 50 PERCENT BY »age", "2"},
		// what is rarely meant
		{"COUNT IN TOP 100 PERCENT BY age AMONG ok", "COUNT «(age IS NOT NULL AND (ok))»", "2"},
		{"SELECT count(age > 10) FROM contacts", "SELECT «count(*) FILTER (WHERE age > 10)» FROM contacts", "2"},
		{"SELECT ntile(2, age) FROM contacts WHERE age > 10", "SELECT ntile(2, age «AMONG (age > 10)») FROM contacts WHERE age > 10 ORDER BY id", "1\n2"},
		{"COUNT age > 10 AND IN BOTTOM 30 PERCENT BY age", "COUNT age > 10 AND IN BOTTOM 30 PERCENT BY age «AMONG (age > 10)»", "1"},
		{"SELECT count(*) FROM contacts GROUP BY age / 50", "SELECT count(*) FROM contacts GROUP BY «floor(age / 50)»", "2\n1\n1"},
		{"COUNT share(buy[amount > 2]) > 60%", "COUNT share(buy[amount > 2]) > «60 PERCENT»", "1"},
		{"COUNT count(buy) < 1", "COUNT «DID NOT buy»", "1"},
		{"COUNT age BETWEEN 30 AND 9", "COUNT «age BETWEEN 9 AND 30»", "2"},
		{"COUNT news <> 'true'", "COUNT «news IS DISTINCT FROM 'true'»", "2"},
	} {
		hint := hintOf(s, c[0])
		before, rest, _ := strings.Cut(c[1], "«")
		piece, after, _ := strings.Cut(rest, "»")
		if !strings.Contains(hint, piece) {
			t.Errorf("%s\n  hint %s\n  does not say %s", c[0], hint, piece)
		}
		if got, err := do(s, before+piece+after); err != nil || c[2] != "" && got.String() != c[2] {
			t.Errorf("%s\n  followed: %s%s%s\n  is %v, %v; want %s", c[0], before, piece, after, got, err, c[2])
		}
	}
}

// TestSkippedDay: of a day that the base's zone passed over the error says so, not that dates are in the wrong order.
func TestSkippedDay(t *testing.T) {
	t.Parallel()
	s := openService(t)
	must(t, s, "", "CREATE BASE samoa WITH (timezone = 'Pacific/Apia')")
	must(t, s, "samoa", "CREATE EVENT e ()")
	if _, err := ask(s, "samoa", "COUNT DID e DURING '2011-12-30'"); err == nil || !strings.Contains(err.Error(), "no such day") {
		t.Errorf("the day that Samoa passed over: %v", err)
	}
	if got := must(t, s, "samoa", "COUNT DID e DURING '2011-12-31'"); got != "0" {
		t.Errorf("the day after it: %s", got)
	}
}
