package flightd

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/intake/source/kafka"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// The contract of every way in. Each way of contract_ways_test.go is held to each promise here, for each kind of table that it writes.

// table is where rows go. Each has the declared columns n and m, and contacts also email.
type table string

const (
	contacts table = "contacts"
	visits   table = "visit" // events, which drop a repeated ref
	pets     table = "pet"   // objects
	shops    table = "store" // a look-up, whose key is the row's contact
)

const contractData = `CREATE BASE shop WITH (spread = 4)
CREATE ATTRIBUTE n INT
CREATE ATTRIBUTE m INT
CREATE ATTRIBUTE email TEXT
CREATE EVENT visit (n INT, m INT, ref TEXT) ID ref
CREATE OBJECT pet (n INT, m INT)
CREATE LOOKUP store (n INT, m INT, note TEXT) KEY site`

// row is one row of a request. Its cells are by column, each as JSON has it.
type row struct {
	contact string
	cells   map[string]string
}

// rowOf takes names and values in turn.
func rowOf(contact string, cells ...string) row {
	r := row{contact, map[string]string{}}
	for pair := range slices.Chunk(cells, 2) {
		r.cells[pair[0]] = pair[1]
	}
	return r
}

func (r row) columns() []string { return slices.Sorted(maps.Keys(r.cells)) }

// contract is a server with all protocols and a broker, and the way that is being checked.
type contract struct {
	*matrix
	node    *node.Node
	brokers *kfake.Cluster

	way   wayIn
	table table
	key   string // of the way's source
	sent  int    // rows so far, which gives each an id of its own
}

const contractMemory = 256 << 20

func newContract(t *testing.T) *contract {
	brokers, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, string(contacts), string(visits), string(pets)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(brokers.Close)
	guard, _ := webhook.NewGuard(brokers.ListenAddrs())
	logger := slog.New(slog.DiscardHandler)
	n := fixture.Node(t, node.Config{Logger: logger, TriggerGuard: guard, Memory: contractMemory, Resident: func() int64 { return 0 }})
	svc := api.New(n, api.Config{RequireLogin: true, Logger: logger})
	c := &contract{node: n, brokers: brokers}
	c.matrix = &matrix{frontend: frontendTo(t, svc, Config{Logger: logger}), web: httptest.NewServer(httpd.New(svc, httpd.Config{Logger: logger}))}
	t.Cleanup(c.web.Close)
	postgres := c.servePostgres(logger)
	t.Cleanup(func() { postgres.Stop(0) })

	var topics sync.WaitGroup
	topics.Go(func() { kafka.Run(t.Context(), n, svc.Sources()) })
	t.Cleanup(topics.Wait)
	c.token = regexp.MustCompile(`mst_\w+`).FindString(c.local("CREATE TOKEN writer ROLES admin ON *"))
	return c
}

// within runs a subtest on a new base.
func (c *contract) within(t *testing.T, name string, test func()) {
	t.Run(name, func(sub *testing.T) {
		c.TB = sub
		defer func() { c.TB = t }()
		defer c.local("DROP BASE shop")
		for line := range strings.Lines(contractData) {
			c.local(line)
		}
		test()
	})
}

func TestContract(t *testing.T) {
	c := newContract(t)
	for _, way := range testseed.Sample(t, waysIn()) {
		for _, into := range way.tables {
			c.within(t, way.name+"/"+string(into), func() {
				c.way, c.table = way, into
				if way.open != nil {
					way.open(c)
				}
				c.isOneStep()
				c.tellsWhatItDrops()
				c.refusesTheSuppressed()
				c.reservesFirst()
				c.keepsNumbers()
			})
		}
	}
}

func (c *contract) send(rows ...row) string { return c.way.send(c, rows) }

// stored returns a column of the rows of a contact.
func (c *contract) stored(contact, column string) string {
	c.Helper()
	switch c.table {
	case contacts:
		return c.local(fmt.Sprintf("SELECT %s FROM contacts WHERE id = '%s' AND %[1]s IS NOT NULL", column, contact))
	case shops:
		c.local(fmt.Sprintf("TRACK seen FOR 'reader' (site = '%s')", contact))
		return c.local(fmt.Sprintf("SELECT store.%s FROM seen WHERE site = '%s' AND store.%[1]s IS NOT NULL LIMIT 1", column, contact))
	}
	return c.local(fmt.Sprintf("SELECT %s FROM %s WHERE contact = '%s' AND %[1]s IS NOT NULL ORDER BY 1", column, c.table, contact))
}

