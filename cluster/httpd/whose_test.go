package httpd

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestRowsFindContactsByAnAttribute(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, text := range []string{
		"CREATE ATTRIBUTE phones SET", "CREATE OBJECT pet (name TEXT)", "CREATE LOOKUP store (city TEXT) KEY code",
		"UPSERT CONTACT 'a' SET email = ' Ann@x.com', n = 7, phones = ('1', ' 1', '2'), code = 'Ab', vip = TRUE",
		"UPSERT CONTACT 'b' SET email = 'two@x.com', n = 0, code = '1.0', phones = set('2')", "UPSERT CONTACT 'c' SET email = 'TWO@x.com'",
	} {
		d.must("shop", text)
	}
	for i, c := range []struct{ by, value, want string }{
		{"email", "ann@X.com\u00a0", "a"}, {"email", "two@x.com", `several contacts have the email "two@x.com"`}, {"email", "a", `no contact has the email "a"`},
		{"n", "7.0", "a"}, {"code", "1.0", "b"}, {"n", "seven", `no contact has the n "seven"`}, {"code", "Ab", "a"}, {"code", "ab", `no contact has the code "ab"`},
		{"phones", "1", "a"}, {"phones", "2", `several contacts have the phones "2"`}, {"id", "b", "b"}, {"id", "z", `no contact has the id "z"`},
		{"email", "", "the email is empty"},
	} {
		// The shards are asked for one row; for a full batch an index is made.
		for _, rows := range []int{1, tabular.BatchRows} {
			if rows > 1 && c.value == "" {
				continue
			}
			event := fmt.Sprintf("case_%d_of_%d", i, rows)
			d.must("shop", "CREATE EVENT "+event)
			body := strings.Replace(c.by, "id", "contact", 1) + ",time\n" + strings.Repeat(c.value+",2026-01-01\n", rows)
			res := d.post("/v1/bases/shop/events/"+event+"?by="+c.by, "text/csv", []byte(body)).result(t)
			got := d.must("shop", "SELECT contact FROM "+event+" GROUP BY 1")
			if res.Rejected > 0 {
				got += res.Errors[0].Reason
			}
			if got != c.want || int(res.Events)+int(res.Rejected) != rows {
				t.Errorf("%d rows by %s = %q: %s, want %s", rows, c.by, c.value, got, c.want)
			}
		}
	}
	d.post("/v1/bases/shop/objects/pet?by=email", jsonMedia, []byte(`{"contact": "ann@x.com", "id": "p", "name": "Rex"}`)).result(t)
	d.post("/v1/bases/shop/contacts?by=email", jsonMedia, []byte(`[{"email": "nobody@x.com", "age": 1}, {"email": "ANN@x.com", "age": 30}]`)).result(t)
	d.is("SELECT id, trim(email), age FROM contacts WHERE HAS pet", "a,Ann@x.com,30")
	d.is("COUNT", "3")
	row := []byte(`{"id": "a", "code": "x", "vip": true}`)
	d.post("/v1/bases/shop/contacts?by=vip", jsonMedia, row).wants(t, http.StatusBadRequest, "TYPE_MISMATCH", "not found by vip")
	d.post("/v1/bases/shop/lookups/store?by=code", jsonMedia, row).wants(t, http.StatusBadRequest, "INVALID", "belong to no contact")
	d.post("/v1/bases/shop/contacts?by=email", jsonMedia, []byte(`{"age": 1}`)).wants(t, http.StatusBadRequest, "INVALID", "no column email")
}

func TestOnlyEmptyAndOnlyExisting(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const header, first, second = "id,b,i,f,m,t,d,s,tags,k,created_at\n",
		",false,0,0.5,1.25,x,2026-01-01,2026-01-01T10:00:00Z,x,k1,2020-01-01\n", ",true,2,2.5,3.75,y,2026-02-02,2026-02-02T10:00:00Z,y,k2,2021-01-01\n"
	for _, attr := range []string{"b BOOL", "i INT", "f FLOAT", "m DECIMAL(2)", "t TEXT", "d DATE", "s TIMESTAMP", "tags SET", "k KEY"} {
		d.must("shop", "CREATE ATTRIBUTE "+attr)
	}
	const isFirst = "NOT b AND i = 0 AND f = 0.5 AND m = 1.25 AND t = 'x' AND d = '2026-01-01' AND s = '2026-01-01 10:00' AND tags = set('x') AND k = 'k1'"
	const isSecond = "b AND i = 2 AND f = 2.5 AND m = 3.75 AND t = 'y' AND d = '2026-02-02' AND s = '2026-02-02 10:00' AND tags = set('y') AND k = 'k2'"
	d.must("shop", "CREATE LIVE SEGMENT filled AS "+isSecond)
	post := func(query, rows string) string {
		res := d.post("/v1/bases/shop/contacts?"+query, "text/csv", []byte(header+rows)).result(t)
		return fmt.Sprint(res.Created, res.Updated, res.Missing, res.Rejected)
	}
	const nothing = ",,,,,,,,,,\n"
	post("", "full"+first+"gaps"+nothing)
	if got := post("only_empty=true", "full"+second+"full"+nothing+"gaps"+nothing+"gaps"+second+"gaps"+first+"new"+second+"new"+first); got != "1 6 0 0" {
		t.Errorf("only_empty did %s", got)
	}
	d.is("SELECT id, year(created_at) FROM contacts WHERE "+isFirst, "full,2020")
	d.is("SELECT id, created_at = '2021-01-01' FROM contacts WHERE ENTERED SEGMENT filled WITHIN 1d AND "+isSecond+" ORDER BY id", "gaps,false\nnew,true")
	if got := post("only_existing=true", "nobody"+first+"gaps"+first+"nobody"+first); got != "0 1 2 0" {
		t.Errorf("only_existing did %s", got)
	}
	d.is("SELECT count(*), count(CASE WHEN IN SEGMENT filled THEN 1 END) FROM contacts", "3,1")
	event := []byte(`{"contact": "a", "time": "2026-01-01"}`)
	d.post("/v1/bases/shop/events/visit?only_existing=true", jsonMedia, event).wants(t, http.StatusBadRequest, "INVALID", "rows of contacts", "?by=id")
	d.post("/v1/bases/shop/events/visit?only_empty=true", jsonMedia, event).wants(t, http.StatusBadRequest, "INVALID", "rows of contacts")
	d.post("/v1/bases/shop/contacts?only_empty=perhaps", jsonMedia, []byte(`{"id": "a"}`)).wants(t, http.StatusBadRequest, "INVALID", "true or false")
	d.post("/v1/bases/shop/segments/s?only_empty=true", jsonMedia, []byte(`{"id": "a"}`)).wants(t, http.StatusBadRequest, "INVALID", "no URL parameter")
}

