package intake_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// told returns the parts of a result that are not zero.
func told(r *intake.Result) string {
	var parts []string
	for i, n := range []uint64{r.Created, r.Updated, r.Events, r.Repeated, r.Missing} {
		if n > 0 {
			parts = append(parts, fmt.Sprint([]string{"created", "updated", "events", "repeated", "missing"}[i], " ", n))
		}
	}
	for _, e := range r.Errors {
		parts = append(parts, fmt.Sprint("rejected row ", e.Row))
	}
	for _, typed := range r.New {
		parts = append(parts, fmt.Sprint("new ", typed.Name, " ", typed.Type))
	}
	for _, typed := range r.Widened {
		parts = append(parts, fmt.Sprint("widened ", typed.Name, " ", typed.Type))
	}
	return strings.Join(parts, ", ")
}

// TestBatches sends one batch after the other to the same base.
func TestBatches(t *testing.T) {
	n := fixture.Node(t, node.Config{})
	if _, err := n.CreateBase(t.Context(), "shop", schema.BaseOptions{Spread: 1}); err != nil {
		t.Fatal(err)
	}
	w := intake.New(n, func(change.Result, int) {})
	contacts, keyed := intake.Request{Target: "contacts"}, intake.Request{Target: "open", Event: true, BatchKey: "monday"}
	for _, c := range []struct {
		req        intake.Request
		rows, want string
	}{
		{contacts, "id,age\na,30\nb,40\n", "created 2, new age INT"},
		{contacts, "id,age\na,31\n,50\nc,60\n", "created 1, updated 1, rejected row 2"},
		{contacts, "id,age\na,31.25\n", "updated 1, widened age DECIMAL(2)"},
		{intake.Request{Target: "contacts", OnlyExisting: true}, "id,age\nb,41\nz,20\n", "updated 1, missing 1"},
		{keyed, "contact,time\na,2020-01-01T10:00:00Z\nb,2020-01-01T11:00:00Z\n", "events 2"},
		{keyed, "contact,time\na,2020-01-01T10:00:00Z\nb,2020-01-01T11:00:00Z\n", "repeated 2"},
		{keyed, "contact,time\nc,2020-01-02T10:00:00Z\n", "refused"},
	} {
		c.req.Base, c.req.Body, c.req.Options = "shop", strings.NewReader(c.rows), tabular.Options{Format: tabular.CSV}
		got := "refused"
		res, err := w.Ingest(t.Context(), c.req)
		if err == nil {
			got = told(res)
		}
		if got != c.want {
			t.Errorf("%q: %s (%v), want %s", c.rows, got, err, c.want)
		}
	}
}
