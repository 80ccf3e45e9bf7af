package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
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

// upgrading is a server with several bases of data format 15. Each is frozen until its test lets the upgrade begin.
type upgrading struct {
	*restoring
	keys map[string]string // of each base's source
}

func newUpgrading(t *testing.T) *upgrading {
	return &upgrading{newRestoringAtVersion11(t), map[string]string{}}
}

// create makes a base in which a, b and c have addresses of their own, and plays a history in it.
func (f *upgrading) create(base, history string) {
	f.do("CREATE BASE " + base + " WITH (spread = 1)")
	f.play(base, "CREATE ATTRIBUTE email TEXT; CREATE ATTRIBUTE ok BOOL")
	f.play(base, "INSERT INTO contacts (id, email, ok) VALUES ('a', 'a@x.example', TRUE), ('b', 'b@x.example', TRUE), ('c', 'c@x.example', TRUE)")
	f.play(base, "CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	created := f.play(base, "CREATE SOURCE grid WEBHOOK INTO mail (contact BY email = email) WITH (preset = sendgrid)")
	f.keys[base] = regexp.MustCompile(`ms\w_[\w-]+`).FindString(created)
	f.play(base, history+"; ALTER BASE "+base+" WITH (frozen = true)")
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
	request.Header.Set("Authorization", "Bearer "+f.keys[base])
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
		sch := f.schemaOf(base)
		return f.node.Tables(sch).Table(sch.Refusals(tables.CommonRefusals)).IsUpgraded()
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
		f.create(fmt.Sprint("during", i), c.before)
		f.create(fmt.Sprint("after", i), c.before)
	}
	f.finalize()
	for i, c := range cases {
		release := f.begin(fmt.Sprint("during", i))
		f.play(fmt.Sprint("during", i), c.later)
		release()
		f.begin(fmt.Sprint("after", i))()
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
	during, after := newUpgrading(t).outcomes(cases)
	for i, c := range all {
		if during[i] != c.reachable || after[i] != c.reachable {
			t.Errorf("%q, and then %q: during the upgrade that leaves %q, and after it %q; want %q", c.before, c.later, during[i], after[i], c.reachable)
		}
	}
}

func TestWritesMeanTheSameDuringAnUpgrade(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var cases []upgradeCase
	for range testseed.Rounds(60) {
		addresses := map[string]string{"a": "a", "b": "b"}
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
		cases = append(cases, upgradeCase{before: draw(5), later: draw(3)})
	}
	during, after := newUpgrading(t).outcomes(cases)
	for i, c := range cases {
		if during[i] != after[i] {
			t.Errorf("%q, and then %q: during the upgrade that leaves %q, but after it %q", c.before, c.later, during[i], after[i])
		}
	}
}

func TestMergeWaitsForTheUpgradeOfItsSourcesEvents(t *testing.T) {
	f := newUpgrading(t)
	f.create("old", "post unsubscribe a; move a new")
	f.finalize()
	time.AfterFunc(200*time.Millisecond, f.begin("old"))
	f.play("old", "MERGE CONTACT 'a' INTO 'b'")
	if got := f.reachable("old"); got != "c" {
		t.Errorf("%q are reachable; want c", got)
	}
}

// The first release of format 16 stored all rows of persons before those of addresses, and could be killed between them.
func TestHalfConvertedRefusalsAreCompleted(t *testing.T) {
	const history = "post unsubscribe a; move a b; UPSERT CONTACT 'd' SET email = 'c@x.example', ok = FALSE"
	f := newUpgrading(t)
	f.create("whole", history)
	f.create("half", history)
	f.finalize()
	f.begin("whole")()
	f.awaitUpgrade("whole")

	release := f.begin("half")
	whole, half := f.schemaOf("whole"), f.schemaOf("half")
	var persons tables.Change
	for key, choices := range f.node.Tables(whole).Table(whole.Refusals("mail")).AllChoices() {
		if choices.OfPerson {
			persons.Rows = append(persons.Rows, choices.Row(key))
		}
	}
	_, err := f.node.ChangeRows(f.Context(), half.Base, half.Refusals("mail"), &persons)
	f.check(err)
	release()
	f.awaitUpgrade("half")
	if got := f.reachable("half"); got != "" {
		t.Errorf("%q are reachable; want nobody", got)
	}
}

func TestChannelAfterTheUpgradeKnowsEarlierBounces(t *testing.T) {
	f := newUpgrading(t)
	f.create("old", "post bounce a b; move b corrected; UNSUBSCRIBE CONTACT 'c' FROM mail REASON 'bounced'")
	f.finalize()
	f.begin("old")()
	if got := f.play("old", "CREATE CHANNEL offers ADDRESS email CONSENT (ok); SELECT id FROM contacts WHERE NOT REACHABLE BY offers"); strings.TrimSpace(got) != "a" {
		t.Errorf("the new channel does not reach %q; want a", got)
	}
}

// The old table has neither the address of an event, nor a SUBSCRIBE that a bounce has followed.
func TestKnownIssueUpgradeBlocksAMovedSubscriber(t *testing.T) {
	testseed.SkipIfQuick(t)
	_, after := newUpgrading(t).outcomes([]upgradeCase{
		{before: "post unsubscribe a b; SUBSCRIBE CONTACT 'a' TO mail; move a new; move b other"},
		{before: "post unsubscribe a; SUBSCRIBE CONTACT 'a' TO mail; post bounce a; move a new"},
	})
	fixture.KnownIssue(t, after[0], "a c", "c")
	fixture.KnownIssue(t, after[1], "a b c", "b c")
}
