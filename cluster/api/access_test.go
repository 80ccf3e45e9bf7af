package api

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

func TestMinimum(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 10)
	converse(t, root, strings.Repeat("TRACK visit FOR 'c1' (page = 'rare')\n", 5)+`TRACK visit FOR 'c1' (page = 'home')
		TRACK visit FOR 'c2' (page = 'home')
		TRACK visit FOR 'c3' (page = 'home')
		CREATE LIVE SEGMENT two AS n < 2
		CREATE SEGMENT five AS n < 5
		SELECT n FROM contacts WHERE id = 'c1'`)
	s := withToken(t, root, "k ROLES count ON shop WITH (minimum = 3)")
	converse(t, s, `COUNT n < 3 => 3
		COUNT n < 2 => null
		COUNT n < 0 => null
		SELECT count(*) FROM contacts WHERE n < 2 => null
		SELECT count(*) FROM contacts WHERE n < 3 => 3
		SELECT n FROM contacts GROUP BY n =>
		SELECT n FROM contacts GROUP BY n HAVING count(*) = 1 OR TRUE =>
		SELECT least(n, 2), count(*) FROM contacts GROUP BY 1 ORDER BY 2 LIMIT 1 => 2 | 8
		SELECT page, count(*) FROM visit GROUP BY page => home | 3
		SELECT count(*) FROM visit WHERE page = 'rare' =>
		SELECT segment, count(*) FROM contacts GROUP BY SEGMENT (two, five) => five | 5
		OVERLAP two, five => false | true | 3
		SELECT max(n) FROM contacts => FORBIDDEN
		SELECT count(CASE WHEN n = 1 THEN 1 END) FROM contacts => FORBIDDEN
		SELECT POPULATION(max, n AMONG n = 1), count(*) FROM contacts GROUP BY 1 => FORBIDDEN
		SELECT n FROM contacts WHERE id = 'c1' => FORBIDDEN
		COUNT id <> 'c1' => FORBIDDEN
		COUNT last(visit).contact = 'c1' => FORBIDDEN
		COUNT DID visit[contact = 'c1'] => FORBIDDEN`)
	for _, text := range []string{"SHOW SEGMENTS", "SHOW HISTORY OF SEGMENT two"} {
		if got := mustDo(t, s, text); strings.Contains(got, "| 2 |") || !strings.Contains(mustDo(t, root, text), "| 2 |") {
			t.Errorf("%s: %s", text, got)
		}
	}
	for who, tells := range map[*Session]bool{root: true, s: false} {
		const begun = "COUNT DID visit[page = '"
		stats, _ := who.Query(t.Context(), Request{Base: "shop", Text: begun + "rar']"}, &answers{})
		if got := fmt.Sprint(stats.Warnings); strings.Contains(got, "rare") != tells {
			t.Errorf("%q is warned: %s", who.name(), got)
		}
		root.Complete(t.Context(), "shop", begun, len(begun))
		if got := fmt.Sprint(s.Complete(t.Context(), "shop", begun, len(begun))); strings.Contains(got, "rare") {
			t.Errorf("completion offers %s", got)
		}
	}
	converse(t, withToken(t, root, "r ROLES read ON shop WITH (minimum = 3)"), "COUNT n < 2 => 2")
}

func TestMaskedColumnsOfEveryType(t *testing.T) {
	t.Parallel()
	root := openService(t)
	s := withToken(t, root, "r ROLES read ON shop")
	for typ, value := range map[string]string{
		"TEXT": "'x'", "INT": "1", "FLOAT": "1", "DECIMAL(2)": "1", "BOOL": "TRUE", "DATE": "'2020-01-01'", "TIMESTAMP": "'2020-01-01'", "SET": "a + 'x'", "KEY": "'x'",
	} {
		converse(t, root, "CREATE ATTRIBUTE a "+typ+"\nUPSERT CONTACT 'c' SET a = "+value)
		converse(t, s, "SELECT id, a FROM contacts WHERE id = 'c'")
		converse(t, root, "ALTER ATTRIBUTE a PERSONAL\nSELECT id, a FROM contacts WHERE id = 'c'")
		converse(t, s, `SELECT id, a FROM contacts WHERE id = 'c' => c | null
			SELECT id, a FROM contacts => c | null
			SELECT id, a FROM contacts ORDER BY id => c | null`)
		if got := mustDo(t, root, "SELECT id, a FROM contacts WHERE id = 'c'"); got == "c | null" {
			t.Errorf("%s: the masked plan was shared", typ)
		}
		if typ == "INT" {
			converse(t, root, "ALTER ATTRIBUTE a TYPE TEXT")
			converse(t, s, "SELECT a FROM contacts => null")
		}
		converse(t, root, "DROP ATTRIBUTE a")
	}
}

