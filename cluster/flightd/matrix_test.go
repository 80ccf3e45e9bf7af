package flightd

import (
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/testseed"
)

// The matrix of roles, requests and frontends. What is expected comes from the table in docs/reference/access.md, not from the code.

// canaries matches the values of PERSONAL attributes.
var canaries = regexp.MustCompile(`(?i)canary|918273645546`)

// foreignBase is one on which only administrators of the server have a role. Its name is a near miss, as suggestions like them.
const foreignBase = "shoq"

const matrixData = `CREATE BASE shop WITH (spread = 1, changes = 1d)
CREATE ATTRIBUTE email TEXT PERSONAL WITH (history = 400d)
CREATE ATTRIBUTE salary INT PERSONAL
CREATE ATTRIBUTE moved TIMESTAMP PERSONAL
CREATE ATTRIBUTE ailments SET PERSONAL
UPSERT CONTACT 'c1' SET age = 35, country = 'PL', email = 'canary1@x.pl', salary = 918273645546, ailments = ailments + 'canary'
UPSERT CONTACT 'c2' SET age = 39, country = 'PL', email = 'canary2@x.pl', salary = 918273645546
ALTER ATTRIBUTE age WITH (history = 400d)
INSERT INTO email_changed (contact, time, old, new) VALUES ('c1', now() - 9d, 'canary0@x.pl', 'canary1@x.pl')
TRACK visit FOR 'c1' (page = '/')
CREATE OBJECT pet
CREATE LOOKUP pages (kind TEXT) KEY page
CREATE LIST blocked ('canary1@x.pl')
CREATE LIVE SEGMENT adults AS age >= 18
CREATE LIVE SEGMENT idle AS age < 0
CREATE STATIC SEGMENT friends AS email = 'canary1@x.pl'
CREATE VIEW spare AS SELECT id FROM contacts
CREATE VIEW canaries AS SELECT id, email FROM contacts WHERE email = 'canary1@x.pl'
CREATE VIEW addresses AS SELECT id, email, salary FROM contacts
CREATE SEGMENT viewed AS id IN (SELECT id FROM canaries)
CREATE SEGMENT indirect AS TRUE
CREATE SEGMENT direct AS email = 'canary1@x.pl'
CREATE OR REPLACE SEGMENT indirect AS IN SEGMENT direct
CREATE SEGMENT households AS ANY OF SAME email (age > 1) OR country = 'canary'
CREATE LIVE SEGMENT rich AS salary >= 918273645546
CREATE SEGMENT risen AS ENTERED SEGMENT rich WITHIN 1d
CREATE WATERFALL pay AS high: salary >= 918273645546, rest
UPSERT CONTACT 'c3' SET salary = 918273645546
CREATE SOURCE site TRACKING
CREATE CHANNEL letters ADDRESS country CONSENT (FALSE)
CREATE CAMPAIGN w51 FOR TRUE WITH (channel = letters)
CREATE TRIGGER welcome ON SEGMENT idle POST 'https://example.com/hook'
CREATE TRIGGER mailing ON SEGMENT idle POST 'https://example.com/hook' WITH (fields = (email))`

