package api

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// platform is a server with the tenants a and b, which share their groups.
type platform struct {
	*testing.T
	cfg     node.Config
	node    *node.Node
	session *Session
	skipped atomic.Int64 // is added to the node's clocks
	used    atomic.Int64 // percent of its memory
	texts   int          // made by newText
}

func openPlatform(t *testing.T, dir string) *platform {
	p := &platform{T: t, cfg: damageConfig(dir)}
	began := time.Now()
	p.cfg.Elapsed = func() time.Duration { return time.Since(began) + time.Duration(p.skipped.Load()) }
	p.cfg.Clock = func() int64 { return began.Add(p.cfg.Elapsed()).UnixMilli() }
	p.cfg.Memory = 100 << 30
	p.cfg.Resident = func() int64 { return p.used.Load() << 30 }
	p.restart()
	t.Cleanup(func() { p.node.Close(context.Background()) })
	return p
}

func newPlatform(t *testing.T) *platform {
	t.Parallel()
	p := openPlatform(t, t.TempDir())
	p.run("", "CREATE BASE a WITH (spread = 4)")
	p.run("", "CREATE BASE b")
	for _, base := range []string{"a", "b"} {
		p.run(base, "CREATE ATTRIBUTE n INT")
		p.run(base, "CREATE LIVE SEGMENT all_of_"+base+" AS n >= 0")
		var rows strings.Builder
		for i := range 100 {
			fmt.Fprintf(&rows, `{"id":"%s-id-%02d","email":"%02[2]d@%[1]s.example","n":%[2]d}`+"\n", base, i)
		}
		p.check(p.upload(base, rows.String()))
	}
	return p
}

func (p *platform) restart() { p.node, p.session = reopen(p.T, p.node, p.cfg) }

func (p *platform) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *platform) run(base, text string) string {
	p.Helper()
	return mustAsk(p.T, p.session, base, text)
}

func (p *platform) want(base, text, want string) {
	p.Helper()
	if got := p.run(base, text); got != want {
		p.Errorf("%s: %s, want %s", text, got, want)
	}
}

func (p *platform) upload(base, rows string) error {
	_, err := p.session.Ingest(p.Context(), intake.Request{Base: base, Target: "contacts", Body: strings.NewReader(rows)})
	return err
}

func (p *platform) wantOnDisk(there bool, texts ...string) {
	p.Helper()
	for _, text := range texts {
		if files := found(p.T, p.cfg.Dir, []byte(text)); (len(files) > 0) != there {
			p.Errorf("%s is in %v", text, files)
		}
	}
}

// backUp returns a function that starts a server on the backup.
func (p *platform) backUp(location string) (restore func() *platform) {
	done, err := p.node.BackupToStore(p.Context(), location, false)
	p.check(err)
	return func() *platform {
		store, err := backup.Open(p.Context(), location)
		p.check(err)
		m, err := store.Manifest(p.Context(), done.ID)
		p.check(err)
		dir := p.TempDir()
		p.check(node.Restore(p.Context(), store, m, dir))
		return openPlatform(p.T, dir)
	}
}

func TestErasureInBulk(t *testing.T) {
	p := newPlatform(t)
	p.run("a", "MERGE CONTACT 'a-id-50' INTO 'a-id-03'")
	restore := p.backUp(t.TempDir())
	erased := []string{"a-id-03", "03@a.example", "a-id-50", "a-id-19", "a-id-98", "99@a.example"}
	p.wantOnDisk(true, erased...)
	p.run("a", "DELETE CONTACT 'a-id-98', 'a-id-99', 'a-id-98', 'nobody' NOW")
	p.run("a", "DELETE FROM contacts WHERE n < 20 NOW SUPPRESS (id, email)")
	for _, p := range []*platform{p, restore()} {
		p.wantOnDisk(false, erased...)
		p.want("a", "COUNT TRUE", "77")
		p.want("b", "COUNT TRUE", "100")
		p.check(p.upload("a", `{"id":"a-id-07"}`+"\n"+`{"id":"a-id-50"}`+"\n"+`{"id":"new","email":"11@a.example"}`+"\n"+`{"id":"welcome"}`))
		p.want("a", "COUNT TRUE", "78")
	}
}

func TestErasureByConditionIsFinishedByItsRepetition(t *testing.T) {
	p := newPlatform(t)
	restore := p.backUp(t.TempDir())
	sch, err := p.node.Schema("a")
	p.check(err)
	p.check(p.node.BeginErasure(t.Context(), sch, []string{"a-id-00", "a-id-01", "a-id-77"}))
	p.run("a", "DELETE CONTACT 'a-id-00', 'a-id-01'")
	p.restart()
	p.run("a", "DELETE FROM contacts WHERE n < 2 NOW")
	p.wantOnDisk(false, "a-id-00", "a-id-01")
	p.want("a", "COUNT TRUE", "98")
	restore().want("a", "COUNT TRUE", "98")
}

