package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// upgrading is a recorded server with bases of data format 15. Each is frozen until its test lets the upgrade begin.
//
// A base began with the reachable contacts a, b and c, who have the addresses a@x.example and so on, with the channel mail on the
// attributes email and ok, and with the source grid of SendGrid. Then history N of the notes was played in the bases duringN and afterN.
type upgrading struct {
	*restoring
	notes map[string]string
}

func newUpgrading(t *testing.T, name string) *upgrading {
	f, notes := newUpgraded(t, name)
	return &upgrading{f, notes}
}

// basesAfter returns the two bases of a number, which must have the given history.
func (f *upgrading) basesAfter(number int, history string) (during, after string) {
	f.Helper()
	if recorded, exists := f.notes[fmt.Sprint("history ", number)]; !exists || recorded != history {
		f.Fatalf("history %d is %q, not %q", number, recorded, history)
	}
	return fmt.Sprint("during", number), fmt.Sprint("after", number)
}

// play runs steps a second apart, and returns the last answer. Besides statements there are "move ID NAME", which gives a contact the
// address NAME@x.example, and "post EVENT NAME…", which is a request of SendGrid about such addresses.
func (f *upgrading) play(base, steps string) (answer string) {
	f.Helper()
	for step := range strings.SplitSeq(steps, ";") {
		f.pass(time.Second)
		switch words := strings.Fields(step); {
		case len(words) == 0:
		case words[0] == "post":
			f.post(base, words[1], words[2:])
		case words[0] == "move":
			f.play(base, fmt.Sprintf("UPSERT CONTACT '%s' SET email = '%s@x.example'", words[1], words[2]))
		default:
			var to answers
			if _, err := f.s.Query(f.Context(), api.Request{Base: base, Text: step}, &to); err != nil {
				f.Fatalf("%s: %s: %v", base, step, err)
			}
			answer = to.String()
		}
	}
	return answer
}

func (f *upgrading) post(base, event string, names []string) {
	var records []string
	for _, name := range names {
		records = append(records, fmt.Sprintf(`{"event": %q, "email": "%s@x.example", "timestamp": %d, "sg_event_id": "%[2]s%[3]d"}`, event, name, f.now.Load()/1000))
	}
	request := httptest.NewRequest(http.MethodPost, "http://127.0.0.1/v1/sources/grid", strings.NewReader("["+strings.Join(records, ",")+"]"))
	request.Header.Set("Authorization", "Bearer "+f.notes["key of "+base])
	request.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	httpd.New(f.s.Service, httpd.Config{}).ServeHTTP(response, request)
	if response.Code != http.StatusOK {
		f.Fatal(response.Code, response.Body)
	}
}

// begin thaws a base, and holds its upgrade until release is called.
func (f *upgrading) begin(base string) (release func()) {
	release = sync.OnceFunc(node.LockUpgrade(f.node, f.schemaOf(base).Base))
	f.Cleanup(release)
	f.play(base, "ALTER BASE "+base+" WITH (frozen = false)")
	return release
}

func (f *upgrading) reachable(base string) string {
	return strings.Join(strings.Fields(f.play(base, "SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id")), " ")
}

func (f *mailing) schemaOf(base string) *schema.Schema {
	sch, exists := f.node.Catalog().Base(base)
	if !exists {
		f.Fatalf("there is no base %s", base)
	}
	return sch
}

func (f *mailing) awaitUpgrade(base string) {
	f.Helper()
	isUpgraded := func() bool {
		facts := f.node.Tables(f.schemaOf(base)).Facts()
		return facts.IsComplete() && !strings.Contains(facts.Progress(), "stale")
	}
	if !fixture.Eventually(isUpgraded) {
		f.Fatalf("the refusals of %s are not upgraded", base)
	}
}

// upgradeCase has the steps under the older release, and under this one.
type upgradeCase struct{ before, later string }

