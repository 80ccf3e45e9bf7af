package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/clustertest/served"
	"github.com/musterdb/muster/storage/testseed"
)

var postgresPrograms = flag.String("postgresql", "", "the folder of PostgreSQL's initdb, postgres and psql")

// threeNodes is a cluster of processes on loopback.
type threeNodes struct {
	t     *testing.T
	dir   string
	ports string // all but their last two digits
	nodes [3]*served.Process
}

func startThreeNodes(t *testing.T) *threeNodes {
	c := &threeNodes{t: t, dir: t.TempDir(), ports: "127.0.0.1:" + unusedHundred(t)}
	muster(t, exitOK, "admin", "certs", "--dir", filepath.Join(c.dir, "certs"))
	for i := range c.nodes {
		if i == 0 {
			c.start(i)
			muster(t, exitOK, "admin", "status", "--wait", "--url", c.url(i))
			muster(t, exitOK, "admin", "init", "--url", c.url(i))
		} else {
			c.start(i, "--join", c.ports+"10")
		}
		muster(t, exitOK, "admin", "status", "--wait", "--url", c.url(i))
	}
	return c
}

func (c *threeNodes) url(i int) string { return fmt.Sprintf("http://%s0%d", c.ports, i) }

func (c *threeNodes) urls() string { return c.url(0) + "," + c.url(1) + "," + c.url(2) }

func (c *threeNodes) start(i int, more ...string) {
	path, err := binary()
	if err != nil {
		c.t.Fatal(err)
	}
	name := fmt.Sprint("n", i)
	args := []string{"serve", "--data", name, "--name", name, "--certs", "certs", "--http", fmt.Sprint(c.ports, "0", i), "--peer", fmt.Sprint(c.ports, "1", i)}
	cmd := exec.Command(path, append(args, more...)...)
	cmd.Dir = c.dir
	c.nodes[i] = launch(c.t, cmd)
}

