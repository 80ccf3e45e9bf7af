package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// secretOfParameter is in the value of every parameter that runScript gives.
const secretOfParameter = "hush"

// newPeer returns the address of a server that stands for receivers and brokers.
func newPeer(t *testing.T) string {
	peer := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(peer.Close)
	return peer.Listener.Addr().String()
}

// openServiceReaching returns a service without bases, whose triggers and sources may reach a peer.
func openServiceReaching(t *testing.T, peer string) *Session {
	t.Helper()
	guard, err := webhook.NewGuard([]string{peer})
	if err != nil {
		t.Fatal(err)
	}
	s, stop := openConfigured(t, node.Config{TriggerGuard: guard})
	t.Cleanup(stop)
	return s
}

// runScript runs a script, and returns the base of its last USE. Each parameter is a URL of the peer.
func runScript(t *testing.T, s *Session, peer, script string) (base string) {
	t.Helper()
	for part := range parse.Script(script) {
		if part.Err != nil {
			t.Fatalf("%s: %v", part.Text, part.Err)
		}
		if use, ok := part.Stmt.(*ast.Use); ok {
			base = use.Base.Name
			continue
		}
		params := map[string]schema.Value{}
		for _, name := range bind.Parameters(part.Stmt) {
			params[name] = schema.Value{Kind: schema.KindText, S: "http://" + peer + "/" + secretOfParameter + name}
		}
		if _, err := s.Query(t.Context(), Request{Base: base, Text: part.Text, Params: params}, &answers{}); err != nil {
			t.Fatalf("%s: %v", part.Text, err)
		}
	}
	return base
}

// scriptSink joins the statements of SHOW DEFINITIONS.
type scriptSink struct{ strings.Builder }

func (*scriptSink) Begin(*arrow.Schema) error { return nil }
func (*scriptSink) Message(string) error      { return nil }

func (s *scriptSink) Record(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		s.WriteString(rec.Column(0).(*array.String).Value(i) + "\n")
	}
	return nil
}

func dumpOf(t *testing.T, s *Session, base string) string {
	t.Helper()
	var script scriptSink
	if _, err := s.Query(t.Context(), Request{Base: base, Text: "SHOW DEFINITIONS"}, &script); err != nil {
		t.Fatal(err)
	}
	return script.String()
}

// storedDefinitions returns what the catalog has of a base, in an order that does not depend on how it came about.
func storedDefinitions(t *testing.T, s *Session, base string) catalog.Definitions {
	t.Helper()
	sch, err := s.node.Schema(base)
	if err != nil {
		t.Fatal(err)
	}
	d, _ := s.node.Catalog().Definitions(sch.Base)
	d.Schema = d.Schema.Clone()
	byName := func(a, b schema.Segment) int { return strings.Compare(a.Name, b.Name) }
	slices.SortFunc(d.Schema.Segments, byName)
	slices.SortFunc(d.Schema.Values, byName)
	return d
}

// noDefinitions are the stored fields that a dump need not make again. A field that is not here must be set in testdata/everything.sql.
var noDefinitions = strings.Fields(`
	Definitions.Tables

	Schema.Base Schema.Version Schema.Conversions Schema.CreatedForm Schema.NextAttr Schema.NextEvent Schema.NextProp Schema.NextSegment Schema.NextTable Schema.PersonalNames Schema.FormerNames Schema.Originals BaseOptions.First
	Attribute.ID Attribute.Form Property.ID Property.Form Column.Form EventType.ID EventType.IDProp EventType.IDAdded EventType.TimeForm
	EventFeed.Since HistoryReach.Recorded HistoryReach.Known Table.ID Table.Building Table.Created
	Segment.ID Segment.Attr Segment.Building Segment.Created Segment.LiveSince Segment.Author Segment.Type
	Segment.Refreshed Segment.Failure Segment.Masked Segment.Personal Segment.FirstAttr Schema.NextView View.ID View.Created ViewUse.Former
	Segment.Attrs Segment.Events Segment.Props Segment.Uses Segment.Tables Segment.Rewrites Trigger.Rewrites SourceDefinition.Rewrites SourceDefinition.MappedAs

	Trigger.ID Trigger.Base Trigger.Revision Trigger.Rewound Trigger.Erasures Trigger.Reason Trigger.Position Trigger.Outbox Trigger.Parked
	Trigger.Resend Trigger.Delivered Trigger.Skipped Trigger.Dropped Trigger.Guarding Trigger.Skip Trigger.SkipEnds Trigger.OldSecrets
	TriggerDefinition.Segment TriggerDefinition.Secret Channel.Refusals Trigger.Replacements
	Campaign.IsTest Campaign.RestOf Campaign.Claims Campaign.Ledgers Campaign.HeldBackBy Campaign.OnlyPlanned Campaign.CancelledWhenDone

	Source.ID Source.Base Source.Revision Source.Reason Source.Key Source.OldKeys Source.Claimed Source.Nested Source.Moves Source.Position Source.From
	SourceDefinition.Others SourceDefinition.Attributes

	Campaign.Base Campaign.Version Campaign.Revision Campaign.Error Campaign.CreatedAt Campaign.SentAt Campaign.EndedAt Campaign.Plan Campaign.PlanClock
	Campaign.MostRecipients Campaign.Counts TriggerDefinition.Campaign

	BaseOptions.Frozen BaseOptions.Lineage Changes.Since Changes.Secret Trigger.KeyID Trigger.KeyBase Campaign.KeyBase Trigger.KeyScopes Campaign.KeyTenant
`)