// outcomes returns who is reachable in each case: if the later steps come during the upgrade, and if they come after it.
func (f *upgrading) outcomes(cases []upgradeCase) (during, after []string) {
	for i, c := range cases {
		first, second := f.basesAfter(i, c.before)
		release := f.begin(first)
		f.play(first, c.later)
		release()
		f.begin(second)()
	}
	for i, c := range cases {
		f.awaitUpgrade(fmt.Sprint("during", i))
		f.awaitUpgrade(fmt.Sprint("after", i))
		f.play(fmt.Sprint("after", i), c.later)
		during = append(during, f.reachable(fmt.Sprint("during", i)))
		after = append(after, f.reachable(fmt.Sprint("after", i)))
	}
	return during, after
}

func TestUpgradeFindsThePersonsOfRefusals(t *testing.T) {
	testseed.SkipIfQuick(t)
	const (
		leaves  = "UNSUBSCRIBE CONTACT 'a' FROM mail;"
		returns = "SUBSCRIBE CONTACT 'a' TO mail;"
	)
	all := []struct{ before, later, reachable string }{
		{"post unsubscribe a b;" + returns + "move a new", "", "a c"},
		{"post unsubscribe a b;" + returns + "move a new", "move b other", "a c"},
		{"post unsubscribe a b; move a new", "", "c"},
		{"move b a; post unsubscribe a; move a new", "", "c"},
		{"post unsubscribe a; move a new; move c a", "", "b"},
		{"post unsubscribe a; move a new", returns + "move a third", "a b c"},
		{"post unsubscribe a; move a new;" + returns, "move a third", "a b c"},
		{"post unsubscribe a", "move a b; move a new", "b c"},
		{"post unsubscribe a;" + returns + "move a new", "post bounce new; move a third", "a b c"},
		{"post bounce a; move a new", "", "a b c"},
		{leaves, "move a new", "b c"},
		{leaves + "SUBSCRIBE ADDRESS 'new@x.example' TO mail", "move a new", "b c"},
		{leaves, "MERGE CONTACT 'a' INTO 'b'", "c"},
		{"", "post unsubscribe a; move a new; CREATE EVENT bye WITH (role = unsubscribed); TRACK bye FOR 'b'", "c"},
		{"move b a; UPSERT CONTACT 'b' SET ok = FALSE", "", "c"},
		{"move b a; UPSERT CONTACT 'b' SET ok = FALSE;" + returns, "UPSERT CONTACT 'b' SET ok = FALSE", "a c"},
		{"TRACK bye FOR 'a'; ALTER EVENT bye WITH (role = unsubscribed)", "", "a b c"},
	}
	var cases []upgradeCase
	for _, c := range all {
		cases = append(cases, upgradeCase{c.before, c.later})
	}
	during, after := newUpgrading(t, "15-refusals-of-persons").outcomes(cases)
	for i, c := range all {
		if during[i] != c.reachable || after[i] != c.reachable {
			t.Errorf("%q, and then %q: during the upgrade that leaves %q, and after it %q; want %q", c.before, c.later, during[i], after[i], c.reachable)
		}
	}
}

// The recorded histories are five steps of the kinds that the test draws.
func TestWritesMeanTheSameDuringAnUpgrade(t *testing.T) {
	const recorded = 60
	f := newUpgrading(t, "15-refusals-random")
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var cases []upgradeCase
	for i := range min(testseed.Rounds(recorded), recorded) {
		before := f.notes[fmt.Sprint("history ", i)]
		addresses := map[string]string{}
		for _, id := range []string{"a", "b"} {
			addresses[id] = id + strings.Repeat("x", strings.Count(before, "move "+id))
		}
		draw := func(count int) (steps string) {
			for range count {
				id := []string{"a", "b"}[random.IntN(2)]
				if random.IntN(3) == 0 {
					addresses[id] += "x"
					steps += "move " + id + " " + addresses[id] + ";"
					continue
				}
				choices := []string{
					"post unsubscribe " + addresses["a"] + " " + addresses["b"], "post spamreport " + addresses[id], "post bounce " + addresses[id],
					"UNSUBSCRIBE CONTACT '" + id + "' FROM mail", "SUBSCRIBE CONTACT '" + id + "' TO mail",
					"SUBSCRIBE ADDRESS '" + addresses[id] + "@x.example' TO mail", "UPDATE contacts SET ok = NOT ok WHERE id = '" + id + "'",
				}
				steps += choices[random.IntN(len(choices))] + ";"
			}
			return steps
		}
		cases = append(cases, upgradeCase{before: before, later: draw(3)})
	}
	during, after := f.outcomes(cases)
	for i, c := range cases {
		if during[i] != after[i] {
			t.Errorf("%q, and then %q: during the upgrade that leaves %q, but after it %q", c.before, c.later, during[i], after[i])
		}
	}
}