func TestMembersOfMaskedSegmentsAreNotShown(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `CREATE ATTRIBUTE salary INT PERSONAL
CREATE LIVE SEGMENT rich AS salary > 5
UPSERT CONTACT 'c' SET salary = 9`)
	s := withToken(t, root, "r ROLES read ON shop")
	for text, telling := range map[string]string{
		"SHOW CONTACT 'c'": "rich", "SHOW CONTACT 'c' LIMIT 0": "transition", "SHOW SEGMENTS OF CONTACT 'c'": "rich", "SHOW SEGMENTS": "| 1 |",
	} {
		if got := mustDo(t, s, text); strings.Contains(got, telling) || !strings.Contains(mustDo(t, root, text), telling) {
			t.Errorf("%s: %s", text, got)
		}
	}
	if got := lastVersionID(t, s); got != "null" {
		t.Errorf("the version %s tells of a hidden condition", got)
	}
}

// heldWatch is a WATCH that runs.
type heldWatch struct {
	answers
	begun, sent chan struct{}
	ended       chan error
}

func (w *heldWatch) BeginWatch(*bind.Watched) error      { close(w.begun); return nil }
func (w *heldWatch) Transitions([]node.Transition) error { w.sent <- struct{}{}; return nil }
func (w *heldWatch) Progress(Progress) error             { return nil }

func holdWatch(t *testing.T, s *Session) *heldWatch {
	w := &heldWatch{begun: make(chan struct{}), sent: make(chan struct{}, 10), ended: make(chan error, 1)}
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		_, err := s.Query(ctx, Request{Base: "shop", Text: "WATCH SEGMENT big WITH (fields = (city))"}, w)
		w.ended <- err
	}()
	select {
	case <-w.begun:
	case err := <-w.ended:
		w.ended <- err
	}
	return w
}

func TestAWatchEndsWithItsAccess(t *testing.T) {
	const enters = "\nUPSERT CONTACT 'c' SET n = 9"
	for text, want := range map[string]diag.Code{
		"DROP TOKEN w":                           diag.Unauthenticated,
		"REVOKE export ON shop FROM w":           diag.Forbidden,
		"ALTER ATTRIBUTE city PERSONAL" + enters: diag.Forbidden,
		"ALTER ATTRIBUTE n PERSONAL" + enters:    diag.Forbidden,
	} {
		root := openService(t)
		converse(t, root, watchable)
		w := holdWatch(t, withToken(t, root, "w ROLES export ON shop"))
		converse(t, root, "GRANT erase ON shop TO w\nUPSERT CONTACT 'd' SET n = 9")
		select {
		case <-w.sent:
		case err := <-w.ended:
			t.Fatalf("a grant ended the watch: %v", err)
		}
		converse(t, root, text)
		if wantCode(t, <-w.ended, want); len(w.sent) > 0 {
			t.Errorf("a transition left after %s", text)
		}
	}
	root := openService(t)
	converse(t, root, watchable)
	s, err := root.Login(t.Context(), newToken(t, root, "w ROLES export ON shop WITH (expires = 300ms)"), "")
	if err == nil {
		err = <-holdWatch(t, s).ended
	}
	wantCode(t, err, diag.Unauthenticated)
}