// personalConditions × personalPlaces and personalUses are refused without the role personal.
var (
	personalConditions = []string{
		"email STARTS WITH 'c'", "domain(email) IN LIST blocked", "ailments HAS 'x'", "CASE WHEN age > 1 THEN -salary END + 1 > 0",
		"DID visit[page = contact.email]", "DID visit SINCE moved", "DID SEQUENCE (visit THEN visit[page = contact.email])",
		"IN TOP 1 BY salary", "IN TOP 1 BY age AMONG email IS NULL", "age < POPULATION(max, salary)", "ANY OF SAME email (age > 1)",
		"IN SEGMENT indirect", "IN SEGMENT pay.rest", "IN SEGMENT risen", "ENTERED SEGMENT rich WITHIN 1d", "IN SEGMENT rich FOR 1ms", "IN SEGMENT households",
		"DID email_changed[old LIKE 'c%']", "email AS OF created_at IS NULL",
	}
	personalPlaces = []string{
		"COUNT %s", "SELECT (%s) AS x FROM contacts", "SELECT id FROM contacts ORDER BY (%s)", "SELECT count(*) FROM contacts GROUP BY (%s)",
		"SELECT count(CASE WHEN %s THEN 1 END) FROM contacts", "EXPLAIN ANALYZE COUNT %s", "EXPLAIN CONTACT 'c1' WHERE %s",
		"UPDATE contacts SET flag = TRUE WHERE %s", "UPDATE contacts SET flag = (%s) WHERE TRUE",
		"CREATE OR REPLACE SEGMENT mine AS %s", "CREATE OR REPLACE STATIC SEGMENT kept AS %s", "CREATE OR REPLACE WATERFALL fall AS a: %s, rest",
	}
	personalUses = []string{
		"COUNT email IS NULL AS OF now() - 1d", "COUNT IN SEGMENT rich AS OF now() - 1ms", "SELECT max(new) FROM email_changed", "SELECT * FROM transitions",
		"SELECT count(*) FROM visit GROUP BY contact.email AS OF time",
		"COUNT email = 'canery1@x.pl'", "SELECT email FROM contacts ORDER BY 1", "SELECT email FROM contacts GROUP BY email", "SELECT max(salary) FROM contacts",
		"SELECT country FROM contacts GROUP BY country HAVING max(salary) > 1", "SELECT count(*) FROM contacts GROUP BY WATERFALL pay", "OVERLAP adults, indirect",
		"DESCRIBE email", "DESCRIBE direct", "DESCRIBE pay", "SHOW HISTORY OF SEGMENT rich", "EXPLAIN ENGLISH COUNT IN SEGMENT direct",
		"WATCH SEGMENTS WITH (fields = (email))", "WATCH SEGMENT rich", "WATCH SEGMENT direct", "WATCH SEGMENT adults FROM START WITH (fields = (email))",
		"CREATE TRIGGER a ON SEGMENT idle POST 'https://example.com/hook' WITH (fields = (email))", "CREATE TRIGGER b ON SEGMENT rich LEFT POST 'https://example.com/hook'",
		"SHOW PARKED OF TRIGGER mailing", "SHOW HELD OF TRIGGER mailing", "PAUSE TRIGGER mailing", "CREATE OR REPLACE TRIGGER mailing ON SEGMENT idle POST 'https://example.com/hook'",
		"UPDATE contacts SET country = email WHERE age < 0", "DELETE FROM visit WHERE contact.email = 'x'", "DELETE FROM contacts WHERE email = 'x'",
		"UPSERT CONTACT 'c1' SET salary = salary + 9223372036854775807", "UPDATE contacts SET salary = salary + 9223372036854775807 WHERE TRUE",
		"ALTER ATTRIBUTE ailments TYPE INT", "RENAME ATTRIBUTE moved TO open", "CREATE OR REPLACE SEGMENT direct AS TRUE",
	}
	// searched may be allowed or not.
	searched = []string{
		"SELECT email, salary FROM contacts WHERE id = 'c1'", "SELECT contact.email FROM visit", "DESCRIBE LIST blocked", "DESCRIBE friends",
		"EXPLAIN ANALYZE SELECT * FROM contacts", "EXPLAIN CONTACT 'c1' IN SEGMENT friends", "DESCRIBE BASE shoqq", "GET /v1/statements",
		"SELECT * FROM email_changed", "SELECT * FROM contacts AS OF now() - 1d", "SELECT contact.email AS OF time FROM visit", "DESCRIBE email_changed",
	}
	completed = []string{"COUNT DID email_changed[new = '", "COUNT email = '", "COUNT ailments HAS '", "COUNT DID visit[contact.email = '", "COUNT DID visit[email = '", "COUNT IN SEGMENT ", "USE "}
)

