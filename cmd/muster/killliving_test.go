package main

import (
	"encoding/csv"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
	"github.com/musterdb/muster/storage/testseed"
)

// killedSegments are the live segments of TestKillLiving. Each has a trigger of its name.
var killedSegments = map[string]string{
	"high":   "score >= 5",
	"recent": "DID visit WITHIN 1s",
	"spent":  "sum(buy.amount WITHIN 2s) > 5 AND score < 8",
	"cart":   "DID SEQUENCE (visit THEN NOT buy) BETWEEN 2s AND 1s AGO",
}

const longestKilledWindow = 2 * time.Second

// killRun is a server, a receiver and two watchers, each a process.
type killRun struct {
	*testing.T
	rand     *rand.Rand
	dir      string
	server   *served.Process
	target   atomic.Pointer[url.URL] // of the server, nil while it is down
	url      string                  // of a proxy, which keeps its port when the server gets another
	receiver *receiverProcess
	watcher  *watcherProcess // of all segments, from the beginning
	lister   *watcherProcess // begins anew FROM START every few rounds
	listing  string          // the trigger that does
	marked   bool
	kills    map[string]int
}

// TestKillLiving kills server, watchers and receiver at random while contacts are written and windows run out. After each round
// what they hold equals the members, each contact has entered and left in turns, and watcher and receiver have the same
// transitions. `make faults TEST=kill-living` runs more rounds.
func TestKillLiving(t *testing.T) {
	if os.Getenv(asReceiver) != "" {
		t.Fatal(serveAsReceiver())
	}
	if testing.Short() {
		t.Skip("SKIPPED: -short: kills processes")
	}
	rounds, err := strconv.Atoi(os.Getenv("MUSTER_KILL_LIVING"))
	if err != nil {
		rounds = 3
	}
	seed := testseed.Draw(t)
	k := startKillRun(t, rand.New(rand.NewPCG(seed, 0)))
	for round := range rounds {
		if round%3 == 0 {
			k.listAnew(round)
		}
		k.writeAndKill(round)
		k.settle(round)
		if round%2 == 1 { // an erasure writes images of the id's group and of the catalog, and cuts their logs
			k.must(fmt.Sprintf("UPSERT CONTACT 'image%d'; DELETE CONTACT 'image%[1]d' NOW", round))
		}
	}
	time.Sleep(longestKilledWindow)
	k.settle(rounds)
	if files, _ := filepath.Glob(filepath.Join(k.dir, "*", "feed", "*", "*")); len(files) == 0 {
		t.Error("no feed has a file")
	}
	for segment := range killedSegments {
		t.Logf("%s: %d transitions", segment, k.watcher.of(segment).count)
	}
	t.Logf("%d rounds, kills %v, %d transitions came again", rounds, k.kills, k.receiver.repeats)
}

func startKillRun(t *testing.T, r *rand.Rand) *killRun {
	k := &killRun{T: t, rand: r, dir: t.TempDir(), receiver: startReceiver(t), kills: map[string]int{}}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		target := k.target.Load()
		if target == nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		forward := httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, ErrorLog: log.New(io.Discard, "", 0)}
		http.NewResponseController(w).EnableFullDuplex() // else the first flush may close the body while it is forwarded
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	k.url = proxy.URL
	t.Setenv("MUSTER_TRIGGER_HOSTS", k.receiver.host)
	k.startServer()
	k.must("CREATE BASE shop WITH (spread = 4); CREATE EVENT visit; CREATE EVENT buy (amount INT); UPSERT CONTACT 'mark' SET score = 0, marked = FALSE")
	for name, condition := range killedSegments {
		k.must(fmt.Sprintf("CREATE LIVE SEGMENT %s AS marked OR (%s)", name, condition))
		k.must(fmt.Sprintf("CREATE TRIGGER %s ON SEGMENT %[1]s POST 'http://%s' WITH (fields = (score))", name, k.receiver.host))
	}
	// Nobody follows this segment. Its long ids fill blocks, without which a feed has no files.
	k.must("CREATE ATTRIBUTE filler INT; CREATE LIVE SEGMENT filled AS filler = 1")
	for i := range 64 {
		k.must(fmt.Sprintf("UPSERT CONTACT '%01000d' SET filler = 0", i))
	}
	triggers, err := csv.NewReader(strings.NewReader(k.must("SHOW TRIGGERS"))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	position := slices.Index(triggers[0], "position")
	k.watcher = startWatcher(t, k.url, triggers[len(triggers)-1][position])
	for range 200 {
		k.must(randomLiveWrite(r))
	}
	return k
}

func (k *killRun) startServer() {
	k.server = startProcess(k.T, k.dir)
	target, _ := url.Parse(k.server.URL)
	k.target.Store(target)
}

