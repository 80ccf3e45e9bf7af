package scenario_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// triggered is a base on disk with the live segment adult, and a receiver on loopback that the node may post to.
type triggered struct {
	*testing.T
	s      *api.Session
	node   *node.Node
	cfg    node.Config
	post   string // ON SEGMENT adult POST '…'
	reject atomic.Bool
	busy   atomic.Pointer[func(contact string) bool] // asked about the first contact of a request; true answers 503

	receiver *fixture.Receiver

	mu       sync.Mutex
	received []string
	from     string   // of the last request
	keys     []string // of all transitions that were received
}

func newTriggered(t *testing.T) *triggered { return newTriggeredWithClock(t, nil) }

func newTriggeredWithClock(t *testing.T, clock func() int64) *triggered {
	f := &triggered{T: t}
	f.receiver = fixture.NewReceiver(t, f.ServeHTTP)
	f.cfg, f.post = node.Config{Dir: t.TempDir(), TriggerGuard: f.receiver.Guard, Clock: clock}, " ON SEGMENT adult POST '"+f.receiver.URL+"/token'"
	f.open()
	t.Cleanup(f.close)
	f.do("CREATE BASE shop WITH (spread = 4); UPSERT CONTACT 'old' SET age = 70, score = 1; CREATE LIVE SEGMENT adult AS age >= 18")
	return f
}

func (f *triggered) open() {
	f.node = fixture.OpenNode(f, f.cfg)
	f.s = api.New(f.node, api.Config{}).Local()
}

func (f *triggered) close() {
	if err := f.node.Close(context.Background()); err != nil {
		f.Error(err)
	}
}

func (f *triggered) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Data struct {
			From        string
			Transitions []struct {
				Key, Contact, Transition string
				Initial                  bool
				Fields                   json.RawMessage
			}
		}
	}
	if json.NewDecoder(r.Body).Decode(&body) != nil || f.reject.Load() {
		w.WriteHeader(http.StatusUnprocessableEntity)
		return
	}
	if busy := f.busy.Load(); busy != nil && (*busy)(body.Data.Transitions[0].Contact) {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.from = body.Data.From
	for _, t := range body.Data.Transitions {
		if t.Initial {
			t.Transition = "member"
		}
		f.received = append(f.received, fmt.Sprintf("%s:%s%s", t.Contact, t.Transition, []byte(t.Fields)))
		f.keys = append(f.keys, t.Key)
	}
}

func (f *triggered) do(statements string) (answer string) {
	f.Helper()
	for text := range strings.SplitSeq(statements, "; ") {
		answer = mustDo(f.T, f.s, text)
	}
	return answer
}

// shows waits until SHOW TRIGGERS has a text.
func (f *triggered) shows(text string) {
	f.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		got := f.do("SHOW TRIGGERS")
		if strings.Contains(got, "token") || strings.Contains(got, "whsec") || time.Now().After(end) {
			f.Fatalf("SHOW TRIGGERS has a secret, or never %q:\n%s", text, got)
		}
		if strings.Contains(got, text) {
			return
		}
	}
}

// receives waits until so many transitions are delivered in all, and compares those since the last call.
func (f *triggered) receives(delivered int, want ...string) (from string) {
	f.Helper()
	f.shows(fmt.Sprintf("active | %d | 0 |", delivered))
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.received, want) {
		f.Fatalf("received %q, want %q", f.received, want)
	}
	f.received = nil
	return f.from
}

func TestTriggerDelivers(t *testing.T) {
	f := newTriggered(t)
	answer := f.do("CREATE TRIGGER t" + f.post + " WITH (fields = (score))")
	f.do("UPSERT CONTACT 'a' SET age = 20, score = 5")
	from := f.receives(1, `a:entered{"score":5}`)
	f.do("PAUSE TRIGGER t; UPSERT CONTACT 'a' SET age = 2; ALTER ATTRIBUTE score TYPE TEXT")
	f.close()
	f.open()
	f.shows("paused | 1 |")
	f.do("RESUME TRIGGER t")
	f.receives(2, `a:left{"score":"5"}`)
	f.do("CREATE OR REPLACE TRIGGER t" + strings.Replace(f.post, "POST", "ENTERED POST", 1) + "; RESUME TRIGGER t FROM '" + from + "'")
	f.receives(3, "a:entered")
	f.do("RENAME SEGMENT adult TO grown; RESUME TRIGGER t FROM START")
	f.receives(4, "old:member")
	f.do("CREATE OR REPLACE LIVE SEGMENT grown AS age < 18")
	f.receives(5, "a:entered")
	if kept := f.node.Catalog().Trigger(1, "t").Secret; !strings.HasSuffix(answer, " "+kept) {
		t.Errorf("the secret is %s after %q", kept, answer)
	}
	if f.do("DROP BASE shop"); len(f.node.Catalog().AllTriggers()) > 0 {
		t.Error("the trigger outlives its base")
	}
}