func (c *contract) wantTold(promise, pattern, told string) {
	c.Helper()
	if !regexp.MustCompile(pattern).MatchString(told) {
		c.Errorf("%s: the caller was told\n%.600s\nwant %s", promise, told, pattern)
	}
}

// isOneStep has a live segment of the states between the cells of a row, and between two rows that are more than a batch apart.
func (c *contract) isOneStep() {
	switch c.table {
	case shops: // it has no contacts
		return
	case contacts:
		c.local("CREATE LIVE SEGMENT halfway AS n = 1 OR (n IS NOT NULL AND m IS NULL) OR (n IS NULL AND m IS NOT NULL)")
	default:
		c.local(fmt.Sprintf("CREATE LIVE SEGMENT halfway AS count(%s[n = 1]) > count(%[1]s[n = 2]) OR count(%[1]s[m IS NULL]) > 0", c.table))
	}
	var rows []row
	if c.way.manyRows > 0 {
		rows = append(rows, rowOf("ann", "n", "1", "m", "1"))
		rows = append(rows, slices.Repeat([]row{rowOf("other", "n", "3", "m", "1")}, c.way.manyRows)...)
	}
	told := c.send(append(rows, rowOf("ann", "n", "2", "m", "1"))...)
	told += c.send(rowOf("stays", "n", "1", "m", "1"))
	entered := c.local("SELECT id FROM contacts WHERE ENTERED SEGMENT halfway WITHIN 1d ORDER BY id")
	if got := c.stored("ann", "n"); entered != "stays" || !strings.HasSuffix(got, "2") {
		c.Errorf("one step: %q have entered, and ann has %q; want only stays, and 2\n%.600s", entered, got, told)
	}
	c.local("DROP SEGMENT halfway")
}

// oneRefused matches how each way counts one row that it has not stored. A request of one row may just fail.
const oneRefused = `^failed|"rejected":1\b|\b1 of \d+ rows|\b1 rejected|(parked|suppressed)=1\b`

func (c *contract) tellsWhatItDrops() {
	told := c.send(rowOf("misfit", "n", `"many"`, "m", "1"))
	c.wantTold("a value that does not fit", oneRefused, told)
	c.wantTold("a value that does not fit", `many|parked=1|is INT`, told)
	if c.table == visits {
		repeated := rowOf("twice", "n", "5", "m", "1", "ref", `"same"`)
		c.send(repeated)
		c.wantTold("a repeated id", `"duplicates":1|duplicates=1|1 duplicate|1 event had an id|1 (row )?(was )?already in|"already_in":1|1 contact had it already`, c.send(repeated))
		c.want("5", c.stored("twice", "n"))
	}
}

func (c *contract) refusesTheSuppressed() {
	if c.table == shops { // the manual says that look-ups are not checked
		return
	}
	c.local("UPSERT CONTACT 'erased' SET email = 'erased@example.com'")
	c.local("UPSERT CONTACT 'spouse' SET email = 'erased@example.com'")
	c.local("DELETE CONTACT 'erased' NOW SUPPRESS (id, email)")
	if c.table == contacts { // who has the value already can still be written
		c.send(rowOf("spouse", "n", "8", "m", "1", "email", `"erased@example.com"`))
		c.want("8", c.stored("spouse", "n"))
	}
	c.local("DELETE CONTACT 'spouse'")
	var refused []row
	if !c.way.onlyExisting {
		refused = append(refused, rowOf("erased", "n", "7", "m", "1"))
	}
	if c.table == contacts {
		refused = append(refused, rowOf("alias", "n", "7", "m", "1", "email", `"Erased@example.com"`))
	}
	for i, r := range refused {
		rows := []row{r}
		beside := row{fmt.Sprint("beside", i), maps.Clone(r.cells)}
		if _, ok := beside.cells["email"]; ok {
			beside.cells["email"] = `"other@example.com"`
		}
		if c.way.manyRows > 0 {
			rows = []row{beside, r}
		}
		told := c.send(rows...)
		c.wantTold("a suppressed row", oneRefused, told)
		c.wantTold("a suppressed row", "suppressed", told)
		if strings.Contains(told, `"row":0`) || strings.Contains(told, "row 0") || strings.Contains(told, "wider type") {
			c.Errorf("a suppressed row is not named, or has wrong advice: %s", told)
		}
		c.want("", c.stored(r.contact, "n"))
		if len(rows) > 1 {
			c.want("7", c.stored(beside.contact, "n"))
		}
	}
	c.want("0", c.local("COUNT id = 'erased' OR email ILIKE 'erased@%'"))
}