func TestExportsAndLimits(t *testing.T) {
	root := openService(t)
	manyContacts(t, root, 70_000)
	const all = "SELECT id FROM contacts"
	reader := withToken(t, root, "r ROLES read ON shop")
	converse(t, reader, all+" LIMIT 10000\n"+all+" LIMIT 10001 => FORBIDDEN\nSELECT id, count(*) FROM contacts GROUP BY id LIMIT 1")
	if to, _ := do(reader, all); len(to.Rows) > policy.MaxReadRows {
		t.Errorf("%d rows left without the role export", len(to.Rows))
	}

	exporter := withToken(t, root, "e ROLES export ON shop")
	converse(t, exporter, all)
	if got := mustDo(t, root, "SHOW AUDIT OF e"); !strings.Contains(got, "SELECT | started") || !strings.Contains(got, "e | 127.0.0.1 | shop | SELECT | ok | 1 | 70000 | 0 | "+all) {
		t.Errorf("the audit log has\n%s", got)
	}
	_, err := exporter.Query(t.Context(), Request{Base: "shop", Text: all}, &answers{During: func() { converse(t, root, "DROP TOKEN e") }})
	wantCode(t, err, diag.Unauthenticated)

	converse(t, withToken(t, root, "m ROLES export ON shop WITH (memory = 1MB)"), `COUNT => 70000
		SELECT upper(id), count(*) FROM contacts GROUP BY 1 LIMIT 1 => LIMIT
		SELECT id, n, created_at FROM contacts ORDER BY n => LIMIT`)

	slow := &answers{During: func() { time.Sleep(200 * time.Millisecond) }}
	_, err = withToken(t, root, "t ROLES export ON shop WITH (time = 1ms)").Query(t.Context(), Request{Base: "shop", Text: all}, slow)
	wantCode(t, err, diag.Limit)

	limited, begin, admitted := newToken(t, root, "l WITH (rate = 5)"), time.Now(), 0
	for range 1000 {
		if _, err := root.Login(t.Context(), limited, ""); err == nil {
			admitted++
		}
	}
	if admitted < 5 || float64(admitted) > 5+5*time.Since(begin).Seconds() {
		t.Errorf("%d requests passed in %s", admitted, time.Since(begin))
	}
}

func TestAnUploadEndsWithItsAccess(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, "CREATE ATTRIBUTE n INT")
	s := withToken(t, root, "i ROLES ingest ON shop")
	body, send := io.Pipe()
	defer body.Close()
	go func() {
		defer send.Close()
		fmt.Fprint(send, "id,n\n")
		converse(t, root, "DROP TOKEN i")
		fmt.Fprint(send, "late,1\n")
	}()
	_, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: body, Options: tabular.Options{Format: tabular.CSV}})
	wantCode(t, err, diag.Unauthenticated)
	converse(t, root, "COUNT => 0")
}

func TestWritesTellNoStoredValue(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, "CREATE ATTRIBUTE n INT\nUPSERT CONTACT 'c' SET n = 4711\nCREATE BASE other")
	s := withToken(t, root, "i ROLES ingest ON shop")
	if _, err := do(s, "UPSERT CONTACT 'c' SET n = n + 9223372036854775807"); !hasCode(err, diag.Overflow) || strings.Contains(err.Error(), "4711") {
		t.Errorf("an overflow: %v", err)
	}
	sch, _ := s.Schema("shop")
	load, _ := s.OpenLoad(t.Context(), "shop", "file", false)
	var rows change.Rows
	rows.Begin()
	rows.Put(uint32(sch.Attrs[0].ID), sch.Attrs[0].Type, change.OpAdd, schema.Value{Kind: schema.KindInt, I: 1})
	part := &change.Upsert{Cols: rows.Columns()}
	part.IDs.AppendString("c")
	_, err := s.LoadBlocks(t.Context(), "shop", []intake.Block{{Producer: load.Producer, Number: 1, Change: change.Encode(nil, &change.Change{Parts: []change.Part{part}})}})
	wantCode(t, err, diag.Invalid)

	foreign, _ := root.OpenLoad(t.Context(), "other", "file", false)
	_, err = s.AdvanceLoad(t.Context(), "shop", &catalog.LoadChange{Key: foreign.Key, Producer: foreign.Producer, Done: true})
	wantCode(t, err, diag.Conflict)

	converse(t, root, "ALTER ATTRIBUTE n PERSONAL")
	for _, rest := range []string{"a ROLES define, read ON shop", "b ROLES define, count, personal ON shop"} {
		req := SegmentRequest{Base: "shop", Segment: "s", By: "n", Body: strings.NewReader("n\n4711\n"), Options: tabular.Options{Format: tabular.CSV}}
		_, err = withToken(t, root, rest).FillSegment(t.Context(), req)
		wantCode(t, err, diag.Forbidden)
	}
}

