package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func TestFindingContactsNeedsItsRoles(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `CREATE ATTRIBUTE email TEXT PERSONAL
		UPSERT CONTACT 'c1' SET email = 'a@x', code = 'a@x'`)
	for _, c := range []struct {
		token, by string
		allowed   bool
	}{
		{"a ROLES ingest, personal ON shop", "code", false}, {"b ROLES ingest, count ON shop WITH (minimum = 5)", "code", false},
		{"c ROLES read, personal ON shop", "code", false}, {"d ROLES ingest, read ON shop", "email", false},
		{"e ROLES ingest, read ON shop", "code", true}, {"f ROLES ingest, read, personal ON shop", "email", true},
	} {
		s := withToken(t, root, c.token)
		found, asked := s.FindContacts(t.Context(), "shop", intake.Sought{By: c.by, Values: []string{"a@x"}})
		res, sent := s.Ingest(t.Context(), intake.Request{
			Base: "shop", Target: "contacts", By: c.by, Body: strings.NewReader(`{"id": "a@x"}`), Options: tabular.Options{Format: tabular.NDJSON},
		})
		if !c.allowed {
			wantCode(t, asked, diag.Forbidden)
			wantCode(t, sent, diag.Forbidden)
		} else if asked != nil || sent != nil || found[0].ID != "c1" || res.Updated != 1 {
			t.Errorf("%s: %v, %v; %+v, %v", c.token, found, asked, res, sent)
		}
	}
}

func TestASourceThatFindsContactsNeedsTheSameRoles(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `CREATE ATTRIBUTE email TEXT PERSONAL
		CREATE ATTRIBUTE code TEXT`)
	const source = "CREATE OR REPLACE SOURCE s WEBHOOK INTO contacts (id BY %s = who, tier = tier)%s"
	converse(t, withToken(t, root, "a ROLES define, ingest, personal ON shop"), fmt.Sprintf(source, "code", " => FORBIDDEN"))
	reader := withToken(t, root, "b ROLES define, ingest, read ON shop")
	converse(t, reader, fmt.Sprintf(source, "email", " => FORBIDDEN"))
	converse(t, reader, fmt.Sprintf(source, "code", ""))
	converse(t, withToken(t, root, "c ROLES define, ingest, read, personal ON shop"), fmt.Sprintf(source, "email", ""))
}

// TestIndexOfALoad holds that the blocks of a load share one reading of the base, which brings no deleted contact back, and
// that a caller without the memory for it finds its contacts all the same.
func TestIndexOfALoad(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `UPSERT CONTACT 'c1' SET email = 'one'
		UPSERT CONTACT 'c2' SET email = 'two'
		UPSERT CONTACT 'c3' SET email = 'three'
		UPSERT CONTACT 'c4'`)
	load, err := root.OpenLoad(t.Context(), "shop", "file", false)
	if err != nil {
		t.Fatal(err)
	}
	find := func(b finder.Block, want string) {
		t.Helper()
		b.Load = load.Producer
		found, err := root.FindContacts(t.Context(), "shop", intake.Sought{Block: b, By: "email", Values: []string{"one", "two", "three", "four"}, More: true})
		var ids []string
		for _, m := range found {
			ids = append(ids, m.ID)
		}
		if got := strings.Join(ids, ","); err != nil || got != want {
			t.Errorf("%+v finds %s, %v; want %s", b, got, err, want)
		}
	}
	find(finder.Block{First: true}, "c1,c2,c3,")
	converse(t, root, `DELETE CONTACT 'c2'
		MERGE CONTACT 'c3' INTO 'c4'
		UPSERT CONTACT 'c1' SET email = 'four'`)
	find(finder.Block{Number: 1}, "c1,,c4,")
	find(finder.Block{Number: 1, First: true, Again: true}, "c1,,c4,")
	find(finder.Block{Number: 2}, ",,c4,c1")

	small := finder.New(root.node)
	defer small.Close()
	q := finder.Question{Base: "shop", By: "email", Values: []string{"four"}, More: true, Permit: func(q *plan.Query, _ *schema.Schema) error {
		q.MaxBytes = 20
		return nil
	}}
	for _, want := range []string{"c1", ""} {
		if found, err := small.Find(t.Context(), q); err != nil || found[0].ID != want {
			t.Errorf("without room for an index: %v, %v; want %q", found, err, want)
		}
		mustDo(t, root, "UPSERT CONTACT 'c1' SET email = 'five'")
	}
}
