package api

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// renamesOf returns a statement for each name of a schema, with %[1]s for its old name and %[2]s for its new one. Columns come first.
func renamesOf(sch *schema.Schema) (statements, names []string) {
	add := func(statement, name string) {
		statements = append(statements, statement+" %[1]s TO %[2]s")
		names = append(names, name)
	}
	kindOf := map[bool]string{false: "EVENT ", true: "OBJECT "}
	for _, ev := range sch.Events {
		for _, p := range ev.Props {
			add("ALTER "+kindOf[ev.Object]+lex.Quote(ev.Name, '"')+" RENAME", p.Name)
		}
	}
	for _, t := range sch.Tables {
		for i := 0; i < len(t.Columns) && t.Nameable(); i++ {
			add("ALTER LOOKUP "+lex.Quote(t.Name, '"')+" RENAME", t.Columns[i].Name)
		}
	}
	for _, t := range sch.Tables {
		if t.Nameable() {
			add(map[bool]string{false: "RENAME LOOKUP", true: "RENAME LIST"}[t.List()], t.Name)
		}
	}
	for _, ev := range sch.Events {
		add("RENAME "+kindOf[ev.Object], ev.Name)
	}
	for _, a := range sch.Attrs {
		add("RENAME ATTRIBUTE", a.Name)
	}
	for _, v := range sch.Values {
		add("RENAME ATTRIBUTE", v.Name)
	}
	for _, g := range sch.Segments {
		add(map[bool]string{false: "RENAME SEGMENT", true: "RENAME WATERFALL"}[g.Waterfall()], g.Name)
	}
	return statements, names
}

// Every name of a base with all kinds of definitions is changed. Its dump can then be loaded, so each definition has followed. When the
// names are changed back, so are the definitions.
func TestEveryDefinitionFollowsEveryRename(t *testing.T) {
	testseed.SkipIfQuick(t)
	script, err := os.ReadFile("testdata/everything.sql")
	if err != nil {
		t.Fatal(err)
	}
	peer := newPeer(t)
	s := openServiceReaching(t, peer)
	base := runScript(t, s, peer, strings.ReplaceAll(string(script), "PEER", peer))
	before := storedDefinitions(t, s, base)
	statements, names := renamesOf(before.Schema)
	run := func(text string) error {
		_, err := s.Query(t.Context(), Request{Base: base, Text: text}, &answers{})
		return err
	}

	var undo, refused []string
	for i, statement := range statements {
		from, to := lex.Quote(names[i], '"'), lex.Quote(fmt.Sprintf(`New "%d".x`, i), '"')
		if err := run(fmt.Sprintf(statement, from, to)); err != nil {
			refused = append(refused, names[i])
			t.Log(err)
			continue
		}
		undo = append(undo, fmt.Sprintf(statement, to, from))
	}
	// The key of a look-up, the ids of objects, what triggers write into their mails, and a history with its properties.
	const want = "sku id trigger old new id step trigger channel cap_channel trigger step channel address.city_changed"
	if got := strings.Join(refused, " "); got != want {
		t.Errorf("refused: %s", got)
	}
	runScript(t, openServiceReaching(t, peer), peer, dumpOf(t, s, base))

	for _, statement := range slices.Backward(undo) {
		if err := run(statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	unquoted := func(text string) string { return strings.ReplaceAll(text, `"`, "") } // a name that is also a keyword has got quotes
	after := storedDefinitions(t, s, base)
	for old := range before.Schema.Definitions() {
		now, _ := after.Schema.Definition(old.ID)
		if unquoted(now.Text) != unquoted(old.Text) || now.LiveSince != old.LiveSince || now.Address != old.Address {
			t.Errorf("%s was %q, and is %q", old.Name, old.Text, now.Text)
		}
	}
	for i, old := range before.Triggers {
		now := after.Triggers[i]
		isSame := now.Version() == old.Version() && now.URL == old.URL && now.Secret == old.Secret && now.Guards.String() == old.Guards.String()
		if !isSame || now.StepsText() != old.StepsText() || old.Select != nil && unquoted(now.Select.Text) != unquoted(old.Select.Text) {
			t.Errorf("%s was %+v with %+v, and is %+v with %+v", old.Name, old, old.Select, now, now.Select)
		}
	}
	for i, old := range before.Sources {
		if now := after.Sources[i]; now.Mapping != old.Mapping || now.Target != old.Target || now.Secrets["password"] != old.Secrets["password"] {
			t.Errorf("%s was %+v, and is %+v", old.Name, old, now)
		}
	}
}

func TestRewriteDoesNotUndoAChangeThatOvertookIt(t *testing.T) {
	s := openService(t)
	mustDo(t, s, "CREATE ATTRIBUTE zip TEXT")
	mustDo(t, s, "CREATE CAMPAIGN news FOR zip = 'first'")
	stmt := &ast.Rename{Kind: ast.KindAttribute, Name: ast.Ident{Name: "zip"}, To: ast.Ident{Name: "postcode"}}
	overtake := sync.OnceFunc(func() { mustDo(t, s, "CREATE OR REPLACE CAMPAIGN news FOR zip = 'second'") })
	_, err := s.node.Redefine(t.Context(), "shop", func(before catalog.Definitions) (*schema.Schema, *catalog.Rewrite, error) {
		overtake()
		edited, _ := write.Rename(stmt, before.Schema)
		plan, err := follow.Plan(t.Context(), follow.Change{Before: before, Edited: edited, Renaming: follow.RenamingOf(stmt), Tables: s.node.Tables})
		if err != nil {
			return nil, nil, err
		}
		return edited, &plan.Rewrite, nil
	})
	if got := storedDefinitions(t, s, "shop").Campaigns[0].Audience; err != nil || got != "postcode = 'second'" {
		t.Errorf("the audience is %s, with the error %v", got, err)
	}
}

func TestRecordThatARenameOvertookGoesToTheNewName(t *testing.T) {
	s := openService(t)
	mustDo(t, s, "CREATE ATTRIBUTE zip TEXT")
	mustDo(t, s, "CREATE SOURCE crm WEBHOOK INTO contacts (id = id, zip = plz)")
	old := storedDefinitions(t, s, "shop").Sources[0]
	mustDo(t, s, "RENAME ATTRIBUTE zip TO postcode")
	if err := s.Sources().WriteRecords(t.Context(), old, source.Block{Records: [][]byte{[]byte(`{"id": "a", "plz": "x"}`)}, Clock: 1}); err != nil {
		t.Fatal(err)
	}
	if attrs := storedDefinitions(t, s, "shop").Schema.Attrs; len(attrs) != 1 {
		t.Errorf("the attributes are %v", attrs)
	}
	says(t, s, "COUNT postcode = 'x'", "1")
}
