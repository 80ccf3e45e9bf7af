package httpd

import (
	"fmt"
	"strings"
	"testing"
)

func (d *frontend) withParams(statement, values string) (csv string, ok bool) {
	r := d.asJSON("/v1/query?base=shop", fmt.Sprintf(`{"statement": %q, "params": [%s]}`, statement, values))
	if r.status != 200 {
		return r.body, false
	}
	if strings.HasPrefix(statement, "COUNT") {
		return r.csv(), true
	}
	return "", true
}

func mustWith(t *testing.T, d *frontend, statement, values, want string) {
	t.Helper()
	if got, ok := d.withParams(statement, values); !ok || want != "" && got != "count\n"+want {
		t.Errorf("%s with %s: %s; want %s", statement, values, got, want)
	}
}

func TestParameterIsReadAsACell(t *testing.T) {
	t.Parallel()
	d := typed(t)
	d.must("shop", "CREATE EVENT e (i INT, d DECIMAL(2), f FLOAT, t TEXT, b BOOL, day DATE, at TIMESTAMP, tags SET)")
	for _, c := range []struct{ column, value, literal string }{
		{"i", `"31"`, "31"}, {"i", `" 31 "`, "31"}, {"i", `""`, "NULL"}, {"d", `"19.90"`, "19.9"}, {"d", `"1,234.50"`, "1234.5"}, {"f", `"19.999"`, "19.999"},
		{"b", `"true"`, "TRUE"}, {"b", `"no"`, "FALSE"}, {"b", `1`, "TRUE"},
		{"t", `10115`, "'10115'"}, {"t", `1.50`, "'1.50'"}, {"t", `1e3`, "'1e3'"}, {"t", `true`, "'true'"},
		{"day", `"1990-05-01T00:00:00.000Z"`, "'1990-05-01'"}, {"day", `19900501`, "'1990-05-01'"}, {"at", `1767323045`, "'2026-01-02 03:04:05Z'"},
	} {
		if r := d.asJSON("/v1/bases/shop/contacts", fmt.Sprintf(`{"id": "batch", %q: %s}`, c.column, c.value)); r.status != 200 {
			t.Fatalf("%v: %s", c, r.body)
		}
		for _, statement := range []string{
			"UPSERT CONTACT 'upsert' SET # = $1", "UPDATE contacts SET # = $1 WHERE id = 'c1'", "TRACK e FOR 'c1' (# = $1)",
			"INSERT INTO contacts (id, #) VALUES ('insert', $1) ON CONFLICT (id) DO UPDATE SET # = $1",
		} {
			mustWith(t, d, strings.ReplaceAll(statement, "#", c.column), c.value, "")
		}
		d.is("COUNT "+c.column+" IS NOT DISTINCT FROM "+c.literal, "4")
		mustWith(t, d, "COUNT "+c.column+" IS NOT DISTINCT FROM $1", c.value, "4")
		if c.literal == "NULL" {
			continue
		}
		for condition, value := range map[string]string{"# = $1": c.value, "coalesce($1, #) = #": c.value, "# IN $1": "[" + c.value + "]"} {
			condition = strings.ReplaceAll(condition, "#", c.column)
			mustWith(t, d, "COUNT "+condition, value, "4")
			mustWith(t, d, "CREATE OR REPLACE SEGMENT s AS "+condition, value, "")
			d.is("COUNT IN SEGMENT s", "4")
		}
	}
	for statement, value := range map[string]string{
		"UPSERT CONTACT 'c1' SET i = $1": `"31.5"`, "UPSERT CONTACT 'c1' SET i = i + $1": `""`, "UPSERT CONTACT 'c1' SET b = $1": `2`,
		"COUNT day = $1": `"1990-05-01T10:00:00Z"`, "COUNT t > $1": `9`, "COUNT t = $1": `["a"]`,
	} {
		if _, ok := d.withParams(statement, value); ok {
			t.Errorf("%s takes %s", statement, value)
		}
	}
	mustWith(t, d, "UPSERT CONTACT 'sum' SET i = i - $1, tags = tags + $2, t = $3", `"5", 7, ["b", "a"]`, "")
	mustWith(t, d, `COUNT i = -5 AND tags HAS $1 AND t = '["b","a"]'`, `7`, "1")
}

func TestParameterWidensATypeAsACellDoes(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for i, c := range []struct{ first, value, want string }{
		{"1", `"31"`, "31"}, {"1", `"1.5"`, "1.500000"}, {"1", `"007"`, "'007'"}, {"TRUE", `"yes"`, "TRUE"}, {"'a'", `5`, "'5'"},
		{"DATE '2020-01-01'", `"1990-05-01T00:00:00.000Z"`, "'1990-05-01'"},
	} {
		name := fmt.Sprint("a", i)
		d.must("shop", "UPSERT CONTACT 'first' SET "+name+" = "+c.first)
		mustWith(t, d, "UPSERT CONTACT 'second' SET "+name+" = $1", c.value, "")
		d.is("COUNT id = 'second' AND CAST("+name+" AS TEXT) = CAST("+c.want+" AS TEXT) AND "+name+" = "+c.want, "1")
	}
}

func TestNumberIsAnID(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	mustWith(t, d, "UPSERT CONTACT $1", "7.0", "")
	mustWith(t, d, "TRACK e FOR $1 AT $2", "7, 1767323045", "")
	mustWith(t, d, "INSERT INTO contacts (id) VALUES ($1)", "8", "")
	d.is("SELECT id FROM contacts ORDER BY id", "7\n8")
	for _, id := range []string{"7", "7.0"} {
		mustWith(t, d, "COUNT id = $1 AND DID e[time = '2026-01-02 03:04:05Z']", id, "1")
		mustWith(t, d, "SHOW SEGMENTS OF CONTACT $1", id, "")
	}
	d.says("POST /v1/bases/shop/memberships", `{"ids":[7,"8"]}`, 200, `{"contacts":[{"id":"7","segments":[]},{"id":"8","segments":[]}]}`)
}

func TestRowsOfArrayParameters(t *testing.T) {
	t.Parallel()
	d := typed(t)
	const insert = "INSERT INTO contacts (id, i, t) SELECT * FROM unnest($1::text[], $2::int8[], ARRAY['x', 'y', 'x'])"
	mustWith(t, d, insert, `["z", 7, "a"], [2, -1, "2"]`, "")
	d.is("SELECT id, i, t FROM contacts WHERE id <> 'c1' ORDER BY id", "7,-1,y\na,2,x\nz,2,x")
	if got, _ := d.withParams(insert, `["p", "q", "r"], [1]`); !strings.Contains(got, "equal length") {
		t.Error(got)
	}
}

func TestTreeTakesEitherNotEqual(t *testing.T) {
	t.Parallel()
	typed(t).is(`COUNT JSON '{"type":"compare","op":"!=","x":{"name":"i"},"y":1}'`, "1")
}
