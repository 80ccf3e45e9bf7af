package scenario_test

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/clustertest/served"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/storage/testseed"
)

var (
	upgradedHistories = flag.Int("upgraded-histories", 100, "how many histories of choices to write before the upgrade")
	oldProgram        = flag.String("upgraded-from", "", "the program of 0.3.0, which then writes these histories")
)

// lawHistories has the steps of each history by its prefix.
type lawHistories map[string][]lawStep

// writeByOldWriter plays histories while the cluster is at the version of 0.3.0. It leaves only the steps that have succeeded.
func writeByOldWriter(f *restoring, histories lawHistories) (reached []string) {
	f.upgrade("15-withdrawal")
	b := newLawBase(f, "laws")
	for prefix, steps := range testseed.InOrder(histories) {
		histories[prefix] = b.play(prefix, steps)
	}
	reached = b.reached("")
	b.must("", "ALTER BASE laws WITH (frozen = true)") // so that only the test converts it
	return reached
}

// oldServer is a process of oldProgram.
type oldServer struct {
	*testing.T
	*served.Process
}

// post returns false if the server rejects the request.
func (s oldServer) post(path, key, body string) (answer string, isTaken bool) {
	r, _ := http.NewRequestWithContext(s.Context(), http.MethodPost, s.URL+path, strings.NewReader(body))
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		s.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusInternalServerError {
		s.Fatalf("%s: %v %s", body, err, text)
	}
	return string(text), response.StatusCode == http.StatusOK
}

func (s oldServer) try(statements string) (answer string, isTaken bool) {
	for statement := range strings.SplitSeq(statements, ";") {
		answer, isTaken = s.post("/v1/query?format=csv&base=laws", "", statement)
		if !isTaken {
			break
		}
	}
	return answer, isTaken
}

func (s oldServer) must(statements string) string {
	answer, isTaken := s.try(statements)
	if !isTaken {
		s.Fatalf("%s: %s", statements, answer)
	}
	return answer
}

// take plays a step. A provider's report comes as SendGrid's webhook.
func (s oldServer) take(prefix string, step lawStep, sourceKey string) (isTaken bool) {
	if step.topic == "" {
		_, isTaken = s.try(strings.ReplaceAll(step.statement, "§", prefix))
		return isTaken
	}
	event := map[string]string{"leave": "group_unsubscribe", "join": "group_resubscribe"}[step.verb]
	const form = `[{"event":%q,"asm_group_id":%q,"contact_id":%q,"timestamp":%d}]`
	_, isTaken = s.post("/v1/sources/"+lawProvider, sourceKey, fmt.Sprintf(form, event, step.topic, prefix+step.id, time.Now().Unix()))
	return isTaken
}

// writeByOldProgram is writeByOldWriter on a real server of 0.3.0, which is killed at the end. The test's node then opens its folder.
func writeByOldProgram(f *restoring, histories lawHistories) (reached []string) {
	dir := f.TempDir()
	process, err := served.Serve(exec.Command(*oldProgram, "serve", "--data", dir, "--http", "127.0.0.1:0"))
	f.check(err)
	defer process.Kill()
	s := oldServer{f.T, process}
	s.must("CREATE BASE laws WITH (spread = 4);" + lawChannels)
	sourceKey := regexp.MustCompile(`ms[kt]_\w+`).FindString(s.must("CREATE SOURCE " + lawProvider + " WEBHOOK INTO mails WITH (preset = sendgrid)"))
	// A provider's times are whole seconds. So the histories advance together, and no two steps of one share a second.
	done := lawHistories{}
	for round, hasSteps := 0, true; hasSteps; round++ {
		hasSteps = false
		for prefix, steps := range testseed.InOrder(histories) {
			hasSteps = hasSteps || round < len(steps)
			if round < len(steps) && s.take(prefix, steps[round], sourceKey) {
				done[prefix] = append(done[prefix], steps[round])
			}
		}
		time.Sleep(time.Second)
	}
	maps.Copy(histories, done)
	if kinds := s.must("SELECT DISTINCT kind FROM channel_choices WHERE topic = 'news' ORDER BY kind"); !strings.Contains(kinds, "opt_in\nunsubscribe") {
		f.Fatalf("the provider's choices are of the kinds %q", kinds)
	}
	for _, channel := range lawChannelNames {
		for _, id := range strings.Fields(s.must("SELECT id FROM contacts WHERE REACHABLE BY " + channel))[1:] {
			reached = append(reached, channel+":"+id)
		}
	}
	s.must("ALTER BASE laws WITH (frozen = true)")
	process.Kill()
	f.cfg.Dir = dir
	f.now.Store(time.Now().UnixMilli())
	f.restart()
	return reached
}