// TestIngestReachesNoDefinition: who may only ingest reads no hidden condition, and changes no static segment and no PERSONAL type.
func TestIngestReachesNoDefinition(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, "UPSERT CONTACT 'c' SET n = 4711\nALTER ATTRIBUTE n PERSONAL\nCREATE STATIC SEGMENT s AS n = 4711")
	s := withToken(t, root, "i ROLES ingest ON shop")
	sch, err := s.Fit(t.Context(), "shop", "contacts", nil)
	if err != nil || strings.Contains(sch.Segments[0].Text, "4711") {
		t.Errorf("the schema after Fit: %+v, %v", sch, err)
	}
	load, _ := s.OpenLoad(t.Context(), "shop", "file", false)
	part := &change.Upsert{Cols: []change.Column{node.MemberColumn(sch.Segments[0].Attr, 1, change.OpNull, 0)}}
	part.IDs.AppendString("c")
	block := intake.Block{Producer: load.Producer, Number: 1, Change: change.Encode(nil, &change.Change{Parts: []change.Part{part}})}
	if _, err := s.LoadBlocks(t.Context(), "shop", []intake.Block{block}); !hasCode(err, diag.Invalid) {
		t.Errorf("a block that removes a member: %v", err)
	}
	if _, err := do(s, "UPSERT CONTACT 'd' SET n = 1.5"); err == nil {
		t.Error("a write has widened the type")
	}
}

func TestStatementsBelongToTheirPrincipal(t *testing.T) {
	root := openService(t)
	converse(t, root, watchable)
	owner, other := withToken(t, root, "a ROLES export ON shop"), withToken(t, root, "b ROLES admin ON shop")
	w := holdWatch(t, owner)
	number, _, _ := strings.Cut(mustDo(t, owner, "SHOW QUERIES"), " ")
	converse(t, other, "SHOW QUERIES =>\nKILL "+number+" => UNKNOWN_NAME\nSHOW GRANTS => b | token | shop | admin")
	converse(t, owner, "KILL "+number)
	wantCode(t, <-w.ended, diag.Canceled)

	p, _ := owner.Prepare("shop", "COUNT")
	_, err := other.Execute(t.Context(), p.ID, Request{}, &answers{})
	wantCode(t, err, diag.Name)
	wantCode(t, other.Unprepare(p.ID), diag.Name)
	if len(other.PreparedStatements()) != 0 || len(owner.PreparedStatements()) != 1 {
		t.Error("the list of prepared statements is not the caller's own")
	}
}

