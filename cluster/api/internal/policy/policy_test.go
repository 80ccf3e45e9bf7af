package policy

import (
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

const email, city = schema.AttrID(16), schema.AttrID(17)

func shop() *schema.Schema {
	sch, text := schema.New(1, "shop", schema.BaseOptions{Spread: 1}), schema.Type{Kind: schema.KindText}
	sch.Attrs = append(sch.Attrs, schema.Attribute{ID: email, Name: "email", Type: text, Personal: true}, schema.Attribute{ID: city, Name: "city", Type: text})
	return sch
}

// run returns the plan of a statement as a caller with these roles and a minimum of 5 gets it.
func run(t *testing.T, roles auth.Roles, text string) (q *plan.Query, masked []string, refusal error) {
	t.Helper()
	sch := shop()
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatal(err)
	}
	if q, err = bind.Query(stmt, sch, bind.Options{}); err != nil {
		t.Fatal(err)
	}
	p := Of(&auth.Principal{Grants: map[schema.BaseID]auth.Roles{sch.Base: roles}, Limits: auth.Limits{Minimum: 5}}, sch, MaskOf)
	masked = p.MaskColumns(q)
	return q, masked, p.Permit(q)
}

func TestPlansByRole(t *testing.T) {
	for _, c := range []struct {
		roles                 auth.Roles
		text, masked, refusal string
	}{
		{auth.Read, "SELECT email, city FROM contacts", "email", ""},
		{auth.Read | auth.Personal, "SELECT email FROM contacts ORDER BY email", "", ""},
		{auth.Read, "SELECT email FROM contacts ORDER BY email", "", "email is PERSONAL"},
		{auth.Read, "SELECT upper(email) FROM contacts", "", "email is PERSONAL"},
		{auth.Read, "COUNT IN TOP 3 BY email", "", "email is PERSONAL"},
		{auth.Count, "COUNT city = 'Ulm'", "", ""},
		{auth.Count, "COUNT id = 'c1'", "", "using the ids of contacts needs the role read"},
		{auth.Count, "SELECT city FROM contacts", "", "single rows needs the role read"},
		{auth.Count, "SELECT max(city) FROM contacts", "", "under a minimum"},
		{auth.Ingest, "COUNT city = 'Ulm'", "", "needs the role"},
	} {
		_, masked, err := run(t, c.roles, c.text)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) || !slices.Equal(masked, strings.Fields(c.masked)) {
			t.Errorf("%v: %s\n got %q, %v\nwant %q, %s", c.roles, c.text, masked, err, c.masked, c.refusal)
		}
	}
}

func TestOnlyWhoCannotReadLosesSmallGroups(t *testing.T) {
	for roles, drops := range map[auth.Roles]bool{auth.Count: true, auth.Read: false} {
		q, _, err := run(t, roles, "SELECT city, count(*) FROM contacts GROUP BY city")
		if err != nil || (q.Having != nil) != drops || drops && !strings.Contains(plan.String(q.Having), "5") {
			t.Errorf("%v: %v, %v", roles, q, err)
		}
	}
}

func TestMaskFollowsSegmentsInAnyOrder(t *testing.T) {
	sch := shop()
	sch.Segments = []schema.Segment{{ID: 1, Uses: []schema.SegmentID{2}}, {ID: 2, Attrs: []schema.AttrID{email}}, {ID: 3, Attrs: []schema.AttrID{city}}}
	if m := MaskOf(sch); !m.Segment(1) || !m.Segment(2) || m.Segment(3) {
		t.Errorf("hidden are %v", m.segments)
	}
}
