package pgcatalog

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// shop returns the session of a base with some attributes and segments beside those that the tests name.
func shop(attributes, segments int) Session {
	sch := schema.New(1, "shop", schema.BaseOptions{})
	sch.Attrs = append(sch.Attrs, schema.Attribute{ID: 100, Name: "ltv", Type: schema.Type{Kind: schema.KindDecimal, Scale: 2}})
	sch.Events = []schema.EventType{{ID: 1, Name: "Visit"}}
	sch.Segments = []schema.Segment{{ID: 1, Name: "vip"}, {ID: 2, Name: "unfinished", Building: true}}
	for i := range attributes {
		sch.Attrs = append(sch.Attrs, schema.Attribute{ID: schema.AttrID(101 + i), Name: fmt.Sprint("a", i), Type: schema.Type{Kind: schema.KindInt}})
	}
	for i := range segments {
		sch.Segments = append(sch.Segments, schema.Segment{ID: schema.SegmentID(3 + i), Name: fmt.Sprint("s", i)})
	}
	return Session{
		Base: "shop", User: "ann", Zone: calendar.UTC, Logger: slog.New(slog.DiscardHandler),
		Schema:   func(context.Context) (*schema.Schema, error) { return sch, nil },
		Bases:    func(context.Context) ([]string, error) { return []string{"shop"}, nil },
		Settings: func() map[string]string { return map[string]string{"timezone": "UTC"} },
		Set:      func(string, string, bool) error { return nil },
		Memory:   &reserve.Lease{},
	}
}

// ask returns the rows as "a,1 b,2", or the error. The answer must have the columns that Describe gives.
func ask(ctx context.Context, t *testing.T, s Session, text string) string {
	q, err := Parse(text, ast.Muster)
	if err != nil {
		return err.Error()
	}
	types := make([]pgvalue.OID, q.Params)
	described, err := q.Describe(ctx, s, types)
	if err != nil {
		return err.Error()
	}
	answer, err := q.Run(ctx, s, types, make([]pgvalue.Value, q.Params))
	if err != nil {
		return err.Error()
	}
	if q.Params == 0 && !answer.Schema.Equal(described) {
		t.Errorf("%s is described as %v and answered as %v", text, described, answer.Schema)
	}
	var rows []string
	for _, rec := range answer.Records {
		for row := range int(rec.NumRows()) {
			var cells []string
			for _, column := range rec.Columns() {
				cell := "null"
				if !column.IsNull(row) {
					cell = string(pgvalue.Format{Zone: s.Zone}.Encoder(column)(nil, row))
				}
				cells = append(cells, cell)
			}
			rows = append(rows, strings.Join(cells, ","))
		}
	}
	return strings.Join(rows, " ")
}