func TestAbandonedErasureIsFinishedByTheServer(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := newPlatform(t)
	sch, err := p.node.Schema("a")
	p.check(err)
	p.check(p.node.BeginErasure(t.Context(), sch, []string{"a-id-00"}))
	p.run("a", "DELETE CONTACT 'a-id-00'")
	var upkeep sync.WaitGroup
	t.Cleanup(upkeep.Wait)
	upkeep.Go(func() { p.session.sources.Upkeep(t.Context()) })
	for end := time.Now().Add(time.Minute); len(p.node.BasesWithErasures()) > 0; time.Sleep(50 * time.Millisecond) {
		p.skipped.Add(int64(2 * time.Second))
		if time.Now().After(end) {
			t.Fatal("the erasure stays unfinished")
		}
	}
	p.check(p.node.EraseNow(t.Context(), sch, nil)) // the purge of the catalog may still be running
	p.wantOnDisk(false, "a-id-00", "00@a.example")
}

func TestErasureLeavesTheNeighboursFilesAlone(t *testing.T) {
	p := newPlatform(t)
	p.run("a", "DELETE FROM contacts WHERE n < 30 NOW")
	p.restart()
	files, _ := filepath.Glob(filepath.Join(p.cfg.Dir, "*", "parts", "*-2.*"))
	long := time.Unix(1e9, 0)
	for _, file := range files {
		p.check(os.Chtimes(file, long, long))
	}
	p.run("a", "DELETE FROM contacts WHERE n < 60 NOW")
	for _, file := range files {
		if info, err := os.Stat(file); !strings.Contains(file, "live-") && (err != nil || !info.ModTime().Equal(long)) {
			t.Errorf("%s was written again: %v", file, err)
		}
	}
	if len(files) < 5 {
		t.Errorf("the neighbour has only %v", files)
	}
	// What has changed since is in the next image, and in the next backup.
	store := t.TempDir()
	p.backUp(store)
	p.run("b", "UPDATE contacts SET n = -1 WHERE TRUE")
	p.run("a", "DELETE FROM contacts WHERE n < 90 NOW")
	restore := p.backUp(store)
	p.restart()
	for _, p := range []*platform{p, restore()} {
		p.want("b", "COUNT n = -1", "100")
		p.want("b", "COUNT LEFT SEGMENT all_of_b WITHIN 1d", "100")
		p.want("a", "COUNT TRUE", "10")
	}
}

func TestDroppedBaseLeavesTheDisk(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := newPlatform(t)
	restore := p.backUp(t.TempDir())
	p.run("", "RENAME BASE a TO renamed")
	p.run("", "DROP BASE renamed NOW")
	p.wantOnDisk(false, "a-id-07", "07@a.example", "all_of_a")
	p.run("", "DROP BASE IF EXISTS renamed NOW")

	p.run("", "DROP BASE b")
	p.restart()
	p.wantOnDisk(true, "b-id-07")
	for end := time.Now().Add(time.Minute); len(p.node.Catalog().Unpurged()) > 0 && time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		p.skipped.Add(int64(2 * time.Second))
	}
	p.wantOnDisk(false, "b-id-07", "07@b.example", "all_of_b")

	// A restore undoes a plain drop, and no erasure.
	restored := restore()
	restored.want("b", "COUNT TRUE", "100")
	restored.wantOnDisk(false, "a-id-07", "07@a.example", "all_of_a")
}

func reasonOfRefusal(err error) diag.Reason {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known.Reason
	}
	return ""
}

// newText returns 26 letters and digits that do not compress. Every run gets the same series.
func (p *platform) newText() string {
	p.texts++
	sum := sha256.Sum256(fmt.Append(nil, p.texts))
	return base32.StdEncoding.EncodeToString(sum[:])[:26]
}

// bulkyRows returns about 100 KB of contacts.
func (p *platform) bulkyRows() string {
	var rows strings.Builder
	for range 200 {
		fmt.Fprintf(&rows, `{"id":%q,"note":"`, p.newText())
		for range 20 {
			rows.WriteString(p.newText())
		}
		rows.WriteString("\"}\n")
	}
	return rows.String()
}