func TestMergeWaitsForTheUpgradeOfItsSourcesEvents(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newUpgrading(t, "15-refusals-special")
	old, _ := f.basesAfter(0, "post unsubscribe a; move a new")
	time.AfterFunc(200*time.Millisecond, f.begin(old))
	f.play(old, "MERGE CONTACT 'a' INTO 'b'")
	if got := f.reachable(old); got != "c" {
		t.Errorf("%q are reachable; want c", got)
	}
}

// The first release of format 16 stored all rows of persons before those of addresses, and could be killed between them.
func TestHalfConvertedRefusalsAreCompleted(t *testing.T) {
	testseed.SkipIfQuick(t)
	const history = "post unsubscribe a; move a b; UPSERT CONTACT 'd' SET email = 'c@x.example', ok = FALSE"
	f := &upgrading{restoring: newRestoring(t)}
	f.cfg.ManualFinalize = true // so the tables keep the form of format 16
	f.notes = f.upgrade("15-refusals-special").Notes
	wholeName, halfName := f.basesAfter(1, history)
	f.begin(wholeName)()
	isUpgraded := func() bool {
		sch := f.schemaOf(wholeName)
		return f.node.Tables(sch).Table(sch.Refusals(tables.CommonRefusals)).IsUpgraded()
	}
	if !fixture.Eventually(isUpgraded) {
		t.Fatal("the refusals are not upgraded")
	}

	release := f.begin(halfName)
	whole, half := f.schemaOf(wholeName), f.schemaOf(halfName)
	var persons tables.Change
	for key, choices := range f.node.Tables(whole).Table(whole.Refusals("mail")).AllChoices() {
		if choices.OfPerson {
			persons.Rows = append(persons.Rows, choices.Row(key))
		}
	}
	_, err := f.node.ChangeRows(f.Context(), half.Base, half.Refusals("mail"), &persons)
	f.check(err)
	release()
	f.cfg.ManualFinalize = false
	f.restart()
	f.awaitUpgrade(halfName)
	if got := f.reachable(halfName); got != "" {
		t.Errorf("%q are reachable; want nobody", got)
	}
}

func TestChannelAfterTheUpgradeKnowsEarlierBounces(t *testing.T) {
	f := newUpgrading(t, "15-refusals-special")
	old, _ := f.basesAfter(2, "post bounce a b; move b corrected; UNSUBSCRIBE CONTACT 'c' FROM mail REASON 'bounced'")
	f.begin(old)()
	if got := f.play(old, "CREATE CHANNEL offers ADDRESS email CONSENT (ok); SELECT id FROM contacts WHERE NOT REACHABLE BY offers"); strings.TrimSpace(got) != "a" {
		t.Errorf("the new channel does not reach %q; want a", got)
	}
}

// The old table has neither the address of an event, nor a SUBSCRIBE that a bounce has followed.
func TestKnownIssueUpgradeBlocksAMovedSubscriber(t *testing.T) {
	testseed.SkipIfQuick(t)
	_, after := newUpgrading(t, "15-refusals-of-moved-subscribers").outcomes([]upgradeCase{
		{before: "post unsubscribe a b; SUBSCRIBE CONTACT 'a' TO mail; move a new; move b other"},
		{before: "post unsubscribe a; SUBSCRIBE CONTACT 'a' TO mail; post bounce a; move a new"},
	})
	fixture.KnownIssue(t, after[0], "a c", "c")
	fixture.KnownIssue(t, after[1], "a b c", "b c")
}