var answers = [][2]string{
	{"SELECT 7 / 2, -1 + 2 * 3, 1.50, 'a' || 1, NULL IS NULL, 2 NOT BETWEEN 1 AND 3, NULL OR TRUE, NULL AND TRUE, 1 IN (2, NULL)", "3,5,1.5,a1,t,f,t,null,null"},
	{`SELECT 'a_b' LIKE 'a\_%', 'axb' LIKE 'a!_b' ESCAPE '!', 'Ab' ILIKE 'a%', 'ab' OPERATOR(pg_catalog.~) '^(ab)$' COLLATE pg_catalog.default, 'a' !~ ALL (ARRAY['b'])`, "t,f,t,t,t"},
	{"SELECT CASE 2 WHEN 1 THEN 'a' WHEN 2 THEN 'b' END, ('{1,2}'::int[])[2], substring('żółw' FROM 2 FOR 2), trim(BOTH 'x' FROM 'xax'), format('%I.%s', 'A', 1)", `b,2,ół,a,"A".1`},
	{"SELECT n.nspname, c.relname, relkind FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace ORDER BY 1 DESC, relname", "segments,vip,v public,Visit,r public,contacts,r public,contacts_pkey,i"},
	{"SELECT nspname, count(c.oid) FROM pg_namespace n LEFT JOIN pg_class c ON relnamespace = n.oid AND relkind = 'r' WHERE nspname > 'pg_z' GROUP BY 1 ORDER BY 1", "public,2 segments,0"},
	{"SELECT nspname FROM pg_namespace n LEFT JOIN pg_class c ON relnamespace = n.oid WHERE c.oid IS NULL ORDER BY 1", "information_schema pg_catalog"},
	{"SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'segments.vip'::regclass AND attnum > 2", "ltv,numeric(38,2)"},
	{"SELECT oid::regclass, (SELECT max(attnum) FROM pg_attribute a WHERE a.attrelid = c.oid) FROM pg_class c WHERE pg_table_is_visible(oid) AND relkind <> 'i'", `contacts,3 "Visit",2`},
	{"SELECT array_agg(column_name ORDER BY ordinal_position DESC) FILTER (WHERE data_type <> 'text') FROM information_schema.columns WHERE table_name = 'vip'", "{ltv,created_at}"},
	{"SELECT typreceive, proname FROM pg_type JOIN pg_proc p ON p.oid = typreceive WHERE typname = '_text' AND typinput = 'pg_catalog.array_in'::regproc", "array_recv,array_recv"},
	{"WITH v(x) AS (VALUES (3), (1), (3)) SELECT x, row_number() OVER (PARTITION BY x) FROM v UNION SELECT 1, 1 ORDER BY 1 DESC, 2 LIMIT 3 OFFSET 1", "3,2 1,1"},
	{"SELECT r, (current_schemas(true))[r], unnest(ARRAY['x']) FROM generate_series(1, 2) s(r) WHERE EXISTS (SELECT 1 WHERE r > 1)", "2,public,x"},
	{"SELECT c.relname, i.indisprimary, c.nosuch, nosuch(1) FROM pg_class c LEFT JOIN pg_index i ON i.indrelid = c.oid WHERE relkind = 'v'", "vip,null,null,null"},
	{"WITH RECURSIVE t(n, depth) AS (SELECT 1016, 0 UNION ALL SELECT typelem, depth + 1 FROM pg_type, t WHERE oid = n) SELECT n::regtype FROM t", "bigint[] bigint -"},
	{"WITH RECURSIVE a AS (SELECT 1 UNION ALL SELECT 2), b(n) AS (SELECT 0 UNION SELECT (n + 1) % 3 FROM b) SELECT count(*) FROM a, b", "6"},
	{"SELECT nspname, n.nosuch[1] & 1 FROM pg_namespace n JOIN (SELECT 'public' AS nspname) p USING (nspname)", "public,null"},
	{"SELECT count(*) FROM ((SELECT oid FROM pg_class WHERE relkind <> 'i') c JOIN pg_namespace n ON nspname = 'public')", "3"},
	{"SELECT * FROM (((SELECT 1 AS a) x CROSS JOIN ((SELECT (2)) UNION (SELECT 3) ORDER BY 1) y) JOIN ((SELECT 4)) z ON TRUE)", "1,2,4 1,3,4"},
	{"SELECT ((SELECT 1) + 2), 3 IN ((SELECT 1), 3)", "3,t"},
	{"SELECT word FROM pg_get_keywords() WHERE word = 'did'", "did"},
	{"SELECT count(*) FROM pg_trigger", "0"},
	{"SELECT 'abc'::varchar(2), substring('abc' FOR 2), spcname FROM pg_database JOIN pg_tablespace t ON t.oid = dattablespace", "ab,ab,pg_default"},
	{"SELECT 0.1 + 0.2, round(2.5), 7.0 / 2, 7 / 2, 19.99::numeric(10, 1), date '2026-03-03' - 7, current_date - (current_date - 7)", "0.3,3,3.5,3,20.0,2026-02-24,7"},
	{"SELECT timestamptz '2026-01-31 12:00Z' + interval '1 month', extract(year FROM date '2026-03-03')", "2026-02-28 12:00:00+00,2026"},
	{"SELECT round(true)", "1:14: round takes numbers"},
	{"SELECT 0.1 + 0.2, current_user", "1:8: there is no operator + for other values than whole numbers"},
	{"SELECT 12345678901234567890, current_user", "1:8: 12345678901234567890, which is no float8, is not supported"},
	{"SELECT 19.99::numeric(10, 1), current_user", "1:8: the type numeric is not supported"},
	{"SELECT relname, nspname FROM pg_class c RIGHT JOIN pg_namespace n ON n.oid = relnamespace AND relkind = 'v' ORDER BY 1 DESC, 2 LIMIT 2", "null,information_schema null,pg_catalog"},
	{"SELECT count(*), count(a), count(b) FROM generate_series(1, 3) a FULL JOIN generate_series(3, 6) b ON a = b", "6,3,4"},
	{"SELECT oid FROM pg_namespace EXCEPT SELECT relnamespace FROM pg_class INTERSECT SELECT 2200 ORDER BY 1", "11 13000 16384"},
	{"SELECT * FROM (SELECT DISTINCT ON (attrelid) attname FROM pg_attribute ORDER BY attrelid, attnum DESC) last WHERE attname <> 'ltv'", "time"},
	{"SELECT upper(relkind), sum(relnatts), sum(DISTINCT 1), bool_and(relname > 'a'), string_agg(relname, '+' ORDER BY relname DESC) FROM pg_class GROUP BY upper(relkind)", "R,5,1,f,contacts+Visit V,3,1,t,vip I,1,1,t,contacts_pkey"},
	{"SELECT nspname, c.relname FROM pg_namespace n LEFT JOIN LATERAL (SELECT relname FROM pg_class WHERE relnamespace = n.oid ORDER BY 1 LIMIT 1) c ON relname < 'v'", "pg_catalog,null public,Visit information_schema,null segments,null"},
	{"SELECT ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum > 2 ORDER BY 1 DESC), rank() OVER (ORDER BY relkind) FROM pg_class c", "{ltv},2 {},2 {ltv},4 {},1"},
	{"SELECT DISTINCT a FROM (VALUES (ARRAY[2]), (ARRAY[-1, NULL]), (ARRAY[-1, 10]), (ARRAY[-1]), (NULL), (ARRAY[2])) v(a) ORDER BY a", "{-1} {-1,10} {-1,NULL} {2} null"},
	{"SELECT 1 = ANY(NULL::int[]), 1 <> ALL('{}'::int[]), 1 < ALL(ARRAY[2, NULL]), NULL IN (SELECT oid FROM pg_trigger), 2 > ANY(SELECT 1)", "null,t,null,f,t"},
	{"SELECT n, (WITH RECURSIVE f(k, p) AS (SELECT 1, 1 UNION ALL SELECT k + 1, (SELECT p * (k + 1)) FROM f WHERE k < n) SELECT max(p) FROM f) FROM generate_series(3, 5) n", "3,6 4,24 5,120"},
	{"SELECT * FROM pg_trigger", ""},
	{"VALUES (count(*))", "1:9: an aggregate or a window function cannot stand"},
	{"SELECT array_length(ARRAY['b', 'a', 'b'], 1), ARRAY['b', 'a']", "3,{b,a}"},
	{"SELECT 1 FROM pg_class WHERE count(*) > 1", "1:30: an aggregate or a window function cannot stand"},
	{"SELECT age", "1:8: there is no column age"},
	{"SELECT pg_advisory_lock(1)", "1:8: there is no function pg_advisory_lock"},
	{"SELECT * FROM pg_class, contacts", "1:25: a query cannot read both"},
	{"SELECT 1 / 0, user", "1:8: division by zero"},
	{"SELECT (SELECT oid FROM pg_class)", "a subselect stands for one value, and has more than one row; select an aggregate such as max(…), or add ORDER BY and LIMIT 1"},
}