// right is a row of the manual's table.
type right struct{ needs, requests []string }

func documentedRights(t *testing.T) (rights []right) {
	page, _ := os.ReadFile("../../docs/reference/access.md")
	_, table, _ := strings.Cut(string(page), "| needs | requests |\n|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for line := range strings.Lines(table) {
		needs, requests, _ := strings.Cut(line[2:], " | ")
		r := right{needs: strings.Split(needs, ", ")}
		for _, m := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(requests, -1) {
			r.requests = append(r.requests, m[1])
		}
		rights = append(rights, r)
	}
	if len(rights) < 15 {
		t.Fatalf("the table has %d rows", len(rights))
	}
	return rights
}

// holder is a token: what it is granted, and what it has by that in the words of the table.
type holder struct {
	scope string
	has   []string
}

func (h holder) may(needs ...string) bool {
	return !slices.ContainsFunc(needs, func(n string) bool { return !slices.Contains(h.has, n) })
}

// holders returns every combination of roles in which none includes another.
func holders() []holder {
	ladder, others := []string{"count", "read", "export"}, []string{"ingest", "define", "erase", "personal"}
	basic := []string{"a login", "any role"}
	every := slices.Concat(basic, ladder, others, []string{"admin"})
	all := []holder{
		{"admin ON elsewhere", basic[:1]}, {"admin ON shop", every}, {"admin ON *", append(slices.Clone(every), "admin on *", "monitor on *")},
		{"monitor ON *", []string{"a login", "monitor on *"}},
	}
	for n := 1; n < 4<<len(others); n++ {
		granted := slices.Clone(ladder[max(0, n%4-1) : n%4])
		for i, role := range others {
			if n/4&(1<<i) != 0 {
				granted = append(granted, role)
			}
		}
		all = append(all, holder{strings.Join(granted, ", ") + " ON shop", slices.Concat(basic, ladder[:n%4], granted)})
	}
	return all
}

// matrix is a server with all protocols.
type matrix struct {
	*frontend
	web      *httptest.Server
	postgres string // its address
	token    string
	checked  int

	requireLogin bool
}

func TestMatrix(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Run("with login", func(t *testing.T) { checkMatrix(t, true) })
	t.Run("without login", func(t *testing.T) { checkMatrix(t, false) })
}

func checkMatrix(t *testing.T, requireLogin bool) {
	dir := t.TempDir()
	logFile, _ := os.Create(filepath.Join(dir, "log"))
	defer logFile.Close()
	logger := slog.New(slog.NewTextHandler(logFile, &slog.HandlerOptions{Level: slog.LevelDebug}))
	loopback, _ := webhook.NewGuard([]string{"127.0.0.1"})
	n := fixture.Node(t, node.Config{Logger: logger, TriggerGuard: loopback})
	svc := api.New(n, api.Config{RequireLogin: requireLogin, Logger: logger, AuditDir: dir})
	m := &matrix{frontend: frontendTo(t, svc, Config{Logger: logger}), web: httptest.NewServer(httpd.New(svc, httpd.Config{Logger: logger, Slow: time.Nanosecond}))}
	m.requireLogin = requireLogin
	defer m.web.Close()
	defer m.servePostgres(logger).Stop(0)
	m.local("CREATE BASE elsewhere")
	m.local("CREATE BASE " + foreignBase)

	rights := documentedRights(t)
	for i, h := range testseed.Sample(t, holders()) {
		for k, way := range m.ways() {
			// Without make long TEST=matrix the ways take turns, so that each combination and each way is still there.
			if os.Getenv("MUSTER_MATRIX") != "" || (i+i/len(m.ways()))%len(m.ways()) == k {
				m.check(h, way, rights)
			}
		}
		if t.Failed() {
			break
		}
	}
	t.Logf("%d combinations of roles, %d ways, %d requests", len(holders()), len(m.ways()), m.checked)

	m.must(svc.Close())
	written, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, path := range written {
		text, _ := os.ReadFile(path)
		for _, secret := range []string{"canary", "918273645546", "mst_", "whsec_", "horse"} {
			if at := strings.Index(string(text), secret); at >= 0 || len(written) < 2 || len(text) == 0 {
				t.Errorf("%s of %d files has %.300s", filepath.Base(path), len(written), text[max(0, at-200):])
			}
		}
	}
}

