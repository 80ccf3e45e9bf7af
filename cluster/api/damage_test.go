package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/testseed"
)

// TestDamage damages a file of a data folder in each round and starts it. Whatever happens, no answer is wrong: the start is
// refused with a message that names the file and whose advice, followed, leads to a server; or every answer is the one of
// before; or, after a start with Recover, it is said what is gone. MUSTER_DAMAGE is the number of rounds, MUSTER_SEED
// repeats a run.
func TestDamage(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: damages and starts many data folders")
	}
	rounds, seed := 8, testseed.Draw(t)
	if n, err := strconv.Atoi(os.Getenv("MUSTER_DAMAGE")); err == nil {
		rounds = n
	}
	r := &ruin{t: t, rng: rand.New(rand.NewPCG(seed, 0)), seen: map[string]int{}}
	r.build()
	if tails, _ := filepath.Glob(filepath.Join(r.stopped, "d*/parts/shard-*-tail.*")); len(tails) == 0 {
		t.Fatal("no shard is stored in several parts")
	}
	if rows, _ := filepath.Glob(filepath.Join(r.stopped, "d*/parts/rows-*")); len(rows) == 0 {
		t.Fatal("no table is stored in shared parts")
	}
	for round := range rounds {
		r.round(round)
	}
	t.Logf("%v", r.seen)
}

// ruin is a data folder as it was at three moments, and what it answers.
type ruin struct {
	t       *testing.T
	rng     *rand.Rand
	older   string            // stopped, some time before the others
	stopped string            // stopped, with images of what it had
	killed  string            // as kill -9 leaves it
	want    map[string]string // answers of stopped and killed, by base and question
	seen    map[string]int    // how the rounds ended
}

// damageConfig keeps files small, so that damage often hits something. Every shard is stored in several parts.
func damageConfig(dir string) node.Config {
	return node.Config{Dir: dir, Limits: replica.Limits{SegmentSize: 32 << 10, LargeShardSize: 1}, Disk: replica.DiskConfig{Ballast: -1}}
}

// questions are asked of each base. They look at everything that it has.
var questions = []string{
	"COUNT TRUE", "SELECT * FROM contacts ORDER BY id", "SELECT * FROM buy", "SHOW ATTRIBUTES", "SHOW EVENTS", "SHOW SEGMENTS",
	"COUNT IN SEGMENT rich", "COUNT IN SEGMENT few", "COUNT city IN LIST cities", "COUNT IN SEGMENT listed",
}

func (r *ruin) build() {
	dir := r.t.TempDir()
	n, s := reopen(r.t, nil, damageConfig(dir))
	bases := map[string]int{"one": 1, "four": 4, "all": 16}
	names := []string{"one", "four", "all"}
	for _, base := range names {
		mustAsk(r.t, s, "", fmt.Sprintf("CREATE BASE %s WITH (spread = %d)", base, bases[base]))
		for _, text := range []string{
			"CREATE ATTRIBUTE city TEXT", "CREATE ATTRIBUTE gone TEXT", "CREATE EVENT buy (amount INT)", "CREATE LIST cities ('Ulm', 'Bonn')",
			"CREATE SEGMENT rich AS DID buy[amount > 50]", "CREATE LIVE SEGMENT listed AS city IN LIST cities",
		} {
			mustAsk(r.t, s, base, text)
		}
		r.write(s, base, 0, 40)
		mustAsk(r.t, s, base, "CREATE STATIC SEGMENT few AS city = 'Ulm'")
	}
	r.image(s, 0)
	mustAsk(r.t, s, "", "CREATE BASE dropped")
	mustAsk(r.t, s, "dropped", "UPSERT CONTACT 'x' SET a = 1")
	n, s = r.copyStopped(n, dir, &r.older)
	for _, base := range names {
		mustAsk(r.t, s, base, "DROP ATTRIBUTE gone")
		mustAsk(r.t, s, base, "CREATE ATTRIBUTE late INT")
		r.write(s, base, 30, 70)
		mustAsk(r.t, s, base, "UPDATE contacts SET late = 7 WHERE city = 'Ulm'")
	}
	r.image(s, 60)
	mustAsk(r.t, s, "", "DROP BASE dropped")
	r.want = r.answers(s)
	awaitReached(r.t, n, dir)
	r.killed = copied(r.t, dir)
	n, _ = r.copyStopped(n, dir, &r.stopped)
	if err := n.Close(context.Background()); err != nil {
		r.t.Fatal(err)
	}
}