// keepsNumbers gives a column more and more decimals. Each number is stored, or the request fails with the column's name.
func (c *contract) keepsNumbers() {
	if c.table == shops { // its columns are declared
		c.wantTold("a number that does not fit", oneRefused, c.send(rowOf("fraction", "n", "16.75", "m", "1")))
		return
	}
	if c.way.onlyExisting {
		c.local("UPSERT CONTACT 'first' SET amount = 16")
	}
	for i, number := range []string{"16", "16.75", "16.798319327731092"} {
		contact := fmt.Sprint("buyer", i)
		told := c.send(rowOf(contact, "n", "5", "m", "1", "amount", number))
		got, _ := strconv.ParseFloat(c.stored(contact, "amount"), 64)
		want, _ := strconv.ParseFloat(number, 64)
		switch {
		case strings.HasPrefix(told, failed) && c.way.onlyExisting: // UPDATE widens nothing
			c.wantTold("a number that is refused", "amount", told)
		case math.Abs(got-want) > 1e-6:
			c.Errorf("%s is stored as %v, and the caller was told\n%.600s", number, got, told)
		case i > 0:
			c.wantTold("a wider type or a rounded number", `amount.*(DECIMAL|FLOAT)|(widened|rounded)=1`, told)
		}
	}
}

// reservesFirst takes the memory that a way draws on. Its request must then be refused or wait, and pass when that is free again.
func (c *contract) reservesFirst() {
	rows := []row{rowOf("large", "n", "5", "m", "1")}
	var release func()
	if c.way.memory != shareOfSources && c.table != c.way.tables[0] { // large requests are the dearest of the test
		return
	}
	switch c.way.memory {
	case boundedText:
		rows[0].cells["note"] = strconv.Quote(strings.Repeat("x", schema.MaxStatementBytes))
		c.wantTold("a long request", `(?s)^failed.*(MiB|bytes|larger than max)`, c.send(rows...))
		c.want("", c.stored("large", "n"))
		return
	case shareOfSources:
		var err error
		release, err = c.svc.Sources().Reserve(c.ctx, contractMemory)
		c.must(err)
	case pool:
		rows[0].cells["note"] = strconv.Quote(strings.Repeat("x", 900<<10))
		rows = slices.Repeat(rows, 6) // more than an upload has without asking
		account, releaseAll := c.node.NewAccount()
		c.must(account.Reserve(contractMemory / 100 * 88))
		release = releaseAll
	}
	answered := make(chan string, 1)
	go func() { answered <- c.send(rows...) }()
	patience := time.Minute
	if c.way.memory == shareOfSources || c.way.retries {
		patience = 50 * time.Millisecond // too short a wait can only hide a fault
	}
	select {
	case told := <-answered:
		c.wantTold("without memory", `(?s)^failed.*memory`, told)
		c.want("", c.stored("large", "n"))
		release()
	case <-time.After(patience):
		c.want("", c.stored("large", "n"))
		release()
		if told := <-answered; !strings.Contains(told, "memory") {
			c.want("5…", c.stored("large", "n"))
		}
	}
}