func TestManagingPrincipals(t *testing.T) {
	t.Parallel()
	root := New(openService(t).node, Config{RequireLogin: true}).Local()
	page, _ := os.ReadFile("../../docs/reference/access.md")
	_, example, _ := strings.Cut(string(page), "```sql")
	example, _, _ = strings.Cut(example, "```")
	converse(t, withToken(t, root, "boss ROLES admin ON *"), example+`CREATE TOKEN maria => EXISTS
		CREATE USER u PASSWORD 'short' => INVALID
		DROP TOKEN maria => UNKNOWN_NAME
		REVOKE read ON shop FROM maria => INVALID
		REVOKE export, define ON * FROM maria
		SHOW GRANTS => boss | token | * | admin; maria | user | shop | read
		DROP TOKEN boss => INVALID
		REVOKE admin ON * FROM boss => INVALID
		RENAME BASE shop TO store
		CREATE BASE shop`)
	maria := loggedIn(t, root, auth.Credentials{User: "maria", Password: "correct horse battery"})
	ticket, _ := maria.Ticket()
	converse(t, loggedIn(t, root, auth.Credentials{Token: ticket}), "ALTER USER maria PASSWORD 'another horse' => FORBIDDEN")
	converse(t, maria, `COUNT => FORBIDDEN
		DESCRIBE BASE store
		DESCRIBE BASE missing => FORBIDDEN
		ALTER USER maria PASSWORD 'another horse' WITH (expires = none) => FORBIDDEN
		ALTER USER boss PASSWORD 'another horse' => FORBIDDEN
		ALTER USER maria PASSWORD 'another horse'`)
	root.Login(t.Context(), auth.Credentials{User: "another horse", Password: "maria"}, "")
	root.Prepare("", "ALTER USER maria PASSWORD 'third horse'")
	got := mustDo(t, root, "SHOW AUDIT") + root.PreparedStatements()[0].Text
	if strings.Contains(got, "horse") || strings.Contains(got, "mst") || !strings.Contains(got, "login | UNAUTHENTICATED") || !strings.Contains(got, "REVOKE personal ON shop FROM maria") {
		t.Errorf("the audit log has\n%s", got)
	}
}

func TestOneFirstAdministrator(t *testing.T) {
	t.Parallel()
	root := New(openService(t).node, Config{RequireLogin: true}).Local()
	_, err := root.Login(t.Context(), auth.Credentials{}, "")
	wantCode(t, err, diag.Unauthenticated)
	_, err = root.Login(t.Context(), auth.Credentials{Token: "any"}, "")
	wantCode(t, err, diag.Unauthenticated)
	var wg sync.WaitGroup
	var made atomic.Int32
	for range 8 {
		wg.Go(func() {
			if token, err := root.FirstAdmin(t.Context(), ""); err != nil || token != "" {
				made.Add(1)
			}
		})
	}
	if wg.Wait(); made.Load() != 1 {
		t.Errorf("%d starts made an administrator or failed", made.Load())
	}
	token, _ := root.RecoverAdmin(t.Context())
	converse(t, loggedIn(t, root, auth.Credentials{Token: token}), "DROP TOKEN admin")
}

func TestWithoutAnAuditLogAccessOnlyShrinks(t *testing.T) {
	t.Parallel()
	root, dir := openService(t), filepath.Join(t.TempDir(), "audit")
	manyContacts(t, root, policy.MaxReadRows+1)
	converse(t, root, "CREATE TOKEN old")
	os.WriteFile(dir, nil, 0o600)
	broken := New(root.node, Config{AuditDir: dir})
	defer broken.Close()
	converse(t, loggedIn(t, broken.Local(), newToken(t, root, "a ROLES admin ON *")), `COUNT
		SELECT id FROM contacts => UNAVAILABLE
		GRANT read ON * TO old => UNAVAILABLE
		DROP TOKEN old`)
}

// BenchmarkCountWithToken gives what a login, the policy and the audit log add to a count, without any protocol.
func BenchmarkCountWithToken(b *testing.B) {
	n := fixture.Node(b, node.Config{})
	svc := New(n, Config{AuditDir: b.TempDir()})
	defer svc.Close()
	var said *answers
	for _, text := range []string{
		"CREATE BASE shop", "CREATE ATTRIBUTE email TEXT PERSONAL", "UPSERT CONTACT 'c' SET age = 40, country = 'PL'",
		"CREATE SEGMENT reachable AS email IS NOT NULL", "CREATE TOKEN t ROLES count ON shop WITH (expires = 1d, rate = 1000000)",
	} {
		said, _ = do(svc.Local(), text)
	}
	_, secret, _ := strings.Cut(said.Text, "now: ")
	for name, token := range map[string]string{"without": "", "with": secret} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				s, err := svc.Login(b.Context(), auth.Credentials{Token: token}, "127.0.0.1:1")
				if err == nil {
					_, err = do(s, "COUNT age > 30 AND country = 'PL'")
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