// awaitReached returns when the directory of each group says how far all groups are now, which a node writes down a little later.
func awaitReached(t *testing.T, n *node.Node, dir string) {
	t.Helper()
	groups := n.Status().Groups
	for _, holder := range groups {
		for end := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
			text, _ := os.ReadFile(filepath.Join(dir, holder.Name, "reached"))
			_, line, _ := bytes.Cut(text, []byte(" "))
			var reached map[string]uint64
			if json.Unmarshal(line, &reached) == nil && !slices.ContainsFunc(groups, func(g node.GroupStatus) bool { return reached[g.Name] < g.Applied }) {
				break
			}
			if time.Now().After(end) {
				t.Fatalf("%s says %s of %+v", holder.Name, bytes.TrimSpace(text), groups)
			}
		}
	}
}

// copyStopped stops a node, copies its folder and starts it again.
func (r *ruin) copyStopped(n *node.Node, dir string, to *string) (*node.Node, *Session) {
	if err := n.Close(context.Background()); err != nil {
		r.t.Fatal(err)
	}
	*to = copied(r.t, dir)
	return reopen(r.t, nil, damageConfig(dir))
}

func (r *ruin) write(s *Session, base string, from, to int) {
	for i := from; i < to; i++ {
		city := []string{"Ulm", "Bonn", "Kiel"}[i%3]
		mustAsk(r.t, s, base, fmt.Sprintf("UPSERT CONTACT 'c%d' SET city = '%s'", i, city))
		mustAsk(r.t, s, base, fmt.Sprintf("TRACK buy FOR 'c%d' AT '2026-01-02 03:04:05' (amount = %d)", i, i))
	}
}

// image has some groups write an image and cut their logs: an erased contact takes that.
func (r *ruin) image(s *Session, from int) {
	for i := range 8 {
		mustAsk(r.t, s, "all", fmt.Sprintf("DELETE CONTACT 'c%d' NOW", from+i))
	}
	r.write(s, "all", from+4, from+12) // behind the images
}

func (r *ruin) answers(s *Session) map[string]string {
	all := map[string]string{"SHOW BASES": withoutSizes(mustAsk(r.t, s, "", "SHOW BASES"))}
	for _, base := range []string{"one", "four", "all"} {
		for _, q := range questions {
			to := &answers{}
			if _, err := s.Query(context.Background(), Request{Base: base, Text: q}, to); err != nil {
				all[base+": "+q] = err.Error()
				continue
			}
			all[base+": "+q] = to.String()
		}
	}
	return all
}

// withoutSizes leaves the names of SHOW BASES.
func withoutSizes(table string) string {
	lines := strings.Split(table, "\n")
	for i := range lines {
		lines[i], _, _ = strings.Cut(lines[i], " | ")
	}
	return strings.Join(lines, " ")
}

// round damages a copy and starts it.
func (r *ruin) round(round int) {
	source := []string{r.stopped, r.killed}[r.rng.IntN(2)]
	dir := copied(r.t, source)
	defer os.RemoveAll(dir)
	what, file := r.damage(dir)
	what = fmt.Sprintf("round %d, %s, %s", round, map[bool]string{true: "stopped", false: "killed"}[source == r.stopped], what)
	n, log, err := r.start(dir, false)
	r.t.Logf("%s: %v", what, err)
	if err == nil {
		r.same(what, n, log)
		return
	}
	if strings.Contains(what, ", which has a copy") {
		r.t.Fatalf("%s: %v", what, err)
	}
	r.seen["refused"]++
	for _, word := range []string{file, "--recover", "restore"} {
		if !strings.Contains(err.Error(), word) {
			r.t.Fatalf("%s: the refusal does not say %q:\n%v", what, word, err)
		}
	}
	// A process ends after a start that was refused; in this one the log's library may still hold the files.
	again := copied(r.t, dir)
	defer os.RemoveAll(again)
	r.follow(what, again, source)
}

// start starts a folder and returns what it logs.
func (r *ruin) start(dir string, recover bool) (*node.Node, *bytes.Buffer, error) {
	log := &bytes.Buffer{}
	cfg := damageConfig(dir)
	cfg.Recover, cfg.Logger = recover, slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	n, err := node.Open(cfg)
	return n, log, err
}

// same wants every answer of before from a folder that was started without ado.
func (r *ruin) same(what string, n *node.Node, log *bytes.Buffer) {
	r.seen["started whole"]++
	if diff := r.differs(New(n, Config{}).Local()); diff != "" {
		r.t.Fatalf("%s: started, and answers otherwise: %s\nlog: %s", what, diff, log)
	}
	if err := n.Close(context.Background()); err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
}

func (r *ruin) differs(s *Session) string {
	got := r.answers(s)
	for q, want := range r.want {
		if got[q] != want {
			return fmt.Sprintf("%s\n got %s\nwant %s", q, got[q], want)
		}
	}
	return ""
}

