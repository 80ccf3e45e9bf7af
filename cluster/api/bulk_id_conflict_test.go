package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
)

// TestLongUploadNamesTheRowsOfIDConflicts has more rows than a batch, so the shards answer after the rows were read.
func TestLongUploadNamesTheRowsOfIDConflicts(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "CREATE EVENT sale (amount INT)")
	const distinct = tabular.BatchRows + 100
	var rows strings.Builder
	rows.WriteString("contact,time,event_id,amount\n")
	for i := range distinct + 1 {
		fmt.Fprintf(&rows, "c%d,2026-01-01,e%[1]d,%d\n", i%distinct, i)
	}
	req := intake.Request{Base: "shop", Target: "sale", Event: true, Bulk: true, Body: strings.NewReader(rows.String()), Options: tabular.Options{Format: tabular.CSV}}
	res, err := s.Local().Ingest(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if res.Events != distinct || res.Rejected != 1 || res.Errors[0].Row != distinct+1 || fmt.Sprint(res.Questions[0].Rows) != fmt.Sprint([]int{distinct + 1}) {
		t.Errorf("the result is %+v", res)
	}
}
