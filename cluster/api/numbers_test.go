package api

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// schemaSink keeps the schema of an answer.
type schemaSink struct {
	discard
	got *arrow.Schema
}

func (s *schemaSink) Begin(sch *arrow.Schema) error { s.got = sch; return nil }

// TestChangedInNumbers: beside its message a write says in numbers what it did.
func TestChangedInNumbers(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, c := range []struct {
		text string
		want change.Result
	}{
		{"UPSERT CONTACT 'a' SET age = 1", change.Result{Created: 1}},
		{"UPSERT CONTACT 'a' SET age = 2", change.Result{Updated: 1}},
		{"TRACK buy FOR 'b' AT '2026-01-01' (n = 1)", change.Result{Created: 1, Events: 1}},
		{"UPDATE contacts SET age = 3 WHERE TRUE", change.Result{Updated: 2}},
		{"DELETE FROM buy WHERE n = 1", change.Result{Removed: 1}},
		{"DELETE CONTACT 'a'", change.Result{Deleted: 1}},
		{"COUNT age = 3", change.Result{}},
	} {
		stats, err := s.Query(t.Context(), Request{Base: "shop", Text: c.text}, discard{})
		got := stats.Changed
		if got.Created != c.want.Created || got.Updated != c.want.Updated || got.Events != c.want.Events || got.Removed != c.want.Removed || got.Deleted != c.want.Deleted || err != nil {
			t.Errorf("%s: %+v, %v; want %+v", c.text, got, err, c.want)
		}
	}
}

// TestSchemaWhenPrepared: the schema that Prepare tells is that of the answer, whatever the parameters are, or there is none.
func TestSchemaWhenPrepared(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "UPSERT CONTACT 'a' SET age = 1, city = 'Oslo'")
	five := map[string]schema.Value{"x": {Kind: schema.KindInt, I: 5}}
	for text, known := range map[string]bool{
		"SELECT id, age, city FROM contacts WHERE age < $x":                                  true,
		"SELECT city, count(*), avg(age) AS mean FROM contacts WHERE age < $x GROUP BY city": true,
		"COUNT age < $x": true,
		"SELECT id, age + $x AS more FROM contacts": false,
		"SELECT age, 5 AS x FROM contacts":          true,
		"UPSERT CONTACT 'b' SET age = $x":           false,
	} {
		p, err := s.Prepare("shop", text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		to, req := &schemaSink{}, Request{}
		if len(p.Params) > 0 {
			req.Params = five
		}
		if _, err := s.Execute(t.Context(), p.ID, req, to); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if (p.Schema != nil) != known || known && !p.Schema.Equal(to.got) {
			t.Errorf("%s: prepared with %v, answered with %v", text, p.Schema, to.got)
		}
	}
}

// TestGroupsOfContactsAreOrderedByWideSums: only the rows of the answer must fit into 64 bits.
func TestGroupsOfContactsAreOrderedByWideSums(t *testing.T) {
	t.Parallel()
	const huge = "TRACK hit FOR 'a' (points = 9223372036854775807)"
	s := newRecordedShop(t, node.Config{}, "CREATE EVENT hit (points INT)", huge, huge, "TRACK hit FOR 'b' (points = 1)")
	s.shows("SELECT contact FROM hit GROUP BY contact ORDER BY sum(points) DESC", "a\nb",
		"SELECT contact, sum(points) AS total FROM hit GROUP BY contact ORDER BY total LIMIT 1", "b | 1",
		"SELECT contact, sum(points) FROM hit GROUP BY contact", "OVERFLOW")
}
