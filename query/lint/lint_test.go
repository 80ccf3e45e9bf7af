package lint

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

func shop() *schema.Schema {
	s := schema.New(1, "shop", schema.BaseOptions{})
	for i, a := range []struct {
		name string
		kind schema.Kind
	}{
		{"country", schema.KindText}, {"city", schema.KindText}, {"age", schema.KindInt}, {"signup_at", schema.KindTimestamp},
		{"birthday", schema.KindDate}, {"tags", schema.KindSet}, {"opt_in", schema.KindBool}, {"ltv", schema.KindFloat},
	} {
		s.Attrs = append(s.Attrs, schema.Attribute{ID: schema.FirstAttrID + schema.AttrID(i), Name: a.name, Type: schema.Type{Kind: a.kind}})
	}
	s.Events = []schema.EventType{
		{ID: 1, Name: "purchase", Props: []schema.Property{
			{ID: 16, Name: "amount", Type: schema.Type{Kind: schema.KindDecimal, Scale: 2}},
			{ID: 17, Name: "category", Type: schema.Type{Kind: schema.KindText}}}},
		{ID: 3, Name: "pet", Object: true},
		{ID: 2, Name: "open", Props: []schema.Property{{ID: 18, Name: "campaign", Type: schema.Type{Kind: schema.KindText}}}},
	}
	for i, x := range []schema.Segment{
		{Name: "rich", Text: "ltv > 5", Attrs: []schema.AttrID{schema.FirstAttrID + 7}},
		{Name: "nested", Text: "IN SEGMENT rich", Uses: []schema.SegmentID{1}},
		{Name: "listed", Attr: 90},
		{Name: "busy", Text: "ltv > 5 AND DID open", Attrs: []schema.AttrID{schema.FirstAttrID + 7}, Events: []schema.EventID{2}},
		{Name: "known", Text: "ltv > 5 AND KNOWN FOR 3d", Attrs: []schema.AttrID{schema.FirstAttrID + 7}},
		{Name: "dated", Text: "birthday = '2000-01-01'", Attrs: []schema.AttrID{schema.FirstAttrID + 4}},
		{Name: "round", Text: "IN SEGMENT round", Uses: []schema.SegmentID{7}},
		{Name: "stage", Parts: []schema.Part{{Name: "young"}, {Name: "old"}}},
		{Name: "city", Parts: []schema.Part{{Name: "big"}}},
	} {
		x.ID = schema.SegmentID(i + 1)
		s.Segments = append(s.Segments, x)
	}
	return s
}