func TestQuotaOfABase(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := newPlatform(t)
	p.run("a", "CREATE LIST cities ('Ulm')")
	p.run("", "ALTER BASE a WITH (quota = 8MB)")
	var err error
	for i := 0; i < 300 && err == nil; i++ {
		err = p.upload("a", p.bulkyRows())
	}
	if reasonOfRefusal(err) != diag.QuotaExceeded {
		t.Fatalf("uploads end with %v", err)
	}
	var contacts, bytes int64
	usage := p.run("", "SHOW USAGE")
	if _, err := fmt.Sscanf(usage, "a | %d | 0 | %d | 8388608", &contacts, &bytes); err != nil || bytes < 7<<20 || bytes > 9<<20 {
		t.Errorf("%s: %v", usage, err)
	}
	p.want("a", "COUNT TRUE", fmt.Sprint(contacts))
	p.run("a", "UPSERT CONTACT 'a-id-01' SET n = -1")
	p.check(p.upload("b", p.bulkyRows()))

	p.run("", "ALTER BASE a WITH (quota = 1MB)")
	p.restart()
	for _, text := range []string{"UPSERT CONTACT 'a-id-01' SET n = 1", "ALTER LIST cities ADD 'Bonn'"} {
		if _, err := ask(p.session, "a", text); reasonOfRefusal(err) != diag.QuotaExceeded {
			t.Errorf("%s: %v", text, err)
		}
	}
	p.run("a", "DELETE FROM contacts WHERE n < 5 NOW SUPPRESS (email)")
	p.run("", "ALTER BASE a WITH (quota = none)")
	p.check(p.upload("a", p.bulkyRows()))

	for text, scope := range map[string]policy.Rule{"quota = none": policy.Server(""), "widen_to_text = true": policy.Base("", auth.Define)} {
		stmt, err := parse.Statement("ALTER BASE a WITH (" + text + ")")
		if err != nil || ruleOf(stmt).Scope != scope.Scope {
			t.Errorf("%s: %+v, %v", text, ruleOf(stmt), err)
		}
	}
}

func TestDeletionFreesItsShareOfTheQuota(t *testing.T) {
	p := newPlatform(t)
	p.run("", "ALTER BASE a WITH (quota = 2MB)")
	usage := func() (contacts, bytes float64) {
		_, err := fmt.Sscanf(p.run("", "SHOW USAGE"), "a | %f | 0 | %f", &contacts, &bytes)
		p.check(err)
		return contacts, bytes
	}
	fill := func() (uploads int) {
		for ; p.upload("a", p.bulkyRows()) == nil; uploads++ {
			if uploads == 100 {
				t.Fatal("the quota refuses nothing")
			}
		}
		return uploads
	}
	first := fill()
	contacts, bytes := usage()
	p.run("a", "DELETE FROM contacts WHERE id < 'E'")
	fewer, less := usage()
	if deleted, freed := 1-fewer/contacts, 1-less/bytes; deleted < 0.2 || deleted > 0.4 || freed < 0.7*deleted || freed > 1.1*deleted {
		t.Errorf("deleting %.2f of the contacts frees %.2f of the bytes", deleted, freed)
	}
	if fill() == 0 {
		t.Error("the base takes nothing after the deletion")
	}
	// Dictionaries keep these texts, so loading and deleting in turns must come to an end.
	uploads := 0
	for range 6 {
		p.run("a", "DELETE FROM contacts WHERE TRUE")
		uploads += fill()
	}
	if uploads > 2*first {
		t.Errorf("after %d uploads, deletions made room for %d more", first, uploads)
	}
}

