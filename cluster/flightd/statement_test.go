package flightd

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

func TestStatements(t *testing.T) {
	d := newFrontend(t, false, Config{})
	for _, c := range [][2]string{
		{"SELECT id, ltv, born, tags FROM contacts WHERE id = 'a'", `a,19.99,1990-05-01,["x","y"]`},
		{"SELECT id, ltv, born, tags FROM contacts WHERE id = 'b'", "b,(null),(null),(null)"},
		{"SELECT id FROM contacts WHERE id = 'nobody?'", ""},
		{"SELECT country, count(*) FROM contacts GROUP BY 1", "DE,1 PL,1"},
		{"SHOW BASES", "shop,…"},
		{"COUNT contry = 1", "…NotFound desc = UNKNOWN_NAME: …there is no attribute contry…did you mean country?"},
		{"COUNT age = ? OR age = $1", "…SYNTAX…"},
	} {
		d.want(c[1], d.ask(c[0]))
	}
	for _, c := range [][2]string{
		{"UPDATE contacts SET age = age + 1 WHERE TRUE", "2 <nil>"}, {"TRACK buy FOR 'new'", "1 <nil>"}, {"DELETE FROM buy WHERE TRUE", "2 <nil>"},
		{"CREATE LOOKUP l (n INT) KEY k", "0 <nil>"}, {"UPSERT LOOKUP l 'k' (n = 1)", "1 <nil>"}, {"DELETE CONTACT 'nobody'", "0 <nil>"},
		{"CREATE TOKEN lost", "…run it as a query"},
		{"ROTATE SECRET OF TRIGGER lost", "…run it as a query"},
	} {
		n, err := d.ExecuteUpdate(d.ctx, c[0])
		d.want(c[1], n, err)
	}
	d.want("…send the header base…", d.with("base", "").ask("COUNT"))
	d.want("3", d.with("base", "", "cookie", "x=y; muster_base=sh%6Fp").ask("COUNT"))
}

func TestWriteAskedAsQueryRunsOnce(t *testing.T) {
	d := newFrontend(t, false, Config{})
	const write = "UPSERT CONTACT 'a' SET age = age + 1"
	d.prepared(write)
	_, err := d.GetExecuteSchema(d.ctx, write)
	d.must(err)
	info, err := d.Execute(d.ctx, write)
	d.want("1 1 contact updated 1 contact updated 1", d.ask("COUNT age = 31"), d.fetch(info, err), d.fetch(info, err), d.ask("COUNT age = 31"))
	info, err = d.Execute(d.ctx, "CREATE TOKEN t")
	d.want("false …mst_… …EXISTS…", strings.Contains(info.String(), "mst_"), d.fetch(info, err), d.fetch(info, err))
	if answer := d.ask("CREATE TOKEN u"); strings.Count(answer, "mst_") != 2 {
		t.Errorf("the secret has no column of its own: %s", answer)
	}
}

// JDBC takes a prepared statement without columns for an update.
func TestPreparedSchemas(t *testing.T) {
	d := newFrontend(t, false, Config{})
	d.local("CREATE LIVE SEGMENT s AS age > 1")
	d.local("CREATE SEGMENT p AS age > 1")
	for _, text := range []string{
		"COUNT", "SELECT * FROM buy", "OVERLAP s, p", "SHOW BASES", "SHOW SEGMENTS", "DESCRIBE age", "DESCRIBE contacts", "SHOW CONTACT 'a'", "WATCH SEGMENT s",
		"SHOW SEGMENTS OF CONTACT 'a'", "SHOW HISTORY OF SEGMENT s", "SHOW DEFINITIONS", "SHOW VERSIONS OF SEGMENT s",
		"EXPLAIN ANALYZE COUNT", "EXPLAIN ENGLISH COUNT", "EXPLAIN CONTACT 'a' IN SEGMENT s",
	} {
		if _, r := d.open(text); !r.Schema().Equal(d.prepared(text).DatasetSchema()) {
			t.Errorf("%s is prepared as %v", text, d.prepared(text).DatasetSchema())
		}
	}
	types := func(s *arrow.Schema) (names []string) {
		for _, f := range cmp.Or(s, &arrow.Schema{}).Fields() {
			names = append(names, f.Type.Name())
		}
		return names
	}
	for text, want := range map[string]string{
		"SELECT id, age + ? FROM contacts WHERE DID buy[amount > ?] BETWEEN ? AND ? AGO AND born < ? LIMIT ?": "[int64 decimal utf8 utf8 date32 int64] [utf8 int64]",
		"COUNT DID buy SINCE $3 AND age IN ($2) AND country IN $1":                                            "[list int64 timestamp] [int64]",
		"UPSERT CONTACT ? SET age = age + ?, ltv = ?":                                                         "[utf8 int64 decimal] []",
		"DELETE FROM buy WHERE amount < ?":                                                                    "[decimal] []",
	} {
		p := d.prepared(text)
		d.want(want, types(p.ParameterSchema()), types(p.DatasetSchema()))
	}
	_, err := d.Prepare(d.ctx, "COUNT DID buy WITHIN ? AND contry = ?")
	d.want("…no attribute contry…", err)
}