func TestTriggerParksAndErases(t *testing.T) {
	f := newTriggered(t)
	f.reject.Store(true)
	f.do("CREATE TRIGGER t" + f.post + " WITH (retry = 1ms); UPSERT CONTACT 'dropped' SET age = 20")
	f.shows("| 0 | 1 |")
	f.do("DROP PARKED OF TRIGGER t; UPSERT CONTACT 'a' SET age = 20; UPSERT CONTACT 'erased-id' SET age = 20")
	f.shows("| 0 | 2 |")
	if f.do("DELETE CONTACT 'erased-id' NOW"); found(t, f.cfg.Dir, []byte("erased-id")) != nil {
		t.Errorf("the id is still in %v", found(t, f.cfg.Dir, []byte("erased-id")))
	}
	f.close()
	f.open()
	if got := f.do("SHOW PARKED OF TRIGGER t"); !strings.Contains(got, "a | entered") || !strings.Contains(got, "answered 422") {
		t.Errorf("parked is %s", got)
	}
	f.reject.Store(false)
	f.do("RESEND PARKED OF TRIGGER t")
	f.receives(1, "a:entered")
	f.do("DELETE CONTACT 'a' NOW")
	f.receives(2, "a:left")
}

func TestTriggerRefusals(t *testing.T) {
	f := newTriggered(t)
	f.do("CREATE TRIGGER remind" + f.post + " WITH (fields = (score)); CREATE SEGMENT plain AS age > 1; CREATE LIVE SEGMENT other AS age > 1")
	const used = `is used by the trigger "remind"`
	create, on := "CREATE TRIGGER t"+f.post, func(segment string) string { return strings.Replace(f.post, "adult", segment, 1) }
	for _, c := range [][2]string{
		{"DROP SEGMENT adult", used}, {"CREATE OR REPLACE STATIC SEGMENT adult ('old')", "would discard its history"},
		{"CREATE OR REPLACE WATERFALL adult AS a: age > 1, b", "adult"}, {"DROP ATTRIBUTE score", used},
		{"CREATE TRIGGER remind" + f.post, "already"}, {"CREATE OR REPLACE TRIGGER remind" + on("other"), "another segment"},
		{"CREATE TRIGGER t" + on("plain"), "not a live segment"}, {strings.Replace(create, "http", "ftp", 1), "not a URL"},
		{create + " WITH (secret = '')", "whsec_"}, {create + " WITH (batch = 0)", "1 to 1000"}, {create + " WITH (retry = 1y)", "at most 30d"},
		{create + " WITH (fields = (scor))", "no attribute scor"}, {create + " WITH (fields = (age, age))", "twice"},
		{"PAUSE TRIGGER remnd", "no trigger remnd"}, {"RESUME TRIGGER remind FROM ''", "not a position"},
	} {
		_, err := do(f.s, c[0])
		if kind, msg := code(err); kind == diag.Internal || !strings.Contains(msg, c[1]) {
			t.Errorf("%s: %v, want %q", c[0], err, c[1])
		}
	}
	f.close()
	f.cfg.TriggerGuard = webhook.Guard{}
	f.open()
	if _, msg := code(f.s.Check(t.Context(), "shop", create).Err); !strings.Contains(msg, "--trigger-hosts 127.0.0.1:") {
		t.Errorf("without the option: %s", msg)
	}
	f.do("UPSERT CONTACT 'a' SET age = 20")
	f.shows("leads to a loopback address")
	f.do("DROP TRIGGER remind; DROP SEGMENT adult; DROP ATTRIBUTE score")
}