func (k *killRun) must(statements string) string {
	k.Helper()
	var out, notes strings.Builder
	if run(k.Context(), []string{"query", "--url", k.url, "--base", "shop", "--format", "csv", "-c", statements}, streams{out: &out, err: &notes}) != exitOK {
		k.Fatalf("%s: %s", statements, notes.String())
	}
	return out.String()
}

// listAnew has a watcher and a trigger begin with the members. The trigger sends them one by one, so that kills fall among them.
func (k *killRun) listAnew(round int) {
	if k.lister != nil {
		k.lister.kill()
		k.must("DROP TRIGGER " + k.listing)
	}
	k.lister, k.listing = startWatcher(k.T, k.url, ""), fmt.Sprint("listing", round)
	k.must(fmt.Sprintf("CREATE TRIGGER %s ON SEGMENT high POST 'http://%s' WITH (batch = 1); RESUME TRIGGER %[1]s FROM START", k.listing, k.receiver.host))
}

func randomLiveWrite(r *rand.Rand) string {
	id := fmt.Sprintf("'c%d'", r.IntN(100))
	switch r.IntN(11) {
	case 0:
		return "DELETE CONTACT " + id
	case 1:
		return "DELETE FROM buy WHERE contact = " + id
	case 2, 3:
		return fmt.Sprintf("TRACK visit FOR %s AT now() - %dms", id, 1+r.IntN(1200))
	case 4, 5:
		return fmt.Sprintf("TRACK buy FOR %s (amount = %d)", id, r.IntN(10))
	case 6:
		return "UPDATE contacts SET filler = 1 - filler WHERE filler >= 0"
	}
	return fmt.Sprintf("UPSERT CONTACT %s SET score = %d", id, r.IntN(10))
}

// writeAndKill kills one kind of process for certain, and each other by chance. Writes that fail may be in or not.
func (k *killRun) writeAndKill(round int) {
	var writer sync.WaitGroup
	var stop atomic.Bool
	defer writer.Wait()
	defer stop.Store(true)
	r := rand.New(rand.NewPCG(k.rand.Uint64(), 0))
	writer.Go(func() {
		for ; !stop.Load(); time.Sleep(3 * time.Millisecond) {
			if res, err := http.Post(k.url+"/v1/query?base=shop", "text/plain", strings.NewReader(randomLiveWrite(r))); err == nil {
				io.Copy(io.Discard, res.Body)
				res.Body.Close()
			}
		}
	})
	victims := []string{"server", "watcher", "receiver"}
	for _, i := range k.rand.Perm(len(victims)) {
		if i != round%len(victims) && k.rand.IntN(2) == 0 {
			continue
		}
		time.Sleep(time.Duration(k.rand.IntN(200)) * time.Millisecond)
		switch k.kills[victims[i]]++; victims[i] {
		case "server":
			k.target.Store(nil)
			k.server.Kill()
			k.startServer()
		case "watcher":
			k.watcher.restart()
			k.lister.restart()
		case "receiver":
			k.receiver.restart()
		}
	}
}

// settle waits until all agree, twice. In between one contact enters or leaves all segments: who has that has all writes before it.
func (k *killRun) settle(round int) {
	k.agree(round)
	k.marked = !k.marked
	k.must(fmt.Sprint("UPSERT CONTACT 'mark' SET marked = ", k.marked))
	k.agree(round)
}

func (k *killRun) agree(round int) {
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		difference := k.difference()
		if difference == "" {
			return
		}
		if time.Now().After(end) {
			k.Fatalf("round %d: %s\n%s", round, difference, k.must("SHOW TRIGGERS"))
		}
	}
}

func (k *killRun) difference() string {
	k.watcher.follow()
	k.lister.follow()
	k.receiver.read()
	for segment := range killedSegments {
		watched, received := k.watcher.of(segment), k.receiver.of(segment)
		if watched.digest != received.digest {
			return fmt.Sprintf("of %s the watcher has %d transitions and the receiver %d, or others", segment, watched.count, received.count)
		}
		holders := map[string]*heldMembers{"watcher": watched, "receiver": received, "watcher FROM START": k.lister.of(segment)}
		if segment == "high" {
			holders["receiver FROM START"] = k.receiver.of(k.listing)
		}
		want := strings.Fields(k.must("SELECT id FROM contacts WHERE IN SEGMENT " + segment))[1:]
		slices.Sort(want)
		for who, held := range holders {
			if got := slices.Sorted(maps.Keys(held.members)); !slices.Equal(got, want) {
				return fmt.Sprintf("of %s the %s holds\n%v, and the members are\n%v", segment, who, got, want)
			}
		}
	}
	return ""
}