// follow does what the refusal advises: to recover, then once more as usual; and to restore the whole folder.
func (r *ruin) follow(what, dir, backup string) {
	n, log, err := r.start(dir, true)
	if err != nil {
		r.t.Fatalf("%s: --recover does not start it: %v", what, err)
	}
	s := New(n, Config{}).Local()
	diff := r.differs(s)
	if diff != "" && len(s.Notes()) == 0 {
		r.t.Fatalf("%s: recovered, something is gone, and nothing says so: %s\nlog: %s", what, diff, log)
	}
	r.fresh(what, s)
	after := r.answers(s)
	if err := n.Close(context.Background()); err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
	if n, _, err = r.start(dir, false); err != nil {
		r.t.Fatalf("%s: the start after --recover: %v", what, err)
	}
	if again := r.answers(New(n, Config{}).Local()); fmt.Sprint(again) != fmt.Sprint(after) {
		r.t.Fatalf("%s: the start after --recover answers otherwise", what)
	}
	if err := n.Close(context.Background()); err != nil {
		r.t.Fatalf("%s: %v", what, err)
	}
	if n, log, err = r.start(copied(r.t, backup), false); err != nil {
		r.t.Fatalf("%s: the whole folder was restored: %v", what, err)
	}
	r.same(what+", restored", n, log)
}

// fresh makes things anew and wants them to be empty: no old data is shown under a new name.
func (r *ruin) fresh(what string, s *Session) {
	mustAsk(r.t, s, "", "CREATE BASE brand_new")
	for _, base := range strings.Fields(withoutSizes(mustAsk(r.t, s, "", "SHOW BASES"))) {
		mustAsk(r.t, s, base, "CREATE ATTRIBUTE brand_new TEXT")
		mustAsk(r.t, s, base, "CREATE EVENT brand_new (brand INT)")
		for _, q := range []string{"COUNT brand_new IS NOT NULL", "COUNT DID brand_new"} {
			if got := mustAsk(r.t, s, base, q); got != "0" {
				r.t.Fatalf("%s: in %s, %s: %s", what, base, q, got)
			}
		}
		mustAsk(r.t, s, base, "UPSERT CONTACT 'new one' SET brand_new = 'x'")
		if got := mustAsk(r.t, s, base, "COUNT brand_new = 'x'"); got != "1" {
			r.t.Fatalf("%s: in %s a new contact is counted %s times", what, base, got)
		}
	}
}

// damage harms one file, or one directory, and returns what it did and what a refusal must name.
func (r *ruin) damage(dir string) (what, names string) {
	if r.rng.IntN(5) == 0 {
		return r.damageDir(dir)
	}
	files := r.files(dir)
	path := files[r.rng.IntN(len(files))]
	name, _ := filepath.Rel(dir, path)
	names = strings.Split(name, string(filepath.Separator))[0] // the group, or the marker
	text, err := os.ReadFile(path)
	if err != nil {
		r.t.Fatal(err)
	}
	stem := strings.TrimSuffix(path, filepath.Ext(path))
	if slices.Contains(files, stem+".a") && slices.Contains(files, stem+".b") {
		r.seen["parts with a copy"]++
		defer func() { what += ", which has a copy" }()
	}
	used := max(1, len(bytes.TrimRight(text, "\x00")))
	switch kind := r.rng.IntN(5); kind {
	case 0:
		to := r.rng.IntN(used)
		r.must(os.Truncate(path, int64(to)))
		return fmt.Sprintf("%s of %d bytes cut to %d", name, len(text), to), names
	case 1:
		if len(text) > 0 {
			at := r.rng.IntN(used)
			text[at] ^= 1 << r.rng.IntN(8)
			r.must(os.WriteFile(path, text, 0o600))
			return fmt.Sprintf("%s flipped at %d of %d", name, at, used), names
		}
		fallthrough
	case 2:
		r.must(os.Remove(path))
		return name + " removed", names
	case 3:
		from := r.rng.IntN(used)
		clear(text[from:])
		r.must(os.WriteFile(path, text, 0o600))
		return fmt.Sprintf("%s zeroed from %d of %d", name, from, used), names
	}
	old, err := os.ReadFile(filepath.Join(r.older, name))
	if err != nil {
		r.must(os.Remove(path))
		return name + " removed", names
	}
	r.must(os.WriteFile(path, old, 0o600))
	return name + " put back older", names
}

func (r *ruin) damageDir(dir string) (what, names string) {
	name := "meta"
	if i := r.rng.IntN(20); i < 16 {
		name = fmt.Sprintf("d%02d", i)
	}
	part := filepath.Join(name, []string{"", "log", "snap"}[r.rng.IntN(3)])
	if r.rng.IntN(2) == 0 {
		r.must(os.RemoveAll(filepath.Join(dir, part)))
		return part + " removed", name
	}
	put(r.t, dir, r.older, part)
	return part + " put back older", name
}

func (r *ruin) must(err error) {
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *ruin) files(dir string) []string {
	var files []string
	r.must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && e.Name() != "LOCK" {
			files = append(files, path)
		}
		return err
	}))
	slices.Sort(files)
	return files
}
