package ingest

import (
	"reflect"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// TestCachedOutlinesEqualFreshOnes binds each pair of requests, which differ in what an outline depends on, through one cache.
func TestCachedOutlinesEqualFreshOnes(t *testing.T) {
	type request struct {
		stmt    *ast.CopyFrom
		columns []names.Column
		sch     *schema.Schema
	}
	texts := func(headers ...string) (columns []names.Column) {
		for _, name := range headers {
			columns = append(columns, names.Column{Name: name, Text: true})
		}
		return columns
	}
	contacts := &ast.CopyFrom{Target: ast.Ident{Name: "contacts"}}
	onlyNew := &ast.CopyFrom{Target: contacts.Target, Options: []ast.Option{{Key: ast.Ident{Name: ast.OptionOnlyNew}, Value: "true"}}}
	strict := base(t)
	requests := []request{
		{contacts, texts("id", "n"), strict},
		{contacts, texts("id", "n"), openBase()},
		{onlyNew, texts("id", "n"), strict},
		{contacts, texts("n", "id"), strict},
		{contacts, append(texts("id"), names.Column{Name: "n", Type: schema.Type{Kind: schema.KindInt}}), strict},
		{&ast.CopyFrom{Target: ast.Ident{Name: "buy"}}, texts("contact", "time", "amount"), strict},
	}
	options := func(*schema.Schema) bind.Options { return bind.Options{Clock: clock} }
	outline := func(cache *OutlineCache, r request) boundMapping {
		bound, _, err := cache.outline(r.stmt, r.columns, r.sch, options)
		if err != nil {
			t.Fatal(err)
		}
		return bound
	}

	for i, first := range requests {
		for k, second := range requests {
			cache := new(OutlineCache)
			earlier := outline(cache, first)
			got := outline(cache, second)
			if want := outline(nil, second); !reflect.DeepEqual(got, want) {
				t.Errorf("request %d after request %d is bound as %+v, want %+v", k, i, got.plan, want.plan)
			}
			if shared, want := got.plan == earlier.plan, i == k && first.stmt != onlyNew; shared != want {
				t.Errorf("request %d after request %d shares its outline: %v, want %v", k, i, shared, want)
			}
		}
	}
}