// TestOnlyEmptyAgainstTheOracle sends random rows with and without only_empty. The oracle gets each cell as an UPDATE, and has
// the members of a live segment for each value.
func TestOnlyEmptyAgainstTheOracle(t *testing.T) {
	t.Parallel()
	seed := testseed.Draw(t)
	r, d := rand.New(rand.NewPCG(seed, 0)), openFrontend(t)
	attrs := []struct {
		typ            schema.Type
		cells, written [2]string
	}{
		{schema.Type{Kind: schema.KindBool}, [2]string{"false", "true"}, [2]string{"FALSE", "TRUE"}},
		{schema.Type{Kind: schema.KindInt}, [2]string{"0", "70000"}, [2]string{"0", "70000"}},
		{schema.Type{Kind: schema.KindFloat}, [2]string{"0", "0.5"}, [2]string{"0", "0.5"}},
		{schema.Type{Kind: schema.KindDecimal, Scale: 2}, [2]string{"0", "1.25"}, [2]string{"0", "1.25"}},
		{schema.Type{Kind: schema.KindText}, [2]string{`""`, `"x"`}, [2]string{"''", "'x'"}},
		{schema.Type{Kind: schema.KindKey}, [2]string{`"k"`, `"l"`}, [2]string{"'k'", "'l'"}},
		{schema.Type{Kind: schema.KindDate}, [2]string{`"1970-01-01"`, `"2026-01-01"`}, [2]string{"'1970-01-01'", "'2026-01-01'"}},
		{schema.Type{Kind: schema.KindTimestamp}, [2]string{`"1970-01-01"`, `"2026-01-01 10:00"`}, [2]string{"'1970-01-01 00:00'", "'2026-01-01 10:00'"}},
		{schema.Type{Kind: schema.KindSet}, [2]string{`["a"]`, `["b", "c"]`}, [2]string{"set('a')", "set('b', 'c')"}},
	}
	sch := schema.New(1, "shop", schema.BaseOptions{})
	for i, a := range attrs {
		d.must("shop", fmt.Sprintf("CREATE ATTRIBUTE a%d %s", i, a.typ))
		d.must("shop", fmt.Sprintf("CREATE LIVE SEGMENT s%d AS a%[1]d = %s", i, a.written[0]))
		sch.Attrs = append(sch.Attrs, schema.Attribute{ID: sch.NextAttr, Name: fmt.Sprint("a", i), Type: a.typ})
		sch.NextAttr++
	}
	db, err := oracle.New(sch)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(err)
	for range 12 {
		onlyEmpty, body := r.IntN(3) > 0, ""
		for range 20 {
			id := fmt.Sprint("c", r.IntN(40))
			must(db.Upsert(id, 1, nil))
			body += fmt.Sprintf(`{"id": %q`, id)
			for _, i := range r.Perm(len(attrs))[:3] {
				cell, written, where := "null", "NULL", "TRUE"
				if k := r.IntN(3); k < 2 {
					cell, written = attrs[i].cells[k], attrs[i].written[k]
				}
				if onlyEmpty {
					where = fmt.Sprintf("a%d IS NULL", i)
				}
				body += fmt.Sprintf(`, "a%d": %s`, i, cell)
				update, err := parse.Statement(fmt.Sprintf("UPDATE contacts SET a%d = %s WHERE id = '%s' AND %s", i, written, id, where))
				must(err)
				_, err = db.Change(update, 1)
				must(err)
			}
			body += "}\n"
		}
		if res := d.post(fmt.Sprint("/v1/bases/shop/contacts?only_empty=", onlyEmpty), "application/x-ndjson", []byte(body)).result(t); res.Rejected > 0 {
			t.Fatal(res.Errors)
		}
	}
	for i, a := range attrs {
		first, second := fmt.Sprintf("a%d = %s", i, a.written[0]), fmt.Sprintf("a%d = %s", i, a.written[1])
		for asked, meant := range map[string]string{first: first, second: second, fmt.Sprintf("ENTERED SEGMENT s%d WITHIN 1d AND %s", i, first): first} {
			count, err := parse.Statement("COUNT " + meant)
			must(err)
			want, err := db.Eval(count, 1)
			must(err)
			d.is("SELECT id FROM contacts WHERE "+asked+" ORDER BY id", strings.Join(slices.Sorted(slices.Values(want.IDs)), "\n"))
		}
	}
}