func TestParameters(t *testing.T) {
	d := newFrontend(t, false, Config{})
	for _, c := range []struct {
		where, want string
		columns     []any
	}{
		{"country = ? AND age = ?", "a", []any{"0", textType, `["PL"]`, "1", arrow.PrimitiveTypes.Uint8, "[30]"}},
		{"country = $2 AND age = $1", "b", []any{"", intType, "[40]", "", arrow.BinaryTypes.LargeString, `["DE"]`}},
		{"country = $c AND age = $a", "b", []any{"a", intType, "[40]", "c", &arrow.DictionaryType{IndexType: intType, ValueType: textType}, `["DE"]`}},
		{"age IN ?", "b", []any{"", arrow.ListOf(intType), "[[40, -1]]"}},
		{"ltv = ?", "a", []any{"", arrow.PrimitiveTypes.Float64, "[19.99]"}},
		{"ltv = ?", "a", []any{"", &arrow.Decimal128Type{Precision: 9, Scale: 3}, `["19.990"]`}},
		{"ltv IS NOT DISTINCT FROM ?", "b", []any{"", arrow.Null, "[null]"}},
		{"born = ?", "a", []any{"", arrow.FixedWidthTypes.Date32, `["1990-05-01"]`}},
		{"DID buy WITHIN ?", "a", []any{"", arrow.FixedWidthTypes.Duration_s, "[200000]"}},
		{"DID buy WITHIN ?", "", []any{"", arrow.FixedWidthTypes.Duration_us, "[100000000000]"}},
		{"DID buy DURING ? TO ?", "a", []any{"", &arrow.TimestampType{Unit: arrow.Microsecond}, `["2020-01-01"]`, "", arrow.FixedWidthTypes.Timestamp_ns, `["2200-01-01"]`}},
		{"DID buy SINCE ?", "…outside the years…", []any{"", arrow.FixedWidthTypes.Timestamp_s, "[9000000000000000]"}},
		{"age = ?", "…one row of parameters…", []any{"", intType, "[1, 2]"}},
		{"age IN (?, ?)", "…has 2 parameters and got 1 value", []any{"", intType, "[1]"}},
		{"age IN ?", "…got 2 values; a list is one value…", []any{"", intType, "[1]", "", intType, "[2]"}},
		{"age = ?", "…no value for the parameter $1…", nil},
	} {
		d.want(c.want, d.fetch(d.prepared("SELECT id FROM contacts WHERE "+c.where, c.columns...).Execute(d.ctx)))
	}
	const upsert = "UPSERT CONTACT ? SET age = 7"
	n, err := d.prepared(upsert, "", textType, `["a", "c", "d"]`).ExecuteUpdate(d.ctx)
	d.want("3 <nil> 3", n, err, d.ask("COUNT age = 7"))
	_, err = d.prepared(upsert, "", textType, `["e", null]`).ExecuteUpdate(d.ctx)
	d.want("…row 2 of the parameters…", err)
	d.local("CREATE LIVE SEGMENT eight AS age = 8")
	_, err = d.prepared("UPSERT CONTACT ? SET age = ?", "", textType, `["a", "c", "a"]`, "", intType, "[8, 8, 9]").ExecuteUpdate(d.ctx)
	d.want("<nil> c", err, d.ask("SELECT id FROM contacts WHERE ENTERED SEGMENT eight WITHIN 1h")) // the rows are one step
	n, err = d.prepared("TRACK buy FOR 'a'").ExecuteUpdate(d.ctx)
	d.want("1 <nil>", n, err)
}

// The servers share nothing but equal data.
func TestHandlesWorkOnAnyServer(t *testing.T) {
	first, second := newFrontend(t, false, Config{}), newFrontend(t, false, Config{})
	moved, err := second.LoadPreparedStatementFromResult(&flightsql.CreatePreparedStatementResult{
		PreparedStatementHandle: first.prepared("SELECT id FROM contacts WHERE age = ?").Handle(),
	})
	second.must(err)
	moved.SetParameters(first.record("", intType, "[40]"))
	first.want("b", first.fetch(moved.Execute(t.Context())))
}

