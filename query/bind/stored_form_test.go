package bind_test

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

func storedForm(text string) (ast.Expr, error) {
	sch := &schema.Schema{Values: []schema.Segment{{ID: 1, Name: "k", Value: true, Text: "3"}, {ID: 2, Name: "lim", Value: true, Text: "'30'"}}}
	for i, kind := range []schema.Kind{schema.KindInt, schema.KindDate, schema.KindText, schema.KindBool, schema.KindSet} {
		name := []string{"n", "d", "s", "ok", "tags"}[i]
		sch.Attrs = append(sch.Attrs, schema.Attribute{ID: schema.FirstAttrID + schema.AttrID(i), Name: name, Type: schema.Type{Kind: kind}})
	}
	sch.Events = []schema.EventType{{ID: 1, Name: "buy", Props: []schema.Property{{ID: schema.FirstPropID, Name: "sku", Type: schema.Type{Kind: schema.KindText}}}}}
	sch.Tables = []schema.Table{{ID: 1, Name: "product", Key: "sku"}}
	opt := bind.Options{Params: map[string]schema.Value{"day": {Kind: schema.KindDate, I: 1}, "none": {Kind: schema.KindSet}}}
	x, err := parse.Condition(text)
	if err == nil {
		x, err = bind.Inline(x, sch, opt)
	}
	if err == nil {
		_, err = bind.Stored(x, sch, opt)
	}
	return x, err
}

func TestStoredForm(t *testing.T) {
	for _, c := range []struct{ written, stored string }{
		{"n - '-.5' IN ('1', '+2') AND ok = 'T' AND s = '3'", "n - -0.5 IN (1, 2) AND ok = TRUE AND s = '3'"},
		{"d > current_date - 4 * 7", "d > today() - 28d"},
		{"today() - d BETWEEN -1 AND '9'", "today() - d BETWEEN -1d AND 9d"},
		{"today() - d NOT BETWEEN n AND 9d", "NOT ((today() - d) / 1d >= n AND today() - d <= 9d)"},
		{"sign(today() - d) = round((today() - d) / 7)", "sign((today() - d) / 1d) = round((today() - d) / 7 / 1d)"},
		{"'3' IN (n, s)", "3 = n OR '3' = s"},
		{"nullif('3', n) = s", "CASE WHEN 3 = n THEN NULL ELSE '3' END = s"},
		{"n > lim AND k + d > d", "n > CAST(lim AS DECIMAL) AND CAST(d + k * 1d + 12h AS DATE) > d"},
		{"d > $day", "d > '1970-01-02'"},
		{"d > $day + 1", "d > CAST('1970-01-02' AS DATE) + 1d"},
		{"n IN $none OR s NOT IN $none OR tags HAS ANY $none", "FALSE OR TRUE OR tags HAS ANY set()"},
		{"DID buy[product.sku IS NULL]", "DID buy[product.sku IS NULL]"},
	} {
		got, err := storedForm(c.written)
		if err != nil || print.Expr(got) != c.stored {
			t.Errorf("%s\n got %s, %v\nwant %s", c.written, print.Expr(got), err, c.stored)
		}
	}
}

func TestStoredFormIsRefused(t *testing.T) {
	for _, c := range []struct{ written, want string }{
		{"n > '1' AND nothing", "nothing"},
		{"n > 'x'", "do not compare"},
		{"'3' IN (n" + strings.Repeat(", n", 11_000) + ")", "cannot be stored with its values converted"},
	} {
		if _, err := storedForm(c.written); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.50s: got %v, want %s", c.written, err, c.want)
		}
	}
}