// fieldComparison compares stored definitions field by field, and notes which fields have a value anywhere.
type fieldComparison struct {
	t      *testing.T
	filled map[string]bool
}

func (c fieldComparison) compare(path string, a, b reflect.Value) {
	switch {
	case a.Kind() == reflect.Pointer && !a.IsNil() && !b.IsNil():
		c.compare(path, a.Elem(), b.Elem())
	case a.Kind() == reflect.Slice && a.Len() == b.Len():
		for i := range a.Len() {
			c.compare(fmt.Sprintf("%s[%d]", path, i), a.Index(i), b.Index(i))
		}
	case a.Kind() == reflect.Map && a.Len() == b.Len() && a.Type().Elem().Kind() == reflect.Pointer:
		for key, value := range a.Seq2() {
			c.compare(fmt.Sprintf("%s[%v]", path, key), value, b.MapIndex(key))
		}
	case a.Kind() == reflect.Struct:
		for field, value := range a.Fields() {
			name := a.Type().Name() + "." + field.Name
			if !slices.Contains(noDefinitions, name) {
				c.filled[name] = c.filled[name] || !value.IsZero()
				c.compare(path+"."+field.Name, value, b.FieldByIndex(field.Index))
			}
		}
	case !reflect.DeepEqual(a.Interface(), b.Interface()):
		c.t.Errorf("%s is %v, and %v in the base that its dump makes", path, a, b)
	}
}

func TestDefinitionsForgetNothing(t *testing.T) {
	t.Parallel()
	everything, err := os.ReadFile("testdata/everything.sql")
	if err != nil {
		t.Fatal(err)
	}
	peer := newPeer(t)
	original, empty := openServiceReaching(t, peer), openServiceReaching(t, peer)
	base := runScript(t, original, peer, strings.ReplaceAll(string(everything), "PEER", peer))
	script := dumpOf(t, original, base)
	runScript(t, empty, peer, script)
	if again := dumpOf(t, empty, base); again != script {
		t.Errorf("the dump\n%s\nmakes a base whose dump is\n%s", script, again)
	}
	if strings.Contains(script, secretOfParameter) || strings.Contains(script, "whsec_") {
		t.Errorf("the dump has a secret:\n%s", script)
	}
	if strings.Contains(script, "-- Warning") || !strings.Contains(script, "paused = true") {
		t.Errorf("the dump doubts a definition, or lets a paused source read its topic:\n%s", script)
	}

	// Two dumps that forget the same are equal too, so what the two servers store is compared.
	stored := storedDefinitions(t, original, base)
	december, _ := stored.Schema.Segment("december")
	december.Text = "" // it says where members came from
	c := fieldComparison{t, map[string]bool{}}
	c.compare("", reflect.ValueOf(stored), reflect.ValueOf(storedDefinitions(t, empty, base)))
	for name, filled := range c.filled {
		if !filled {
			t.Errorf("%s has no value in testdata/everything.sql: give it one and write it in internal/dump, or list it in noDefinitions", name)
		}
	}
	// These are told only by the text, since they are stored as ids or as rows.
	for _, want := range []string{" ID line ", " ID event_id ", " ID n;", "'-1.50', '7', 'it''s', 'two\n", "STATIC SEGMENT december ()", `"dormant" LEFT`} {
		if !strings.Contains(script, want) {
			t.Errorf("the dump lacks %q:\n%s", want, script)
		}
	}

	written := map[reflect.Type]bool{}
	for part := range parse.Script(script) {
		written[reflect.TypeOf(part.Stmt)] = true
	}
	for name, stmt := range ast.Statements() {
		if strings.HasPrefix(name, "create_") && name != "create_principal" && !written[reflect.TypeOf(stmt)] {
			t.Errorf("the dump has no %s", name)
		}
	}
	for _, option := range ast.TriggerOptions {
		if !strings.Contains(script, option+" = ") && option != "ca" {
			t.Errorf("no trigger of the dump has the option %s", option)
		}
	}
	state, _ := reflect.TypeFor[catalog.Catalog]().FieldByName("st")
	known := strings.Fields("Bases Triggers Channels Campaigns Sources  Cluster NextBase Loads Merges Operations Backups Placement Suppressions Versions Stalls Principals Unpurged Erasing Created Restoring Tenants Protections SpentTokens Leftovers LastChoices")
	for field := range state.Type.Fields() {
		if !slices.Contains(known, field.Name) {
			t.Errorf("the catalog has %s: if those are definitions, add them to catalog.Definitions; then list the name here", field.Name)
		}
	}
}