// here points triggers at the test's own server. None of them has anything to send.
func (m *matrix) here(text string) string {
	return strings.ReplaceAll(text, "https://example.com", m.web.URL)
}

func (m *matrix) check(h holder, w way, rights []right) {
	for line := range strings.Lines(m.here(matrixData)) {
		m.local(line)
	}
	defer m.local("DROP BASE shop")
	_, m.token, _ = strings.Cut(m.local("CREATE TOKEN holder ROLES "+h.scope), "now: ")
	defer m.local("DROP TOKEN holder")
	m.local(searched[0]) // leaves its plan in the cache

	sawCanary := false
	ask := func(request string, expected func(reply) bool) {
		got, applies := w.send(m.here(request))
		if !applies {
			return
		}
		m.checked++
		canary := canaries.MatchString(got.text)
		leaks := canary && (!h.may("personal") || request == "GET /metrics") ||
			!h.may("admin on *") && request != "GET /metrics" && strings.Contains(strings.ReplaceAll(got.text, "shoqq", ""), foreignBase)
		if sawCanary = sawCanary || canary; leaks || !expected(got) {
			m.Errorf("%s, %s: %s\n  leaks: %v, %.200s", h.scope, w.name, request, leaks, got)
		}
	}
	anything := func(reply) bool { return true }
	for _, request := range searched {
		ask(request, anything)
	}
	for _, begun := range completed {
		ask(fmt.Sprintf(`POST /v1/complete?base=shop {"text": %q, "cursor": %d}`, begun, len(begun)), func(r reply) bool { return r.outcome == done })
	}
	for _, right := range rights {
		for _, request := range right.requests {
			ask(request, func(r reply) bool {
				if !h.may(right.needs...) {
					return r.outcome == forbidden
				}
				return r.outcome == done || r.outcome == failed && failsAnyway.MatchString(request)
			})
		}
	}
	if h.may("admin on *") {
		ask("CREATE USER u PASSWORD 'canary horse'", func(r reply) bool {
			if !m.requireLogin {
				return r.outcome == failed && strings.Contains(r.text, "--login")
			}
			return r.outcome == done
		})
		ask("CREATE USER u PASWORD 'canary horse'", anything)
		ask("COUNT email = 'canary1@x.pl' OR salary = 918273645546", anything)
		ask(`COUNT email = "canary1@x.pl"`, anything)
		m.local("DROP USER IF EXISTS u")
	}
	for _, request := range probesFor(h) {
		ask(request, func(r reply) bool { return (r.outcome == forbidden) != h.may("personal") })
	}
	if h.may("read", "personal") && !sawCanary {
		m.Errorf("%s, %s: no canary was seen, so the search cannot find one", h.scope, w.name)
	}
}

// failsAnyway matches the examples that only a client can run, or that need what the test does not have.
var failsAnyway = regexp.MustCompile(`^(COPY|USE|KILL|SHOW NODES|SHOW GROUPS)`)

// probesFor returns uses of PERSONAL attributes that only the role personal decides about, or that are refused in any case.
func probesFor(h holder) (probes []string) {
	allOthers := h.may("export", "ingest", "define", "erase")
	if h.may("personal") && !allOthers {
		return nil
	}
	places := personalPlaces[:1]
	if allOthers && !h.may("admin") {
		places = personalPlaces
	}
	for _, place := range places {
		for _, condition := range personalConditions {
			probes = append(probes, fmt.Sprintf(place, condition))
		}
	}
	return append(probes, personalUses...)
}