func TestRefusalsCountForTheQuotaButStopNoOptOut(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := newPlatform(t)
	p.run("", "CREATE BASE mailer WITH (spread = 1, quota = 2MB)")
	p.run("mailer", "UPSERT CONTACT 'ann' SET email = 'ann@example.com', ok = TRUE")
	p.run("mailer", "CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	p.run("mailer", "CREATE LIVE SEGMENT reached AS REACHABLE BY mail")
	for page := range 30 {
		var addresses []string
		for i := range 1000 {
			addresses = append(addresses, fmt.Sprintf("'%d-%d@example.com'", page, i))
		}
		p.run("mailer", "UNSUBSCRIBE ADDRESS "+strings.Join(addresses, ", ")+" FROM mail")
	}
	var bytes int64
	_, usage, _ := strings.Cut(p.run("", "SHOW USAGE"), "mailer | 1 | 0 | ")
	if _, err := fmt.Sscan(usage, &bytes); err != nil || bytes < 5<<19 {
		t.Errorf("30,000 refusals use %s: %v", usage, err)
	}
	if err := p.upload("mailer", p.bulkyRows()); reasonOfRefusal(err) != diag.QuotaExceeded {
		t.Errorf("an upload ends with %v", err)
	}
	p.run("mailer", "UPSERT CONTACT 'ann' SET ok = FALSE")
	p.run("mailer", "UNSUBSCRIBE CONTACT 'ann' FROM mail")
	p.want("mailer", "COUNT IN SEGMENT reached", "0")
}

func TestOptOutPassesWhileAnotherTenantFillsTheServer(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := newPlatform(t)
	awaitRefusal := func(write func() error) {
		t.Helper()
		for range 2000 {
			if reasonOfRefusal(write()) == diag.MemoryFull {
				return
			}
		}
		t.Fatal("writes go on")
	}
	small := func(base string) func() error {
		return func() error {
			_, err := ask(p.session, base, "UPSERT CONTACT 'x' SET email = '"+strings.Repeat("x", 800)+"'")
			return err
		}
	}
	for range 10 {
		p.check(p.upload("a", p.bulkyRows()))
	}
	p.used.Store(85)
	awaitRefusal(func() error { return p.upload("a", p.bulkyRows()) })
	if small("a")() == nil {
		t.Error("the largest base has a reserve without a quota")
	}
	p.run("", "ALTER BASE a WITH (quota = 1GB)")
	p.check(small("a")())
	awaitRefusal(small("a"))
	p.check(small("b")())
	p.used.Store(97)
	time.Sleep(20 * time.Millisecond) // a measurement serves for 10 ms
	if err := small("b")(); reasonOfRefusal(err) != diag.MemoryFull {
		t.Errorf("without any memory: %v", err)
	}
}

func TestDefinitionWaitsForNoOtherTenant(t *testing.T) {
	p := newPlatform(t)
	_, err := p.node.ChangeSchema(t.Context(), "a", func(sch *schema.Schema) (*schema.Schema, error) {
		p.run("b", "CREATE LIVE SEGMENT few AS n < 3")
		return sch, nil
	})
	p.check(err)
	p.want("b", "COUNT IN SEGMENT few", "3")
}

// unchangedParts fails a test if a part that says that it has not changed has other bytes.
type unchangedParts struct {
	io.Writer
	t     *testing.T
	known map[replica.Part]string
	fresh []string
}

func (u *unchangedParts) WritePart(p replica.Part, write func(io.Writer) error) error {
	var content strings.Builder
	err := write(&content)
	before, known := u.known[p]
	if known && before != content.String() {
		u.t.Errorf("%+v has changed:\n%s%s", p, before, &content)
	}
	if !known {
		u.fresh = append(u.fresh, p.Name)
	}
	u.known[p] = content.String()
	return err
}

func TestCatalogKnowsWhichBasesHaveChanged(t *testing.T) {
	p := newPlatform(t)
	parts := &unchangedParts{Writer: io.Discard, t: t, known: map[replica.Part]string{}}
	write := func(cat *catalog.Catalog, w io.Writer) {
		image, err := cat.Snapshot()
		p.check(err)
		_, err = image.WriteTo(w)
		p.check(err)
	}
	write(p.node.Catalog(), parts)
	for _, text := range []string{
		"CREATE SEGMENT few AS n < 3", "CREATE OR REPLACE SEGMENT few AS n < 4", "CREATE OR REPLACE SEGMENT few AS n < 5", "DROP VERSIONS OF SEGMENT few",
		"CREATE LIST cities ('Ulm')", "ALTER LIST cities ADD 'Bonn'",
		"CREATE SOURCE web TRACKING", "PAUSE SOURCE web", "ROTATE KEY OF SOURCE web", "DROP SOURCE web",
		"DELETE CONTACT 'a-id-01' NOW SUPPRESS (email)", "DELETE CONTACT 'a-id-02' NOW SUPPRESS (email)", "RENAME ATTRIBUTE email TO address",
	} {
		parts.fresh = nil
		p.run("a", text)
		write(p.node.Catalog(), parts)
		if slices.Contains(parts.fresh, "base-2") {
			t.Errorf("%s has changed the other base", text)
		}
		var first, second bytes.Buffer
		write(p.node.Catalog(), &first)
		read := catalog.New()
		p.check(read.Restore(bytes.NewReader(first.Bytes())))
		write(read, &second)
		if first.String() != second.String() {
			t.Errorf("after %s the image reads otherwise", text)
		}
	}
}

func TestMetricsKeepTheUnhealthyAndTheLargest(t *testing.T) {
	all := []urgency{{size: 1}, {size: 9}, {unhealthy: true}, {unhealthy: true, size: 2}, {size: 3}, {lag: time.Hour}}
	for limit, want := range map[int][]int{2: {3, 5}, 4: {1, 2, 3, 5}, 6: {0, 1, 2, 3, 4, 5}} {
		if got := mostUrgent([]int{0, 1, 2, 3, 4, 5}, limit, func(i int) urgency { return all[i] }); !slices.Equal(got, want) {
			t.Errorf("%d: %v, want %v", limit, got, want)
		}
	}
}
