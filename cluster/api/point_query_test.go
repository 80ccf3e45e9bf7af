package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/storage/schema"
)

// typed is a sink that keeps an answer with its types.
type typed struct {
	answers
	types string
}

func (a *typed) Begin(s *arrow.Schema) error {
	a.types = s.String()
	return a.answers.Begin(s)
}

// bothWays asks a question as it comes, again if it may be kept now, and without what is kept; the answers are the same.
func bothWays(t *testing.T, s *Session, text string) string {
	t.Helper()
	req := Request{Base: "shop", Text: text}
	slow := &typed{}
	want, fail := s.run(t.Context(), req, nil, slow)
	for range 2 {
		got := &typed{}
		stats, err := s.Query(t.Context(), req, got)
		if fmt.Sprint(err) != fmt.Sprint(fail) || got.types != slow.types || !slices.Equal(got.Rows, slow.Rows) ||
			stats.Rows != want.Rows || stats.Clock < want.Clock || len(stats.Warnings) != len(want.Warnings) {
			t.Errorf("%s: %v, %v, %v; want %v, %v, %v", text, got, stats, err, slow, want, fail)
		}
	}
	return slow.String()
}

// keptSingle says whether a question is answered at once.
func keptSingle(t *testing.T, s *Session, text string) bool {
	t.Helper()
	req := Request{Base: "shop", Text: text}
	one, id := s.planCache.find(&req)
	if one == nil {
		return false
	}
	_, done, err := s.runPointQuery(t.Context(), &req, one, id, discard{})
	return done && err == nil
}