// TestCheck holds what is warned of, and beside it what looks like it and is left alone. A want is a part of the
// only warning's message, then " | " and a part of its hint; nothing means no warning.
func TestCheck(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		// types that forget
		{"CREATE ATTRIBUTE token KEY", "a hash of token | TEXT keeps it"},
		{"CREATE EVENT sale (amount INT, \"order no\" KEY) ID \"order no\"", "a hash of \"order no\" | is an event's ID as well"},
		{"ALTER EVENT purchase ADD (order_no key)", "a hash of order_no"},
		{"CREATE OBJECT car (plate KEY)", "a hash of plate"},
		{"CREATE LOOKUP store (vat_no KEY) KEY store_id", "a hash of vat_no"},
		{"CREATE EVENT sale (order_no TEXT) ID order_no", ""},
		// a window after PER
		{"COUNT DID purchase[time WITHIN 120d] PER category [count(*) >= 3]", ""},
		// whatever the plan
		{"SELECT median(a.amount) FROM purchase a JOIN purchase b USING (contact)", "median is the lower"},
		{"SELECT count(a.amount > 5) FROM purchase a JOIN open b ON a.category = b.campaign", "counts the rows for which this is true or false"},
		{"SELECT 1 FROM contacts c JOIN open o ON o.campaign = c.city WHERE c.country <> 'PL'", "contacts whose c.country is not known"},
		{"SELECT 1 FROM contacts c JOIN open o ON o.campaign = c.city AND signup_at <= '2026-01-01'", "signup_at is an instant"},
		{"SELECT 1 FROM contacts c JOIN open o ON o.campaign = c.city WHERE o.campaign <> 'a' AND c.id <> 'b'", ""},
		{"INSERT INTO open (contact, time) SELECT id, signup_at FROM contacts WHERE signup_at <= '2026-01-01'", "signup_at is an instant"},
		// newcomers
		{"COUNT DID NOT open WITHIN 14d", "less than 14d ago match too | DID NOT open WITHIN 14d AND KNOWN FOR 14d"},
		{"COUNT country = 'PL' AND DID NOT purchase[amount > 5] WITHIN 1mo", "less than 1mo ago | KNOWN FOR 1mo"},
		{"COUNT DID NOT open WITHIN 14d OR age > 3", "less than 14d ago"},
		{"CREATE SEGMENT s AS DID NOT open WITHIN 14d", "less than 14d ago"},
		{"UPDATE contacts SET age = 1 WHERE DID NOT open WITHIN 14d", "less than 14d ago"},
		{"SELECT contact FROM purchase WHERE contact IN (DID NOT open WITHIN 14d)", "less than 14d ago"},
		{"EXPLAIN COUNT DID NOT open WITHIN 14d", "less than 14d ago"},
		{"COUNT DID NOT open WITHIN 14d AND KNOWN FOR 14d", ""},
		{"COUNT KNOWN FOR 30d AND (DID NOT open WITHIN 14d OR age > 3)", ""},
		{"COUNT DID purchase AND DID NOT open WITHIN 14d", ""},
		{"COUNT signup_at WITHIN 30d AND DID NOT open WITHIN 14d", ""},
		{"COUNT created_at < '2026-01-01' AND DID NOT open WITHIN 14d", ""},
		{"COUNT IN SEGMENT vip AND DID NOT open WITHIN 14d", ""},
		{"COUNT NEVER DID open", ""},
		{"COUNT DID NOT open DURING LAST MONTH", ""},

		// sequences, rankings, objects
		{"COUNT DID SEQUENCE (open)", "one step only | DID open"},
		{"COUNT DID NOT SEQUENCE (open[campaign = 'a']) WITHIN 3d", "one step only | DID NOT open[campaign = 'a'] WITHIN 3d"},
		{"COUNT DID SEQUENCE (open THEN purchase WITHIN 8d) SPANNING 7d", "longer than SPANNING 7d"},
		{"COUNT DID SEQUENCE (open THEN purchase WITHIN 2d) WITHIN 1d", "longer than the sequence's WITHIN 1d"},
		{"COUNT DID SEQUENCE (open THEN purchase) SPANNING 2d WITHIN 1d", "SPANNING 2d is longer | leave SPANNING out"},
		{"COUNT DID SEQUENCE (open THEN NOT purchase WITHIN 8d) SPANNING 7d WITHIN 7d", ""},
		{"COUNT DID SEQUENCE (open THEN purchase WITHIN 1mo) SPANNING 7d", ""},
		{"COUNT DID SEQUENCE (open THEN purchase[category <> 'a']) WITHIN 30d", ""},
		{"COUNT DID open WITHOUT purchase[category <> 'a'] OR DID open FOR ANY OF LAST 3 purchase[category <> 'b'] ON id", ""},
		{"COUNT IN TOP 100 PERCENT BY ltv", "are all contacts who have a value | ltv IS NOT NULL"},
		{"COUNT IN TOP 100 BY ltv", ""},
		{"COUNT IN TOP 5 BY ltv AMONG (opt_in) AND age > 3", ""},
		{"COUNT age > 3 AND IN TOP 5 BY ltv AMONG opt_in", ""},
		{"COUNT IN TOP 5 BY ltv AMONG country <> 'PL'", "whose country is not known"},
		{"COUNT ANY OF SAME city (country <> 'PL')", "whose country is not known"},
		{"COUNT count(pet) >= 1", "counts all | write HAS pet"},
		{"COUNT count(pet) = 0", "counts all | write HAS NO pet"},
		{"CREATE WATERFALL w AS a: country <> 'PL', rest", "whose country is not known"},
		{"EXPLAIN CONTACT 'c1' WHERE country <> 'PL'", "whose country is not known"},

		// parts of a waterfall
		{"COUNT stage = 'olld'", "stage has no part 'olld' | did you mean 'old'?"},
		{"COUNT 'Old' <> waterfall(stage)", "no part 'Old' | did you mean 'old'?"},
		{"SELECT count(*) FROM open WHERE contact.stage IN ('old', 'gone')", "no part 'gone' | DESCRIBE WATERFALL stage"},
		{"COUNT stage = 'old' AND city = 'bigg' AND DID open[stage = 'olld']", ""},

		// sets that are null
		{"COUNT NOT tags HAS 'vip'", "whose tags is not known | tags IS NULL OR NOT tags HAS 'vip'"},
		{"COUNT tags HAS NONE ('a', 'b')", "whose tags is not known | tags IS NULL OR tags HAS NONE ('a', 'b')"},
		{"COUNT tags IS NULL OR NOT tags HAS 'vip'", ""},
		{"COUNT tags HAS 'new' AND NOT tags HAS 'vip'", ""},
		{"COUNT NOT values(open.campaign) HAS 'a'", ""},

		// deviations
		{"SELECT country, median(age) FROM contacts GROUP BY 1", "the lower of two | percentile_cont(0.5) WITHIN GROUP (ORDER BY age) for the mean, or p50(age)"},
		{"SELECT p50(age), max(median(purchase.amount)) FROM contacts", ""},
		{"SELECT stddev_pop(age), stddev_samp(age) FROM contacts", ""},

		// the name of a group
		{"SELECT segment, count(*) FROM contacts GROUP BY segment, SEGMENT (vip)", "no column says which | SEGMENT (vip) AS audience"},
		{"SELECT segment, who, count(*) FROM contacts GROUP BY segment, SEGMENT (vip) AS who", ""},
		{"SELECT segment, count(*) FROM contacts GROUP BY country, SEGMENT (vip)", ""},

		// both sides the same
		{"COUNT DID SEQUENCE (open THEN purchase[category = category])", "category of the same event, so that this is always true | category = view.category"},
		{"COUNT DID open WITHOUT purchase[category <> category]", "never true"},
		{"COUNT city = city", "both sides are city"},
		{"COUNT city = country", ""},
		{"COUNT DID SEQUENCE (open AS o THEN open[campaign = o.campaign])", ""},
		{"COUNT 'country' = 'DE'", "is a text and not what it names | country = 'DE'"},
		{"COUNT 'nothing' = 'DE'", ""},
		{"COUNT 1 = 1", ""},
		{"COUNT birthday WITHIN NEXT 7d", "does not come again | ANNIVERSARY(birthday) WITHIN NEXT 7d"},
		{"COUNT birthday WITHIN 30d", ""},
		{"COUNT ANNIVERSARY(birthday) WITHIN NEXT 7d", ""},
		{"COUNT signup_at WITHIN NEXT 7d", ""},

		// AS OF that changes nothing
		{"COUNT ltv > 5 AND country IN ('PL') AS OF '2026-01-01'", "the same at every instant | CREATE STATIC SEGMENT"},
		{"EXPLAIN CONTACT 'c1' WHERE ltv > 5 AS OF '2026-01-01'", "the same at every instant"},
		{"COUNT IN SEGMENT rich AND (NOT IN SEGMENT rich AS OF '2026-01-01')", "rich is the same at every instant"},
		{"COUNT IN SEGMENT nested AS OF now() - 90d", "nested is the same"},
		{"COUNT IN SEGMENT listed AS OF now() - 90d", "listed is the same"},
		{"COUNT (IN SEGMENT rich) AS OF '2026-01-01'", "this condition is the same"},
		{"COUNT IN SEGMENT rich AND opt_in", ""},
		{"COUNT IN SEGMENT busy AS OF now() - 90d", ""},
		{"COUNT IN SEGMENT known AS OF now() - 90d", ""},
		{"COUNT IN SEGMENT dated AS OF now() - 90d", ""},
		{"COUNT IN SEGMENT round AS OF now() - 90d", ""},
		{"COUNT IN SEGMENT nothing AS OF now() - 90d", ""},
		{"COUNT ltv > 5 AND DID open AS OF '2026-01-01'", ""},
		{"COUNT ltv > 5 AND KNOWN FOR 3d AS OF '2026-01-01'", ""},
		{"COUNT signup_at < now() AS OF '2026-01-01'", ""},
		{"COUNT id = 'c1' AS OF '2026-01-01'", ""},

		// AS OF behind a reference at the end
		{"COUNT DID open AND IN SEGMENT busy AS OF '2026-01-01'", "IN SEGMENT busy alone; all else is asked as of now | to ask all of it as of then write DID open AND (IN SEGMENT busy) AS OF '2026-01-01'; to ask the segment alone write DID open AND (IN SEGMENT busy AS OF '2026-01-01')"},
		{"COUNT DID open AND NOT IN SEGMENT listed AS OF '2026-01-01'", "alone, which is the same at every instant; all else | DID open AND NOT (IN SEGMENT listed) AS OF"},
		{"SELECT id FROM contacts WHERE DID open AND IN SEGMENT busy AS OF '2026-01-01' LIMIT 1", "all else is asked as of now | (IN SEGMENT busy) AS OF"},
		{"COUNT IN TOP 5 BY ltv AMONG IN SEGMENT busy AS OF '2026-01-01'", "all else is asked as of now | AMONG (IN SEGMENT busy) AS OF"},
		{"COUNT (DID open OR IN SEGMENT busy AS OF '2026-01-01') AND opt_in", "all else is asked as of now | as a segment of its own"},
		{"CREATE SEGMENT x AS DID open AND IN SEGMENT busy AS OF now() - 30d", "all else is asked as of now | as a segment of its own: IN SEGMENT name AS OF now() - 30d"},
		{"COUNT DID open AND (IN SEGMENT busy AS OF '2026-01-01')", ""},
		{"COUNT DID open AND (IN SEGMENT busy) AS OF '2026-01-01'", ""},
		{"COUNT IN SEGMENT busy AS OF '2026-01-01' AND DID open", ""},
		{"COUNT DID open AND IN SEGMENT busy AS OF '2026-01-01' AS OF '2026-02-01'", ""},

		// nulls
		{"COUNT country <> 'PL'", "whose country is not known do not match | country IS DISTINCT FROM 'PL'"},
		{"COUNT NOT (country = 'PL')", "whose country | IS DISTINCT FROM 'PL'"},
		{"COUNT NOT country = 'PL'", "whose country"},
		{"COUNT country NOT IN ('PL', 'DE')", "whose country | country IS NULL OR country NOT IN"},
		{"COUNT NOT country IN ('PL', 'DE')", "whose country"},
		{"COUNT country NOT IN LIST eu", "whose country | country IS NULL OR country NOT IN LIST eu"},
		{"COUNT NOT country IN LIST eu", "whose country | country IS NULL OR country NOT IN LIST eu"},
		{"COUNT country NOT LIKE 'P%'", "whose country | country IS NULL OR country NOT LIKE 'P%'"},
		{"COUNT NOT (country LIKE 'P%')", "whose country"},
		{"COUNT NOT opt_in", "whose opt_in | opt_in IS DISTINCT FROM TRUE"},
		{"COUNT opt_in <> TRUE", "whose opt_in"},
		{"COUNT country <> 'PL' AND country IS NOT NULL", ""},
		{"COUNT country IS NULL OR country <> 'PL'", ""},
		{"COUNT country IS NULL OR NOT country IN ('PL')", ""},
		{"COUNT country > 'A' AND country <> 'PL'", ""},
		{"COUNT country IS DISTINCT FROM 'PL'", ""},
		{"COUNT age <> 0", ""},
		{"COUNT id <> 'c1'", ""},
		{"COUNT DID purchase[category <> 'shoes']", ""},
		{"SELECT amount FROM purchase WHERE category <> 'shoes'", ""},
		{"COUNT NOT DID open", ""},
		{"COUNT nothing <> 'x'", ""},
		{"COUNT country <> city", ""},

		// LIKE
		{"COUNT country LIKE 'PL'", "LIKE without % or _ compares the whole text | country CONTAINS 'PL'"},
		{"COUNT country ILIKE 'pl'", "ILIKE without % or _"},
		{"COUNT country LIKE 'P*'", "* and ? stand for themselves | country LIKE 'P%'"},
		{"COUNT DID purchase[category LIKE 'it''s']", "without % or _ | CONTAINS 'it''s'"},
		{"COUNT country LIKE 'P%' OR country LIKE 'P_' OR country CONTAINS 'P*'", ""},
		{"COUNT country LIKE city", ""},

		// BETWEEN
		{"COUNT age BETWEEN 30 AND 18", "the larger end stands first | age BETWEEN 18 AND 30"},
		{"COUNT age NOT BETWEEN 3.5 AND -1", "every value lies outside"},
		{"COUNT country BETWEEN 'b' AND 'a'", "no value lies between"},
		{"COUNT birthday BETWEEN '2026-02-01' AND '2026-01'", "no value lies between"},
		{"COUNT recency(open) BETWEEN 60d AND 30d", "no value lies between"},
		{"COUNT age BETWEEN 18 AND 30", ""},
		{"COUNT age BETWEEN 18 AND 18", ""},
		{"COUNT age BETWEEN 30 AND ltv", ""},
		{"COUNT birthday BETWEEN '2026-01' AND '2026-01-31'", ""},
		{"COUNT recency(open) BETWEEN 30d AND 1mo", ""},
		{"COUNT signup_at BETWEEN '2026-01-01' AND '2026-01-31'", "ends at the first midnight of '2026-01-31' | signup_at DURING '2026-01-01' TO '2026-01-31'"},
		{"SELECT amount FROM purchase WHERE time BETWEEN '2026-01-01' AND '2026-01-31'", "first midnight"},
		{"COUNT signup_at BETWEEN '2026-01-01' AND '2026-01-31 23:59'", ""},

		// contradictions
		{"COUNT age > 5 AND age < 3", "this and age > 5 are never true together"},
		{"COUNT age >= 5 AND country = 'PL' AND age < 5", "never true together"},
		{"COUNT age = 1 AND age = 2", "never true together | age IN (1, 2)"},
		{"COUNT country = 'PL' AND country = 'DE'", "never true together | country IN ('PL', 'DE')"},
		{"COUNT age = 7 AND age BETWEEN 1 AND 5", "never true together"},
		{"COUNT age IS NULL AND age > 3", "never true together"},
		{"COUNT age > 3 AND age IS NULL", "never true together"},
		{"COUNT count(purchase) > 5 AND count(purchase) < 2", "never true together"},
		{"COUNT DID purchase[category = 'a' AND category = 'b']", "never true together"},
		{"COUNT age > 5 AND (age < 3 AND opt_in)", "never true together"},
		{"COUNT age > 3 AND age < 5", ""},
		{"COUNT age >= 5 AND age <= 5", ""},
		{"COUNT age > 5 OR age < 3", ""},
		{"COUNT age = 1 AND age = 1.0", ""},
		{"COUNT age IS NOT NULL AND age > 3", ""},
		{"COUNT DID purchase[category = 'a'] AND DID purchase[category = 'b']", ""},
		{"COUNT signup_at > '2026-01-01' AND signup_at < '2026-01-01 10:00'", ""},

		// alternatives
		{"COUNT country = 'a' OR country = 'b' OR country = 'c'", "one value after the other | country IN ('a', …)"},
		{"COUNT country = 'a' OR country = 'b'", ""},
		{"COUNT age <> 1 OR age <> 2", "true for every age | age NOT IN (1, 2)"},
		{"COUNT age <> 1 OR ltv <> 2", ""},

		// twice
		{"COUNT opt_in AND age > 3 AND opt_in", "stands twice between AND"},
		{"COUNT age = 1 OR (age = 1)", "stands twice between OR"},
		{"COUNT opt_in AND (age > 3 OR opt_in)", ""},

		// counts
		{"COUNT count(purchase WITHIN 30d) >= 1", "whether there is one | write DID purchase WITHIN 30d"},
		{"COUNT count(purchase) > 0", "whether there is one | write DID purchase"},
		{"COUNT count(purchase) = 0 AND opt_in", "that there is none | write DID NOT purchase"},
		{"COUNT count(purchase) >= 0", "always true"},
		{"COUNT count(purchase) < 0", "never true"},
		{"COUNT count(purchase) >= 2", ""},
		{"COUNT count(country) > 0", ""},
		{"SELECT country, count(*) FROM contacts GROUP BY country HAVING count(*) > 0", ""},
		{"COUNT DID purchase AT LEAST 0 TIMES", "AT LEAST 0 is always true | DID purchase"},
		{"COUNT DID purchase AT LEAST 1 TIME AND DID open AT MOST 0 TIMES", ""},

		// instants and days
		{"COUNT signup_at = '2026-04-01'", "its first midnight | signup_at DURING '2026-04-01'"},
		{"COUNT signup_at = '2026-04'", "its first midnight | for the whole month"},
		{"COUNT signup_at <= '2026-04-01'", "<= ends at the first midnight"},
		{"COUNT DID purchase[time = '2026-04-01']", "its first midnight"},
		{"COUNT signup_at >= '2026-04-01' AND signup_at < '2026-05-01'", ""},
		{"COUNT signup_at = '2026-04-01 10:00' AND birthday = '2026-04-01'", ""},

		// parts of a time
		{"COUNT weekday(signup_at) = 0", "weekday lies between 1 and 7, so that this is never true | 1 is Monday"},
		{"COUNT hour(signup_at) <= 24", "always true"},
		{"COUNT bucket('x') < 10000", "always true"},
		{"COUNT month(signup_at) = 13", "never true"},
		{"COUNT weekday(signup_at) = 7 AND hour(signup_at) >= 23 AND bucket('x') < 9999 AND day(signup_at) > 1", ""},

		{"COUNT country = NULL", "never true | write country IS NULL"},
		{"COUNT country <> NULL", "never true | write country IS NOT NULL"},

		// lists
		{"COUNT age IN (1, NULL)", "NULL in a list matches nothing | OR age IS NULL"},
		{"COUNT age NOT IN (1, NULL)", "never true"},
		{"COUNT age IN (1, 2)", ""},

		// select
		{"SELECT avg(avg(purchase.amount WITHIN 30d)) FROM contacts", "average of the contacts' averages | sum(sum(purchase.amount WITHIN 30d)) / sum(count(purchase[amount IS NOT NULL] WITHIN 30d))"},
		{"SELECT avg(sum(purchase.amount)), avg(ltv) FROM contacts", ""},
		{"SELECT id, count(*) FROM contacts GROUP BY id", "every contact is a group of its own"},
		{"SELECT signup_at, count(*) FROM contacts GROUP BY 1", "nearly every one makes a group | date_trunc('day', signup_at)"},
		{"SELECT time AS t, count(*) FROM purchase GROUP BY t", "nearly every one | date_trunc('day', time)"},
		{"SELECT date_trunc('day', time), count(*) FROM purchase GROUP BY 1", ""},
		{"SELECT country, birthday, count(*) FROM contacts GROUP BY country, 2", ""},
		{"SELECT contact, count(*) FROM purchase GROUP BY contact", ""},
		{"SELECT country, count(*) FROM contacts GROUP BY country LIMIT 10", "in the order of their values"},
		{"SELECT country, count(*) FROM contacts GROUP BY country ORDER BY 2 LIMIT 10", ""},
		{"SELECT id FROM contacts LIMIT 10", ""},
		{"COPY (SELECT id FROM contacts LIMIT 10) TO 'x.csv'", "any of the rows"},
		{"COPY (SELECT id FROM contacts ORDER BY id LIMIT 10) TO 'x.csv'", ""},
		{"SELECT country, count(*) FROM contacts GROUP BY country HAVING country = 'PL' AND count(*) > 3", "after all rows were grouped | WHERE country = 'PL'"},
		{"SELECT count(*) FROM contacts GROUP BY country HAVING count(*) > 3", ""},
		{"SELECT count(*) AS country FROM contacts GROUP BY country HAVING country > 3", ""},
		{"SELECT id, ltv AS spend FROM contacts ORDER BY 'spend'", "orders nothing | ORDER BY spend"},
		{"SELECT id, ltv AS spend FROM contacts ORDER BY spend, \"age\", 1", ""},
		{"SELECT (country LIKE 'x') AS y FROM contacts", "without % or _"},

		// statements without conditions
		{"SHOW BASES", ""}, {"DROP EVENT purchase", ""}, {"COUNT", ""}, {"UPSERT CONTACT 'c' SET age = 1", ""},
	} {
		stmt, err := parse.Statement(c.text)
		if err != nil {
			t.Errorf("%s: %v", c.text, err)
			continue
		}
		check(t, c.text, stmt, c.want)
	}
}

