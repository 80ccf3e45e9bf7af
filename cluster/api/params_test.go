package api

import (
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

func sampleParams() map[string]schema.Value {
	text := func(s string) schema.Value { return schema.Value{Kind: schema.KindText, S: s} }
	list := func(s ...string) schema.Value { return schema.Value{Kind: schema.KindSet, Set: s} }
	many := make([]string, 60_000)
	for i := range many {
		many[i] = strconv.Itoa(100_000 + i)
	}
	return map[string]schema.Value{
		"week": text("7d"), "month": text("1 month"), "day": {Kind: schema.KindDuration, I: 86_400_000}, "sly": text("7d OR TRUE"),
		"one": {Kind: schema.KindInt, I: 1}, "minus": {Kind: schema.KindInt, I: -1}, "half": {Kind: schema.KindDecimal, I: -50, Scale: 2},
		"float": {Kind: schema.KindFloat, F: 1.5}, "yes": {Kind: schema.KindBool, I: 1}, "null": {}, "quote": text("x' OR 'a' = 'a"),
		"instant": {Kind: schema.KindTimestamp, I: 1_000_000_000_001}, "date": {Kind: schema.KindDate, I: 10_000},
		"ids": list("a", "b"), "numbers": list("-1", "2"), "none": list(), "many": list(many...),
	}
}

// withSampleParams returns the answer or the error of a statement.
func withSampleParams(t *testing.T, s *Session, params map[string]schema.Value, text string) string {
	t.Helper()
	stmt, err := parse.Statement(text)
	if err != nil {
		stmt = &ast.Count{}
	}
	to := &answers{}
	if _, err = s.Query(t.Context(), Request{Base: "shop", Text: text, Params: bind.UsedParameters(stmt, params)}, to); err != nil {
		return err.Error()
	}
	return to.String()
}

func paramsShop(t *testing.T) *Session {
	s := openService(t)
	for _, text := range []string{
		"UPSERT CONTACT 'a' SET n = 1, code = '2', tags = ('a', 'b'), ok = TRUE", "UPSERT CONTACT 'b' SET n = 2", "UPSERT CONTACT 'c' SET n = -1",
		"TRACK buy FOR 'a' AT now() - 2d", "TRACK buy FOR 'a' AT now() - 4d", "TRACK buy FOR 'b' AT now() - 20d",
	} {
		mustDo(t, s, text)
	}
	return s
}

// A condition counts the same with parameters, with their values written out, and stored in a segment or a waterfall.
func TestParametersInConditions(t *testing.T) {
	t.Parallel()
	s, params := paramsShop(t), sampleParams()
	for cond, written := range map[string]string{
		"DID buy WITHIN $week":                                     "DID buy WITHIN 7d",
		"DID buy BETWEEN $month AND $week AGO":                     "DID buy BETWEEN 1mo AND 7d AGO",
		"DID buy BEFORE $day AGO AND NOT KNOWN FOR $week":          "DID buy BEFORE 86400000ms AGO AND NOT KNOWN FOR 7d",
		"DID SEQUENCE (buy THEN buy WITHIN $week) SPANNING $month": "DID SEQUENCE (buy THEN buy WITHIN 7d) SPANNING 1mo",
		"DID buy IN EACH OF LAST 1 PERIODS OF $week":               "DID buy IN EACH OF LAST 1 PERIODS OF 7d",
		"n IN $numbers OR code IN $numbers":                        "n IN (-1, 2) OR code IN ('-1', '2')",
		"n BETWEEN $half AND $float AND ok = $yes":                 "n BETWEEN -0.50 AND 1.5e+00 AND ok = TRUE",
		"n - $minus = 2 OR n = $null OR code = $quote":             "n - -1 = 2 OR n = NULL OR code = 'x'' OR ''a'' = ''a'",
		"tags HAS ALL $ids AND tags SUBSET OF $ids":                "tags HAS ALL ('a', 'b') AND tags SUBSET OF set('a', 'b')",
		"DID buy SINCE $instant AND created_at > $date":            "DID buy SINCE '2001-09-09 01:46:40.001Z' AND created_at > '1997-05-19'",
	} {
		want := withSampleParams(t, s, nil, "COUNT "+written)
		made := withSampleParams(t, s, params, "CREATE OR REPLACE SEGMENT s AS "+cond)
		made += withSampleParams(t, s, params, "CREATE OR REPLACE WATERFALL w AS p: "+cond)
		for _, asked := range []string{cond, "IN SEGMENT s", "IN SEGMENT w.p"} {
			if got := withSampleParams(t, s, params, "COUNT "+asked); got != want || want == "0" {
				t.Errorf("%s: %s counts %s, not %s; %s", cond, asked, got, want, made)
			}
		}
		sch, _ := s.Schema("shop")
		if seg, ok := sch.Segment("s"); !ok || seg.Text != written {
			t.Errorf("%s is stored as %+v", cond, seg)
		}
	}
}

func TestParametersInStatements(t *testing.T) {
	t.Parallel()
	s, params := paramsShop(t), sampleParams()
	for _, c := range [][2]string{
		{"SELECT sum(count(buy WITHIN $week)) * 111 FROM contacts LIMIT $one", "222"},
		{"EXPLAIN SELECT id FROM contacts ORDER BY id LIMIT $one", "top 1 by"},
		{"SHOW CONTACT 'a' LIMIT $one", "1 older event"},
		{"EXPLAIN CONTACT 'a' WHERE DID buy WITHIN $week", "WITHIN 7d"},
		{"UPDATE contacts SET n = count(buy WITHIN $week) WHERE DID buy WITHIN $month", "2 contacts"},
		{"CREATE STATIC SEGMENT s AS DID buy WITHIN $week", "with 1 member"},
		{"CREATE STATIC SEGMENT two ($ids)", "with 2 members"},
		{"CREATE LIVE SEGMENT l AS DID buy WITHIN $week", "created"},
		{"CREATE LIST l ($ids, 'z')", "3 values"},
		{"DELETE FROM buy WHERE time BEFORE $week AGO", "1 event"},
		{"COUNT DID buy WITHIN $sly", "the value of $sly is none"},
		{"COUNT DID buy WITHIN $one", "the value of $one is none"},
		{"COUNT DID buy WITHIN $one days", "holds the whole duration"},
		{"COUNT DID buy WITHIN $absent", "no value for the parameter $absent"},
		{"SELECT id FROM contacts LIMIT $minus", "LIMIT takes a whole number"},
		{"CREATE SEGMENT e AS id IN $many", "with its values"},
		{"COUNT id IN ($many, $many)", "more than 100000 values"},
		{"COUNT ok" + strings.Repeat(" OR id IN $many", 17), "values together"},
		{"UPSERT CONTACT 'a' SET tags = tags + $many", "at most 10000"},
	} {
		if got := withSampleParams(t, s, params, c[0]); !strings.Contains(got, c[1]) {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

// The tree of a text is kept between requests, and no value may stay in it.
func TestParametersLeaveTheTreeAlone(t *testing.T) {
	t.Parallel()
	s := paramsShop(t)
	for i, period := range []string{"1d", "7d", "30d"} {
		params := map[string]schema.Value{"p": {Kind: schema.KindText, S: period}}
		withSampleParams(t, s, params, "CREATE OR REPLACE WATERFALL w AS p: DID buy WITHIN $p")
		if got := withSampleParams(t, s, params, "COUNT DID buy WITHIN $p AND IN SEGMENT w.p"); got != strconv.Itoa(i) {
			t.Errorf("%s: %s", period, got)
		}
	}
}

func TestIfNotExists(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, form := range []string{
		"BASE ? other", "ATTRIBUTE ? n INT", "EVENT ? buy", "OBJECT ? pet (name TEXT)", "LOOKUP ? store (city TEXT) KEY store_id", "LIST ? l ('a')",
		"SEGMENT ? s AS n > 1", "STATIC SEGMENT ? st AS n > 1", "LIVE SEGMENT ? li AS n > 1", "WATERFALL ? w AS a: n > 1",
	} {
		text := "CREATE " + strings.Replace(form, "?", "IF NOT EXISTS", 1)
		var together sync.WaitGroup
		said := make([]string, 4)
		for i := range said {
			together.Go(func() { said[i] = withSampleParams(t, s, nil, text) })
		}
		together.Wait()
		if all := strings.Join(said, "; "); strings.Count(all, "created") != 1 || strings.Count(all, "exists already") != 3 {
			t.Errorf("%s: %s", text, all)
		}
		if err := s.Check(t.Context(), "shop", text).Err; err != nil {
			t.Errorf("check %s: %v", text, err)
		}
	}
	says(t, s,
		"CREATE ATTRIBUTE if INT", "attribute if created",
		"CREATE SEGMENT IF NOT EXISTS w AS n > 1", "EXISTS: there is a waterfall w already, and segments and waterfalls share their names",
		"CREATE OR REPLACE LIST IF NOT EXISTS l ()", "SYNTAX: OR REPLACE replaces what exists, and IF NOT EXISTS keeps it")
}