func TestCatalog(t *testing.T) {
	d := newFrontend(t, false, Config{})
	d.local("CREATE BASE other")
	d.local("CREATE OBJECT b_y (n INT)")
	tables := func(o *flightsql.GetTablesOpts) string { return d.fetch(d.GetTables(d.ctx, o)) }
	d.want("other shop", d.fetch(d.GetCatalogs(d.ctx)))
	d.want("shop,", d.fetch(d.GetDBSchemas(d.ctx, &flightsql.GetDBSchemasOpts{Catalog: new("shop")})))
	d.want("other,,contacts,TABLE shop,,b_y,TABLE shop,,buy,TABLE shop,,contacts,TABLE", tables(&flightsql.GetTablesOpts{}))
	d.want("shop,,b_y,TABLE", tables(&flightsql.GetTablesOpts{TableNameFilterPattern: new(`b\_%`)}))
	d.want("", tables(&flightsql.GetTablesOpts{TableTypes: []string{"VIEW"}}))
	for _, name := range []string{"contacts", "buy"} {
		_, r := d.open("SELECT * FROM " + name)
		d.want("shop,,"+name+",TABLE,"+base64.StdEncoding.EncodeToString(schemaBytes(r.Schema())), tables(&flightsql.GetTablesOpts{TableNameFilterPattern: &name, IncludeSchema: true}))
	}
	d.want("TABLE VIEW", d.fetch(d.GetTableTypes(d.ctx)))
	d.want("…shop,,contacts,id,1,(null)", d.fetch(d.GetPrimaryKeys(d.ctx, flightsql.TableRef{Table: "contacts"})))
	d.want("", d.fetch(d.GetImportedKeys(d.ctx, flightsql.TableRef{Table: "buy"})))
	d.want("BOOL,-7,…", d.fetch(d.GetXdbcTypeInfo(d.ctx, nil)))
	d.want(`0,[0,"Muster"] 8,[3,0]`, d.fetch(d.GetSqlInfo(d.ctx, []flightsql.SqlInfo{0, 8, 9999})))
	d.want("", d.fetch(d.GetSqlInfo(d.ctx, []flightsql.SqlInfo{9999})))
}

func TestWatch(t *testing.T) {
	d := newFrontend(t, false, Config{})
	d.local("CREATE LIVE SEGMENT s AS age > 35")
	next := func(r *flight.Reader) string {
		for r.Next() {
			if row := rowTexts(r.Record())[0]; !strings.Contains(row, ",progress,") {
				return row
			}
		}
		return fmt.Sprint(r.Err())
	}
	info, r := d.open("WATCH SEGMENT s FROM START WITH (fields = (country, ltv))")
	member := next(r)
	d.want("s,b,entered,true,…,DE,(null),(null),(null),false", member)
	for r.Next() && r.Record().Column(4).IsNull(0) { // until the mark that says that all members were sent
		continue
	}
	position := strings.Split(rowTexts(r.Record())[0], ",")[5]
	d.local("UPSERT CONTACT 'a' SET age = 50")
	d.want("s,a,entered,false,…,PL,19.99,write,2…,false", next(r))
	result, err := d.CancelFlightInfo(d.token("CREATE TOKEN other ROLES read ON shop").ctx, &flight.CancelFlightInfoRequest{Info: info})
	d.want("CANCEL_STATUS_NOT_CANCELLABLE <nil>", result.GetStatus(), err)
	result, err = d.CancelFlightInfo(d.ctx, &flight.CancelFlightInfoRequest{Info: info})
	d.want("CANCEL_STATUS_CANCELLED <nil> …CANCEL…", result.GetStatus(), err, next(r))
	fixture.Await(t, "the watch ends", d.idle)

	_, r = d.open("WATCH SEGMENT s FROM '" + position + "' WITH (fields = (age / 4, set(country), now() - now(), age * 9000000000000000000 AS big))")
	d.want(`s,a,entered,…,12.5…PL…(null),{"big":"…"},write,…`, next(r))

	_, r = d.open("WATCH SEGMENT s FROM '" + position + "' WITH (fields = (ltv))")
	d.want("s,a,entered,…", next(r))
	d.local("ALTER ATTRIBUTE ltv TYPE TEXT")
	d.local("UPSERT CONTACT 'a' SET age = 1")
	d.want("…CONFLICT: the attribute ltv has another type…", next(r))
	_, r = d.open("WATCH SEGMENT s")
	d.svc.EndWatches()
	d.want("…UNAVAILABLE: the server is stopping…", next(r))
}