func TestErasureSparesOtherDeletedContacts(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newTriggered(t)
	f.do("DROP BASE shop; CREATE BASE shop WITH (spread = 1); UPSERT CONTACT 'deleted-id' SET age = 20; UPSERT CONTACT 'o' SET age = 20")
	f.do("CREATE LIVE SEGMENT adult AS age >= 18; CREATE TRIGGER t" + f.post + "; PAUSE TRIGGER t")
	f.do("DELETE CONTACT 'deleted-id'; DELETE CONTACT 'o' NOW; RESUME TRIGGER t")
	f.receives(1, "deleted-id:left")
	f.shows("| 1 | both |")
	f.do("DELETE CONTACT 'deleted-id' NOW")
	if files := found(t, f.cfg.Dir, []byte("deleted-id")); files != nil {
		t.Errorf("the id is still in %v", files)
	}
}

func TestRecoverDropsTriggersThatLackSomething(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node many times")
	}
	t.Parallel()
	for _, drop := range []string{"DROP ATTRIBUTE score", "DROP SEGMENT adult; DROP ATTRIBUTE age"} {
		f := newTriggered(t)
		f.do("CREATE TRIGGER t" + f.post + " WITH (fields = (score))")
		f.do("CREATE LIVE SEGMENT other AS id = 'x'; CREATE TRIGGER kept" + strings.Replace(f.post, "adult", "other", 1))
		f.close()
		backup := copied(t, f.cfg.Dir)
		f.open()
		f.do("DROP TRIGGER t; " + drop)
		f.close()
		put(t, f.cfg.Dir, backup, "meta")
		f.cfg.Recover = true
		f.open()
		f.do("CREATE ATTRIBUTE later INT")
		if lost := fmt.Sprint(f.node.Notes()); len(f.node.Catalog().AllTriggers()) != 1 || !strings.Contains(lost, "trigger t was dropped") {
			t.Errorf("after %s the losses are %s, and the triggers %s", drop, lost, f.do("SHOW TRIGGERS"))
		}
	}
}

func TestSubscriptionFollowsItsFields(t *testing.T) {
	f := newTriggered(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	sch, _ := f.node.Catalog().Base("shop")
	score, _ := sch.Attr("score")
	sub, err := f.node.Subscribe(ctx, sch, node.SubscribeOptions{Segments: []schema.SegmentID{sch.Segments[0].ID}, Fields: []schema.AttrID{score.ID, schema.AttrIDOf}})
	if err != nil {
		t.Fatal(err)
	}
	defer sub.Close()
	f.do("UPSERT CONTACT 'a' SET score = 1.5; ALTER ATTRIBUTE score TYPE TEXT; RENAME ATTRIBUTE score TO grade; UPSERT CONTACT 'a' SET age = 20, grade = 'x'")
	if got, err := sub.Next(ctx, 1); err != nil || got[0].Fields[0].S != "x" {
		t.Errorf("after two changes of type: %+v, %v", got, err)
	}
	f.do("DROP ATTRIBUTE grade; DELETE CONTACT 'a'")
	if _, err := sub.Next(ctx, 1); err == nil || !strings.Contains(err.Error(), "attribute grade was dropped") {
		t.Errorf("after the drop: %v", err)
	}
}

func TestPausedTriggerKeepsItsPlace(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.close()
	f.cfg.FeedBytes = 4 << 10
	f.open()
	manyContacts(t, f.s, 400)
	for i := range 8 {
		f.do(fmt.Sprintf("CREATE LIVE SEGMENT busy%d AS n < 200 - %[1]d", i))
	}
	f.do("CREATE TRIGGER t" + f.post + "; PAUSE TRIGGER t")
	f.do("UPDATE contacts SET age = 20 WHERE n < 400") // more than an equal share
	flood := func(update string, times int) { f.do(strings.Repeat(update+"; ", times) + "COUNT") }
	flood("UPDATE contacts SET n = 399 - n WHERE n < 400", 4)
	f.close()
	f.open()
	flood("UPDATE contacts SET n = 399 - n WHERE n < 400", 4)
	f.do("RESUME TRIGGER t")
	f.shows("active | 400 | 0 |")

	f.do("PAUSE TRIGGER t")
	flood("UPDATE contacts SET age = 30 - age WHERE n < 400", 10) // more than its own bound
	_, err := do(f.s, "RESUME TRIGGER t")
	if refusal, ok := errors.AsType[*diag.Error](err); !ok || refusal.Code != diag.PositionExpired || !strings.Contains(refusal.Hint, "FROM NOW sends nothing twice") {
		t.Errorf("resuming beyond the bound: %v", err)
	}
}