func TestAnswers(t *testing.T) {
	for _, c := range answers {
		if got := ask(t.Context(), t, shop(0, 0), c[0]); got != c[1] && (!strings.HasPrefix(c[1], "1:") || !strings.HasPrefix(got, c[1])) {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestClaims(t *testing.T) {
	for text, want := range map[string]bool{
		"SELECT 1": true, "SELECT * FROM (SELECT version()) v": true, "SELECT * FROM ((pg_class c JOIN x": true, "WITH a AS (SELECT 1) SELECT * FROM a": true,
		"SELECT substring('ab' FROM x), a IS DISTINCT FROM b": true, "SELECT * FROM unnest(ARRAY[1])": true, `SELECT * FROM "information_schema".tables`: true,
		"WITH a(x, y) AS (VALUES (1, 2)), b(z) AS (SELECT 3) SELECT * FROM a JOIN b ON TRUE": true, "WITH a(contacts) AS (SELECT 1) SELECT * FROM contacts": false,
		"WITH buy AS (SELECT * FROM buy WHERE (amount > 5)) SELECT sum(amount) FROM buy": false, "WITH a AS (SELECT (1)), b AS (SELECT * FROM a) SELECT * FROM b": true,
		"WITH RECURSIVE a(n) AS (SELECT 1 UNION SELECT n FROM a) SELECT * FROM a": true,

		"SELECT 1 FROM generate_series(1, 2) g, contacts": false, "SELECT a, b FROM (VALUES (1), (2)) v(a), generate_series(1, 2) b ORDER BY a, b": true,

		"SELECT 'FROM pg_class' FROM contacts": false, "SELECT * FROM public.pg_x": false, "SELECT extract(hour FROM pg_time) FROM (SELECT * FROM visit) v": false,
	} {
		if Claims(text) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
}

// The largest base has 20 million columns in its views, which no query may read to find those of one.
func TestOneViewOfTheLargestBase(t *testing.T) {
	s := shop(schema.MaxAttributes, schema.MaxSegments)
	for _, text := range []string{
		"SELECT count(*) FROM pg_namespace n, pg_class c, pg_attribute a WHERE c.relnamespace = n.oid AND a.attrelid = c.oid AND relname LIKE 'vip'",
		"SELECT count(*) FROM information_schema.columns WHERE table_schema = 'segments' AND table_name = 'vip'",
		"SELECT count(attname) FROM pg_class c LEFT JOIN pg_attribute a ON a.attrelid = c.oid AND attnum > 0 WHERE relname = 'vip'",
		"SELECT (SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid) FROM pg_class c WHERE relname = 'vip'",
	} {
		if got := ask(t.Context(), t, s, text); got != "2003" {
			t.Errorf("%s: %s", text, got)
		}
	}
}

func TestLimits(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT 1" + strings.Repeat(" ", maxText):                                                           "at most 64 KiB",
		"SELECT " + strings.Repeat("(", maxDepth):                                                           "nested deeper",
		"SELECT " + strings.Repeat("- ", maxDepth):                                                          "nested deeper",
		"SELECT * FROM " + strings.Repeat("(", maxDepth):                                                    "nested deeper",
		"SELECT generate_series(1, 9223372036854775807)":                                                    "too much memory",
		"WITH RECURSIVE r(s) AS (SELECT format('%L', 1) UNION SELECT s || s FROM r) SELECT count(*) FROM r": "too much memory",
		"SELECT 1" + strings.Repeat(", 1", maxColumns):                                                      "at most 1664 columns",
		"SELECT user, '" + strings.Repeat("a", 60_000) + "' ~ '" + strings.Repeat("a{999}", 9) + "'":        "too much work",
	} {
		if got := ask(t.Context(), t, shop(0, 0), text); !strings.Contains(got, want) {
			t.Errorf("%.60s: %.100s", text, got)
		}
	}
}

func TestOperatorsCountTheirSteps(t *testing.T) {
	q, err := Parse("SELECT count(*) FROM pg_type a, pg_type b, pg_type c", ast.Muster)
	if err != nil {
		t.Fatal(err)
	}
	e := &evaluation{Session: shop(0, 0), ctx: t.Context(), steps: maxSteps - 50_000}
	defer func() {
		if err == nil || !strings.Contains(err.Error(), "too much work") {
			t.Errorf("got %v, want the limit of work", err)
		}
	}()
	defer catch(&err)
	e.record(e.compile(q))
}

func TestWhoBindsASelectWithoutATable(t *testing.T) {
	for _, c := range []struct {
		text    string
		dialect ast.Dialect
		plain   bool
	}{
		{"SELECT 1", ast.Muster, true}, {"SELECT 7 / 2, 'a' AS b, now()", ast.Muster, true}, {"SELECT 1.5", ast.Muster, false}, {"SELECT 1.5", ast.PostgreSQL, true},
		{"SELECT 1 IN (1, 2)", ast.Muster, true}, {"SELECT ARRAY['b', 'a']", ast.PostgreSQL, false},
		{"SELECT version()", ast.PostgreSQL, false}, {"SELECT $1::int", ast.PostgreSQL, false}, {"SELECT 1 FROM pg_am", ast.PostgreSQL, false},
	} {
		q, err := Parse(c.text, c.dialect)
		if err != nil || q.plain != c.plain {
			t.Errorf("%s in the dialect %s: got %+v, %v; want plain to be %v", c.text, c.dialect, q, err, c.plain)
		}
	}
}

func FuzzQuery(f *testing.F) {
	for _, c := range answers {
		f.Add(c[0])
	}
	s := shop(1, 1)
	f.Fuzz(func(t *testing.T, text string) {
		Claims(text)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // a query that runs up to its limit would count as one that hangs
		defer cancel()
		ask(ctx, t, s, text)
	})
}