func check(t *testing.T, text string, stmt ast.Stmt, want string) {
	t.Helper()
	got := Check(stmt, shop())
	if want == "" {
		if len(got) > 0 {
			t.Errorf("%s\n  is warned of: %s; %s", text, got[0].Msg, got[0].Hint)
		}
		return
	}
	if len(got) != 1 {
		t.Errorf("%s\n  has %d warnings, want %q: %v", text, len(got), want, got)
		return
	}
	w := got[0]
	msg, hint, _ := strings.Cut(want, " | ")
	if !strings.Contains(w.Msg, msg) || !strings.Contains(w.Hint, hint) || strings.HasSuffix(w.Msg, ".") {
		t.Errorf("%s\n  says %q; %q\n  want %s", text, w.Msg, w.Hint, want)
	}
	if w.Span.Start < 0 || w.Span.End <= w.Span.Start || w.Span.End > len(text) {
		t.Errorf("%s: the span %v", text, w.Span)
	}
}

// TestHints parses what the hints offer as a condition: it must be one.
func TestHints(t *testing.T) {
	for text, want := range map[string]string{
		"COUNT DID NOT open WITHIN 14d":     "DID NOT open WITHIN 14d AND KNOWN FOR 14d",
		"COUNT country NOT LIKE 'P%'":       "country IS NULL OR country NOT LIKE 'P%'",
		"COUNT age BETWEEN 30 AND 18":       "age BETWEEN 18 AND 30",
		"COUNT signup_at = '2026-04-01'":    "signup_at DURING '2026-04-01'",
		"COUNT count(purchase[amount>3])>0": "DID purchase[amount > 3]",
	} {
		stmt, err := parse.Statement(text)
		if err != nil {
			t.Fatal(err)
		}
		got := Check(stmt, shop())
		if len(got) != 1 || !strings.HasSuffix(got[0].Hint, want) {
			t.Errorf("%s: %v", text, got)
			continue
		}
		again, err := parse.Statement("COUNT " + want)
		if err != nil || len(Check(again, shop())) > 0 {
			t.Errorf("%s: the hint is warned of again: %v %v", text, err, Check(again, shop()))
		}
	}
}