func launch(t *testing.T, cmd *exec.Cmd) *served.Process {
	p, err := served.Launch(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func (c *threeNodes) query(statement string) string {
	return muster(c.t, exitOK, "query", "--url", c.urls(), "--base", "shop", "--format", "csv", "-c", statement)
}

// try runs a statement that may fail, as a merge of a former id does.
func (c *threeNodes) try(statement string) {
	path, _ := binary()
	if out, err := exec.Command(path, "query", "--url", c.urls(), "--base", "shop", "-c", statement).CombinedOutput(); err != nil {
		c.t.Logf("%.60s: %.200s", statement, out)
	}
}

// startPostgres starts a server of the test's own on a port of loopback, and returns its URL.
func startPostgres(t *testing.T, port string) string {
	folder, err := os.MkdirTemp("", "muster-postgresql-") // that of t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	var attributes syscall.SysProcAttr
	if os.Geteuid() == 0 { // PostgreSQL does not run as root
		nobody, err := user.Lookup("nobody")
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		attributes.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(folder, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	command := func(program string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(*postgresPrograms, program), args...)
		cmd.Dir, cmd.SysProcAttr = folder, &attributes
		return cmd
	}
	if out, err := command("initdb", "-D", "data", "-U", "ann", "-A", "trust", "-E", "UTF8", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	server := command("postgres", "-D", "data", "-h", "127.0.0.1", "-p", port, "-k", folder, "-F")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Process.Signal(os.Interrupt)
		server.Wait()
	})
	fixture.Await(t, "PostgreSQL", func() bool { return command("pg_isready", "-h", "127.0.0.1", "-p", port).Run() == nil })
	return "postgres://ann@127.0.0.1:" + port + "/postgres"
}

// shopWrites returns some statements that store, correct, delete, merge and erase. corrections is a file.
func shopWrites(r *rand.Rand, corrections string, erases bool) []string {
	contact := func() string { return fmt.Sprintf("'c%d'", r.IntN(300)) }
	instant := func() string {
		return time.Now().UTC().Truncate(time.Hour).Add(-time.Duration(r.IntN(3)) * time.Hour).Format("TIMESTAMP '2006-01-02T15:04:05Z'")
	}
	var contacts, purchases []string
	for range 60 {
		contacts = append(contacts, fmt.Sprintf("UPSERT CONTACT %s SET email = 'm%d@example.com', plan = 'p%d'", contact(), r.IntN(999), r.IntN(5)))
		purchases = append(purchases, fmt.Sprintf("(%s, %s, 'l%d', %d.50)", contact(), instant(), r.Int64(), r.IntN(20)))
	}
	all := []string{
		strings.Join(contacts, ";"),
		"INSERT INTO purchase (contact, time, order_line, amount) VALUES " + strings.Join(purchases, ", "),
		"COPY purchase FROM '" + corrections + "' WITH (replace_by_id)",
		fmt.Sprintf("DELETE FROM purchase WHERE amount = %d.50", r.IntN(40)),
		fmt.Sprintf("UPDATE contacts SET plan = NULL WHERE plan = 'p%d'", r.IntN(20)),
		"MERGE CONTACT " + contact() + " INTO " + contact(),
		"MERGE CONTACT " + contact() + " INTO " + contact(),
		"DELETE CONTACT " + contact(),
	}
	if erases {
		all = append(all, "DELETE CONTACT "+contact()+", "+contact()+" NOW")
	}
	return all
}

// TestDocsKeepACopy runs the program of keep-a-copy.md.
func TestDocsKeepACopy(t *testing.T) {
	if *postgresPrograms == "" {
		t.Skip("it needs PostgreSQL and psycopg: make long.copy")
	}
	usePythonClient(t)
	files := map[string]string{}
	for _, file := range regexp.MustCompile("(?s)```\\w+ file=(\\S+)\n(.*?)```").FindAllStringSubmatch(readPage(t, "../../docs/how-to/keep-a-copy.md"), -1) {
		files[file[1]] = file[2]
	}
	c := startThreeNodes(t)
	database := startPostgres(t, strings.TrimPrefix(c.ports, "127.0.0.1:")+"19")
	psql := func(statement string) string {
		out, err := exec.Command(filepath.Join(*postgresPrograms, "psql"), "-X", "--csv", "-c", statement, database).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return string(out)
	}
	psql(files["tables.sql"])
	muster(t, exitOK, "query", "--url", c.urls(), "-c", files["shop.muster"])
	startProgram := func() *served.Process {
		cmd := exec.Command(os.Getenv("MUSTER_PYTHON"), "-c", "import sys; sys.stdout = sys.stderr\n"+files["keep_copy.py"])
		cmd.Env = append(os.Environ(), "MUSTER_URL="+c.urls(), "DATABASE_URL="+database)
		return launch(t, cmd)
	}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	write := func(erases bool) {
		corrections := filepath.Join(t.TempDir(), "corrections.csv")
		rows := c.query("SELECT contact, time - 1h AS time, order_line, amount + 1 AS amount FROM purchase ORDER BY order_line LIMIT 20")
		if err := os.WriteFile(corrections, []byte(rows), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, statement := range shopWrites(r, corrections, erases) {
			c.try(statement)
		}
	}
	write(true)
	program := startProgram()
	endProgram := func() {
		if !program.IsRunning() || program.Log() != "" {
			t.Fatalf("the program has ended, or has begun again: %s", program.Log())
		}
		program.Kill()
	}
	awaitEqual := func() {
		for ours, theirs := range map[string]string{
			"SELECT id, email, plan FROM contacts":                              "SELECT id, email, plan FROM contacts",
			"SELECT contact, hour(time) AS h, order_line, amount FROM purchase": "SELECT id, extract(hour FROM time AT TIME ZONE 'UTC'), order_line, amount FROM purchase LEFT JOIN contacts USING (key)",
		} {
			rows := func(csv string) []string {
				return slices.Sorted(slices.Values(strings.Fields(csv[strings.Index(csv, "\n"):])))
			}
			var want, got []string
			isEqual := fixture.Eventually(func() bool {
				time.Sleep(500 * time.Millisecond)
				want, got = rows(c.query(ours)), rows(psql(theirs))
				return slices.Equal(got, want)
			})
			if !isEqual || len(want) < 50 {
				t.Fatalf("%s: the base has\n%v\nand the copy\n%v\n%s", ours, want, got, program.Log())
			}
			t.Logf("%d equal rows of %s", len(want), ours)
		}
	}
	for i := range c.nodes {
		write(true)
		c.nodes[i].Kill()
		write(false)
		c.start(i)
		write(false)
		endProgram()
		muster(t, exitOK, "admin", "status", "--wait", "--url", c.urls())
		write(true) // while the program is away
		program = startProgram()
	}
	awaitEqual()
	write(false)
	for _, node := range c.nodes {
		node.Kill()
	}
	for i := range c.nodes {
		c.start(i)
	}
	muster(t, exitOK, "admin", "status", "--wait", "--url", c.urls())
	write(true)
	awaitEqual()
	if program.Log() != "" {
		t.Fatal(program.Log())
	}
	c.query("ALTER EVENT purchase KEEP 2h")
	write(true)
	awaitEqual()
	if !strings.Contains(program.Log(), "copying all rows again") {
		t.Errorf("the program has gone on after a change of KEEP: %s", program.Log())
	}
}

// Most groups are read through other nodes here.
func TestSegmentsJoinAWatchInACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: starts a cluster of processes")
	}
	const contacts = 200
	c := startThreeNodes(t)
	rows := make([]string, contacts)
	for i := range rows {
		rows[i] = fmt.Sprintf("('c%d', 1)", i)
	}
	muster(t, exitOK, "query", "--url", c.urls(), "-c", "CREATE BASE shop")
	c.query("CREATE ATTRIBUTE n INT; INSERT INTO contacts (id, n) VALUES " + strings.Join(rows, ", "))
	first, err := client.New(c.url(0))
	if err != nil {
		t.Fatal(err)
	}
	w, err := first.Watch(t.Context(), "shop", "WATCH SEGMENTS")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	members := map[string]bool{}
	awaitMembers := func(n int) {
		for begin := time.Now(); len(members) != n; {
			line, err := w.Next()
			if err != nil || time.Since(begin) > time.Minute {
				t.Fatalf("with %d of %d members: %v", len(members), n, err)
			}
			switch member := line.Segment + " " + line.Contact; {
			case line.Progress:
			case members[member] == line.Entered():
				t.Fatalf("%s is double, or lacks a line before it", line.JSON)
			case line.Entered():
				members[member] = true
			default:
				delete(members, member)
			}
		}
	}
	c.query("CREATE LIVE SEGMENT one AS n = 1")
	awaitMembers(contacts)
	c.query("CREATE LIVE SEGMENT some AS n > 0")
	awaitMembers(2 * contacts)
	c.nodes[1].Kill()
	c.query("COUNT")
	c.query("CREATE LIVE SEGMENT two AS n = 2; UPDATE contacts SET n = 0 WHERE TRUE")
	awaitMembers(0)
}