// TestSingle asks for contacts by their ids with and without the plan that is kept, while schema and contacts change.
func TestSingle(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, text := range []string{
		"CREATE ATTRIBUTE city TEXT", "CREATE ATTRIBUTE tags SET", "CREATE ATTRIBUTE paid DECIMAL(2)", "CREATE ATTRIBUTE born DATE",
		"CREATE ATTRIBUTE opt_in BOOL", "CREATE ATTRIBUTE score FLOAT", "CREATE ATTRIBUTE seen TIMESTAMP", "CREATE ATTRIBUTE note TEXT",
		"UPSERT CONTACT '17' SET city = 'Łódź', tags = 'b', paid = -1.5, born = '1970-01-02', opt_in = FALSE, score = 0.25, seen = '2026-01-02 03:04:05.006'",
		"UPSERT CONTACT 'żółw' SET city = 'Oslo', opt_in = TRUE",
		"UPSERT CONTACT '17' SET tags = tags + 'a'", "UPSERT CONTACT '18'", "UPSERT CONTACT 'it''s' SET city = 'Rome'", "UPSERT CONTACT '--'",
	} {
		mustDo(t, s, text)
	}
	all := func() {
		t.Helper()
		for _, id := range []string{"17", "żółw", "18", "it''s", "--", "nobody", "", "017", " 17", "city", "\xff", "'", "'' OR id = ''17"} {
			for _, form := range []string{
				"SELECT * FROM contacts WHERE id = '%s'", "SELECT id FROM contacts WHERE id='%s';", "SELECT id AS x, city, id AS y FROM contacts WHERE (id = '%s') LIMIT 1",
				"SELECT id, 'x' AS x FROM contacts WHERE id = '%s'", "SELECT city FROM contacts WHERE id = '%s' AND city = 'Oslo'",
				"SELECT city FROM contacts WHERE '%s' = id", "SELECT city -- isn't\n FROM contacts WHERE id = '%s'", "SELECT upper(city) FROM contacts WHERE id = '%s'",
				"SELECT city FROM contacts WHERE id = '%s' LIMIT 0", "SELECT city AS \"it's\" FROM contacts WHERE id = '%s'",
			} {
				bothWays(t, s, fmt.Sprintf(form, id))
			}
		}
	}
	const one, city = "SELECT * FROM contacts WHERE id = '17'", "SELECT city FROM contacts WHERE id = '17'"
	ask := func(text, want string) {
		t.Helper()
		if got := bothWays(t, s, text); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
	all()
	if !keptSingle(t, s, one) || !keptSingle(t, s, strings.Replace(one, "17", "another", 1)) {
		t.Error("the question is not answered at once when it comes again")
	}
	ask(city, "Łódź")
	mustDo(t, s, "CREATE ATTRIBUTE size INT")
	if keptSingle(t, s, one) {
		t.Error("a plan of an old schema answers")
	}
	mustDo(t, s, "UPSERT CONTACT '17' SET size = 44, city = 'Gdynia'")
	ask(city, "Gdynia")
	if got := bothWays(t, s, one); !strings.HasSuffix(got, " | 44") {
		t.Errorf("without the new attribute: %s", got)
	}
	all()
	mustDo(t, s, "DROP ATTRIBUTE city")
	mustDo(t, s, "CREATE ATTRIBUTE city INT")
	ask(city, "null")
	mustDo(t, s, "UPSERT CONTACT '17' SET city = 5")
	ask(city, "5")
	all()
	mustDo(t, s, "RENAME ATTRIBUTE size TO width")
	mustDo(t, s, "DELETE CONTACT '17'")
	ask(one, "")
	all()
	mustDo(t, s, "DROP BASE shop")
	bothWays(t, s, one)
	mustDo(t, s, "CREATE BASE shop")
	mustDo(t, s, "UPSERT CONTACT '17'")
	ask("SELECT id FROM contacts WHERE id = '17'", "17")
}

// TestSinglePrepared: the same of a prepared statement, whose parameter has the id.
func TestSinglePrepared(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "CREATE ATTRIBUTE city TEXT")
	mustDo(t, s, "UPSERT CONTACT '17' SET city = 'Oslo'")
	p, err := s.Prepare("shop", "SELECT * FROM contacts WHERE id = $who")
	if err != nil {
		t.Fatal(err)
	}
	text := func(v string) schema.Value { return schema.Value{Kind: schema.KindText, S: v} }
	ask := func(params map[string]schema.Value) string {
		to := &answers{}
		if _, err := s.Execute(t.Context(), p.ID, Request{Params: params}, to); err != nil {
			return err.Error()
		}
		return to.String()
	}
	who := map[string]schema.Value{"who": text("17")}
	for range 3 {
		if got := ask(who); !strings.HasPrefix(got, "17 | ") || !strings.HasSuffix(got, " | Oslo") {
			t.Error(got)
		}
	}
	if p, _ := s.prepared.use(p.ID, ""); p.tree.pointQuery.Load() == nil {
		t.Error("its plan is not kept")
	}
	for want, params := range map[string]map[string]schema.Value{
		"":              {"who": text("18")},
		"no value for":  {},
		"does not have": {"who": text("17"), "what": text("17")},
		"oslo":          {"who": {Kind: schema.KindInt, I: 17}},
	} {
		if got := ask(params); !strings.Contains(strings.ToLower(got), want) || want == "" && got != "" {
			t.Errorf("%v: %s", params, got)
		}
	}
	mustDo(t, s, "CREATE ATTRIBUTE size INT")
	if got := ask(who); !strings.HasSuffix(got, " | Oslo | null") {
		t.Errorf("after a change of the schema: %s", got)
	}
}

// TestSinglesAreBounded: words that never come again do not stay for ever.
func TestSinglesAreBounded(t *testing.T) {
	s := openService(t)
	mustDo(t, s, "UPSERT CONTACT '17'")
	for i := range maxPlanCacheEntries + 10 {
		mustDo(t, s, fmt.Sprintf("SELECT id AS x%d FROM contacts WHERE id = '17'", i))
	}
	if n := len(s.planCache.byKey.byKey); n != maxPlanCacheEntries {
		t.Errorf("%d are kept", n)
	}
}