// TestBounded checks statements that programs write: many terms, deep brackets, and no more than 20 warnings.
func TestBounded(t *testing.T) {
	for _, text := range []string{
		"COUNT country <> 'a'" + strings.Repeat(" AND country <> 'a'", 5000),
		"COUNT " + strings.Repeat("(country <> 'a' OR ", 199) + "opt_in" + strings.Repeat(")", 199),
		"COUNT age = 1" + strings.Repeat(" OR age = 1", 9_999),
		"COUNT age IN (1" + strings.Repeat(", 1", 90_000) + ") AND age <> NULL",
	} {
		stmt, err := parse.Statement(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := Check(stmt, shop()); len(got) > 20 {
			t.Errorf("%d warnings", len(got))
		}
	}
	stmt, err := parse.Statement("COUNT country <> 'a'")
	if err != nil || Check(stmt, nil) != nil {
		t.Error("without a schema nothing is known", err)
	}
}

// FuzzCheck checks that no statement makes a warning without a form.
func FuzzCheck(f *testing.F) {
	f.Add("COUNT country <> 'PL' AND DID NOT open WITHIN 3d")
	f.Add("SELECT a, avg(avg(purchase.amount)) FROM purchase WHERE contact IN (x = 1) GROUP BY 1 HAVING a = 2 LIMIT 1")
	f.Fuzz(func(t *testing.T, text string) {
		stmt, err := parse.Statement(text)
		if err != nil {
			return
		}
		for _, w := range Check(stmt, shop()) {
			if w.Msg == "" || w.Span.Start < 0 || w.Span.End < w.Span.Start || w.Span.End > len(text) {
				t.Fatalf("%q: %+v", text, w)
			}
		}
	})
}