// In 0.3.0, the false consent of contact 2 still blocks contact 4 at the end, although a merge has made its consent true.
var outdatedDecline = []lawStep{
	{statement: "UPSERT CONTACT '§2' SET email = '§a@x.example', ok = FALSE"},
	{statement: "UPSERT CONTACT '§1' SET email = '§a@x.example', ok = TRUE"},
	{statement: "MERGE CONTACT '§2' INTO '§4'"},
	{statement: "DELETE CONTACT '§2'"},
	{statement: "UPSERT CONTACT '§4' SET ok = NULL"},
	{statement: "MERGE CONTACT '§1' INTO '§4'"},
}

// The histories are written by the rules of 0.3.0. The conversion is then cut off after each of its pages, and the node restarted.
func TestUpgradeOfChoicesFreesNobody(t *testing.T) {
	testseed.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	histories := lawHistories{"outdated-": outdatedDecline}
	for n := range *upgradedHistories {
		histories[fmt.Sprint("h", n, "-")] = drawLawHistory(r)
	}
	write := writeByOldWriter
	if *oldProgram != "" {
		write = writeByOldProgram
	}
	f := newRestoring(t)
	f.cfg.ManualFinalize = true
	before := write(f, histories)
	if f.node.Catalog().ClusterVersion() >= catalog.VersionOfSafeDefaults {
		t.Fatal("the histories were not written by the old rules")
	}
	f.cfg.ManualFinalize = false
	f.restart()
	b := lawBase{f, "laws"}
	freesNobody := func(when string) (after []string) {
		after = b.reached("")
		for _, reached := range after {
			if !slices.Contains(before, reached) {
				_, id, _ := strings.Cut(reached, ":")
				t.Errorf("%s, %s has become reachable after %s", when, reached, describeSteps(histories[id[:len(id)-1]]))
			}
		}
		if t.Failed() {
			t.FailNow()
		}
		return after
	}
	errCut := errors.New("cut off")
	cuts := 0
	for ; ; cuts++ {
		commands := 0
		ctx := consent.WithSmallPages(t.Context(), consent.SmallPages{Size: len(histories) / 2, BeforeEach: func() error {
			if commands++; commands > 2 { // the first only marks the beginning
				return errCut
			}
			return nil
		}})
		if _, err := (consent.Observer{Node: f.node}).Settle(ctx, f.schemaOf("laws")); err == nil {
			break
		} else if !strings.Contains(err.Error(), errCut.Error()) || cuts > 200 {
			t.Fatal(err)
		}
		f.restart()
		freesNobody(fmt.Sprint("after cut ", cuts))
	}
	b.must("", "ALTER BASE laws WITH (frozen = false)")
	b.cachesFollowTheRules("after the upgrade")
	after := freesNobody("after the upgrade")
	if cuts == 0 || !f.node.Tables(f.schemaOf("laws")).Facts().IsComplete() {
		t.Errorf("the conversion was cut off %d times, or is not complete", cuts)
	}
	t.Logf("%d histories, %d cuts; %d of %d reachable are newly blocked", len(histories), cuts, len(before)-len(after), len(before))
}