func TestDefinitionsOfALongList(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	original, empty := openService(t), openService(t)
	values := make([]string, 1100)
	for i := range values {
		values[i] = fmt.Sprintf("'%04000d'", i)
	}
	mustDo(t, original, "CREATE LIST long ("+strings.Join(values[:600], ",")+")")
	mustDo(t, original, "ALTER LIST long ADD "+strings.Join(values[600:], ","))
	mustDo(t, empty, "DROP BASE shop")
	runScript(t, empty, "", dumpOf(t, original, "shop"))
	if got := mustDo(t, empty, "SHOW LISTS"); !strings.Contains(got, "| 1100 |") {
		t.Errorf("a list that is longer than a statement came back as %s", got)
	}
}

func TestDefinitionsNeedAllThatTheyShow(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, withToken(t, root, "d ROLES define ON shop"), "SHOW DEFINITIONS => FORBIDDEN")
	converse(t, withToken(t, root, "e ROLES export ON shop"), "SHOW DEFINITIONS => FORBIDDEN")
	both := withToken(t, root, "both ROLES define, export ON shop")
	converse(t, both, "SHOW DEFINITIONS")
	mustDo(t, root, "CREATE ATTRIBUTE email TEXT PERSONAL")
	converse(t, both, "SHOW DEFINITIONS => FORBIDDEN")
	converse(t, withToken(t, root, "p ROLES define, export, personal ON shop"), "SHOW DEFINITIONS")
}

func TestDropIfExists(t *testing.T) {
	t.Parallel()
	peer := newPeer(t)
	s := openServiceReaching(t, peer)
	mustDo(t, s, "CREATE BASE shop")
	mustDo(t, s, "CREATE LIVE SEGMENT live AS id = 'a'")
	for kind, rest := range map[string]string{
		"BASE": "", "ATTRIBUTE": "INT", "EVENT": "", "OBJECT": "", "LOOKUP": "(n INT) KEY k", "LIST": "()", "SEGMENT": "AS TRUE", "WATERFALL": "AS a: TRUE",
		"TRIGGER": "ON SEGMENT live POST 'http://" + peer + "'", "SOURCE": "TRACKING", "TOKEN": "", "USER": "PASSWORD 'a long enough phrase'",
	} {
		mustDo(t, s, "CREATE "+kind+" x "+rest)
		for _, want := range []string{" x dropped", " x does not exist"} {
			if got := mustDo(t, s, "DROP "+kind+" IF EXISTS x"); !strings.HasSuffix(got, want) {
				t.Errorf("DROP %s IF EXISTS says %q, want …%s", kind, got, want)
			}
		}
		_, err := do(s, "DROP "+kind+" x")
		wantCode(t, err, diag.Name)
	}
	converse(t, s, `CREATE ATTRIBUTE v AS 1
		DROP ATTRIBUTE IF EXISTS v => attribute v dropped
		CREATE WATERFALL w AS a: IN SEGMENT live
		DROP SEGMENT IF EXISTS w => INVALID
		DROP SEGMENT IF EXISTS live => CONFLICT
		CREATE SEGMENT if AS TRUE
		DROP SEGMENT if => segment if dropped`)
	converse(t, withToken(t, s, "r ROLES read ON shop"), "DROP SEGMENT IF EXISTS x => FORBIDDEN\nDROP BASE IF EXISTS x => FORBIDDEN")
}

func TestDefinitionsSayWhatWouldChangeItsMeaning(t *testing.T) {
	t.Parallel()
	const july = "SEGMENT july AS TRY_CAST(ts AS TEXT) STARTS WITH '2026-07'"
	s := newRecordedShop(t, node.Config{}, "CREATE ATTRIBUTE ts TIMESTAMP", "CREATE ATTRIBUTE born DATE", "CREATE "+july,
		"CREATE WATERFALL ages AS small: n < 1, late: extract(epoch FROM born) > 0, rest", "CREATE SEGMENT plain AS n > 1")
	if got := s.warnings("SHOW DEFINITIONS"); got != "[]" {
		t.Errorf("new definitions warn of %s", got)
	}
	for _, name := range []string{"july", "ages"} {
		_, err := s.node.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
			stored, _ := now.Segment(name)
			old := *stored
			old.LocalTimes = false
			return withSegment(now, &old), nil
		})
		if err != nil {
			t.Fatal(err)
		}
		s.shows("SHOW DEFINITIONS", "-- Warning: the script changes the meaning of "+name)
	}
	for statement, want := range map[string]int{"SHOW DEFINITIONS": 2, "CREATE OR REPLACE " + july + " WITH (dry_run)": 1} {
		if got := s.warnings(statement); strings.Count(got, "changes the meaning") != want {
			t.Errorf("%s warns of %s", statement, got)
		}
	}
}
