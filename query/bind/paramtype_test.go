package bind_test

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

func TestParameterTypesOfALongSumTakeLinearWork(t *testing.T) {
	const terms = 400
	stmt, err := parse.Statement("UPDATE contacts SET n = $1" + strings.Repeat(" + $1", terms) + " WHERE TRUE")
	if err != nil {
		t.Fatal(err)
	}
	sch := &schema.Schema{Attrs: []schema.Attribute{{ID: 20, Name: "n", Type: schema.Type{Kind: schema.KindInt}}}}
	var types map[string]schema.Type
	allocations := testing.AllocsPerRun(1, func() { types = bind.ParameterTypes(stmt, sch, nil) })
	if allocations > 20*terms || types["1"].Kind != schema.KindInt {
		t.Errorf("%v after %v allocations", types, allocations)
	}
}