// TestContractOfMerges has the promises that concern a request which names two contacts and no values.
func TestContractOfMerges(t *testing.T) {
	c := newContract(t)
	for _, way := range waysToMerge() {
		c.within(t, way.name, func() {
			c.local("CREATE LIVE SEGMENT halfway AS m = 1 AND ((n IS NOT NULL AND NEVER DID visit[n = 5]) OR (n IS NULL AND DID visit[n = 5]))")
			for _, statement := range []string{
				"UPSERT CONTACT 'user' SET m = 1", "TRACK visit FOR 'user' (n = 1, ref = 'same')", "UPSERT CONTACT 'stays' SET m = 1, n = 1",
				"UPSERT CONTACT 'guest' SET n = 5", "TRACK visit FOR 'guest' (n = 5)", "TRACK visit FOR 'guest' (n = 1, ref = 'same')",
				"UPSERT CONTACT 'erased' SET n = 1", "DELETE CONTACT 'erased' NOW SUPPRESS (id)",
			} {
				c.local(statement)
			}
			c.wantTold("a suppressed id", `(?s)^failed.*suppressed`, way.merge(c, "guest", "erased"))
			c.want("guest stays user", c.local("SELECT id FROM contacts ORDER BY id"))
			c.wantTold("a repeated id", `"duplicates":1|1 duplicate|1 event had an id`, way.merge(c, "guest", "user"))
			c.want("5", c.local("SELECT n FROM contacts WHERE id = 'user' AND count(visit) = 2"))
			c.want("stays", c.local("SELECT id FROM contacts WHERE ENTERED SEGMENT halfway WITHIN 1d"))
		})
	}
}

func TestContractOfWarnings(t *testing.T) {
	c := newContract(t)
	for _, p := range protocols() {
		c.within(t, p.name, func() {
			c.wantTold("a definition", "never true", p.run(c, "CREATE SEGMENT nobody AS n = NULL"))
		})
	}
	c.within(t, "query over Flight SQL", func() {
		got, _ := c.overFlight("COUNT n = NULL")
		c.wantTold("a query", `(?s)muster.warnings.*never true`, got.told())
	})
}

func TestWarningTrailersAreBounded(t *testing.T) {
	got := warningTrailers(append([]string{"é 100%\n"}, slices.Repeat([]string{strings.Repeat("x", 1000)}, 9)...)).Get(warningTrailer)
	if len(got) != 5 || got[0] != "%C3%A9 100%25%0A" || got[4] != "and 6 more" {
		t.Errorf("the trailers are %.20q", got)
	}
}

// TestContractHasEveryWay fails for a route, a statement that writes or a kind of source which no way covers.
func TestContractHasEveryWay(t *testing.T) {
	c := newContract(t)
	var all []string
	var document struct {
		Paths map[string]map[string]struct{ OperationID string }
	}
	c.must(json.NewDecoder(strings.NewReader(c.call("GET", "/v1/openapi.json", "", false).text)).Decode(&document))
	for _, methods := range document.Paths {
		for method, operation := range methods {
			if method != "get" {
				all = append(all, "route "+operation.OperationID)
			}
		}
	}
	for name, stmt := range ast.Statements() {
		if _, isCopy := stmt.(*ast.CopyFrom); isCopy || ast.TraitsOf(stmt).Kind == ast.StmtWrite {
			all = append(all, "statement "+name)
		}
	}
	files, _ := filepath.Glob("../catalog/*.go")
	for _, file := range files {
		text, err := os.ReadFile(file)
		c.must(err)
		for _, kind := range regexp.MustCompile(`SourceKind = "(\w+)"`).FindAllSubmatch(text, -1) {
			all = append(all, "source "+string(kind[1]))
		}
	}

	known := slices.Clone(writeNoRows)
	for _, way := range waysIn() {
		known = append(known, way.covers...)
	}
	for _, way := range waysToMerge() {
		known = append(known, way.covers...)
	}
	for _, name := range all {
		if !slices.Contains(known, name) {
			t.Errorf("the %s is new: give it a way in contract_ways_test.go, or list it in writeNoRows", name)
		}
	}
	for _, name := range known {
		if !slices.Contains(all, name) {
			t.Errorf("there is no %s", name)
		}
	}
}

// beyondOneBatch is a number of rows that no way writes at once.
const beyondOneBatch = tabular.BatchRows
