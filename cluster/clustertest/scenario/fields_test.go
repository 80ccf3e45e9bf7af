package scenario_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

const carts = "CREATE LOOKUP product (name TEXT) KEY sku; UPSERT LOOKUP product 'x' (name = 'Hat'); UPSERT LOOKUP product 'y' (name = 'Scarf'); " +
	"TRACK cart FOR 'a' AT now() - 2d (sku = 'z', amount = 100); TRACK cart FOR 'a' AT now() - 1h (sku = 'x', amount = 2); TRACK cart FOR 'a' (sku = 'y', amount = 3)"

func TestTriggerComputesFields(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.do(carts + "; CREATE LIST codes ('x'); CREATE SEGMENT plain AS age > 1; CREATE WATERFALL stage AS old: age > 60, young; CREATE LIVE SEGMENT other AS age > 1")
	const list = "score * $times AS big, last(cart).sku, sum(cart.amount WITHIN 1d) AS total, values(cart.product.name) AS items, " +
		"count(cart[sku IN LIST codes]) AS n, (IN SEGMENT plain AND IN SEGMENT stage.young AND ENTERED SEGMENT other WITHIN 1d) AS is_new"
	req := api.Request{Base: "shop", Text: "CREATE TRIGGER t" + f.post + " WITH (fields = (" + list + "))", Params: map[string]schema.Value{"times": {Kind: schema.KindInt, I: 4}}}
	if _, err := f.s.Query(t.Context(), req, &answers{}); err != nil {
		t.Fatal(err)
	}
	f.close()
	f.open()
	f.shows("fields = (score * 4 AS big, last(cart).sku, ")
	const used = `is used by the trigger "t"`
	for text, want := range map[string]string{
		"DROP ATTRIBUTE score": used, "DROP EVENT cart": used, "ALTER EVENT cart DROP amount": used,
		"DROP LOOKUP product": used, "DROP LIST codes": used,
		"DROP SEGMENT plain": used, "DROP WATERFALL stage": used,
		"ALTER ATTRIBUTE score TYPE TEXT": "trigger t", "ALTER EVENT cart amount TYPE TEXT": "trigger t", "TRACK cart FOR 'a' (amount = 'many')": "trigger t",
		"CREATE OR REPLACE WATERFALL stage AS old: age > 60, rest": "trigger t",
	} {
		if _, err := do(f.s, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	f.do("CREATE OR REPLACE LIST codes ('x', 'y'); CREATE OR REPLACE STATIC SEGMENT plain ('a'); UPSERT CONTACT 'a' SET age = 20, score = 5")
	const cart = `"last(cart).sku":"y","total":5,"items":["Hat","Scarf"],"n":2,"is_new":true`
	f.receives(1, `a:entered{"big":20,`+cart+`}`)
	f.do("UPSERT CONTACT 'a' SET age = 2, score = 9000000000000000000")
	f.shows("active | 2 | 0 |")
	f.mu.Lock()
	if got := f.received[0]; !strings.HasPrefix(got, `a:left{"big":null,`+cart+`,"@errors":{"big":"`) {
		t.Errorf("after an overflow: %s", got)
	}
	f.received = nil
	f.mu.Unlock()
	f.do("ALTER EVENT cart amount TYPE DECIMAL(1); DELETE CONTACT 'old'")
	f.receives(3, `old:left{"big":null,"last(cart).sku":null,"total":null,"items":null,"n":null,"is_new":null}`)
	f.do("CREATE OR REPLACE TRIGGER t" + f.post + "; DROP EVENT cart; DROP LOOKUP product")
}

func TestParkErrorsSendsOnlyWholeMails(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"entered", "event"} {
		f := newTriggered(t)
		f.do("CREATE ATTRIBUTE zip TEXT; CREATE EVENT ping (n INT)")
		on := f.post
		if kind == "event" {
			on = " ON EVENT ping" + on[strings.Index(on, " POST"):]
		}
		f.do("CREATE TRIGGER t" + on + " WITH (fields = (CAST(zip AS INT) AS z)); ALTER TRIGGER t SET (park_errors = TRUE); PAUSE TRIGGER t")
		f.do("UPSERT CONTACT 'a' SET age = 20, zip = 'SW1'; UPSERT CONTACT 'b' SET age = 20, zip = '7'; TRACK ping FOR 'a'; TRACK ping FOR 'b'; RESUME TRIGGER t")
		f.shows("active | 1 | 1 |")
		f.shows("the field z cannot be computed")
		f.do("UPSERT CONTACT 'a' SET zip = '8'; RESEND PARKED OF TRIGGER t")
		f.receives(2, "b:"+kind+`{"z":7}`, "a:"+kind+`{"z":8}`)
	}
}

func TestFieldsThatAreRefused(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.do(carts + "; CREATE SEGMENT best AS IN TOP 1 BY age")
	for list, want := range map[string]string{
		"count(*)": "aggregate over contacts", "age, sum(score)": "aggregate over contacts", "ntile(4, age)": "whole base", "(IN SEGMENT best)": "whole base",
		"age AS a, score AS a": "two columns", `age AS "@errors"`: "other than @errors", "last(cart).nothing": "no property", "max(NULL) AS x": "no type",
		"$missing + 1": "missing", "sum(cart.product.name)": "which is TEXT", strings.Repeat("1, ", 100) + "2": "at most 100",
	} {
		for _, text := range []string{"CREATE TRIGGER t" + f.post, "WATCH SEGMENT adult"} {
			_, err := do(f.s, text+" WITH (fields = ("+list+"))")
			if kind, msg := code(err); kind == diag.Internal || !strings.Contains(msg, want) {
				t.Errorf("%s with %.40s: %v, want %q", text, list, err, want)
			}
		}
	}
}

// fieldWatch passes on the fields of a WATCH as JSON, and at last its error.
type fieldWatch struct {
	answers
	names []string
	lines chan string
}

func (w *fieldWatch) BeginWatch(of *bind.Watched) error { w.names = of.FieldNames(); return nil }
func (w *fieldWatch) Progress(api.Progress) error       { return nil }

func (w *fieldWatch) Transitions(batch []node.Transition) error {
	for _, tr := range batch {
		w.lines <- string(fields.Values{Values: tr.Fields, Errors: tr.FieldErrors}.AppendJSON(nil, w.names))
	}
	return nil
}

func watchFields(t *testing.T, s *api.Session, list string) <-chan string {
	w := &fieldWatch{lines: make(chan string, 100)}
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := s.Query(ctx, api.Request{Base: "shop", Text: "WATCH SEGMENT big FROM START WITH (fields = (" + list + "))"}, w)
		w.lines <- fmt.Sprint(code(err))
	}()
	return w.lines
}

func TestFieldsUnderAMask(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, watchable+"\nUPSERT CONTACT 'c' SET n = 9, mail = 'm'\nTRACK buy FOR 'c' (k = 1)\nCREATE SEGMENT mailed AS mail = 'm'\nCREATE SEGMENT here AS city = 'x'")
	const create = "CREATE OR REPLACE TRIGGER t ON SEGMENT big LEFT POST 'https://example.test/' WITH (fields = ("
	converse(t, root, create+"upper(mail)))\nPAUSE TRIGGER t\nALTER ATTRIBUTE mail PERSONAL")
	s := withToken(t, root, "w ROLES export, define ON shop")
	if got := mustDo(t, s, "SHOW TRIGGERS"); strings.Contains(got, "mail") {
		t.Errorf("a trigger that sends what is hidden is listed: %s", got)
	}
	mustDo(t, root, "DROP TRIGGER t")
	for _, list := range []string{"mail AS m", "n + 1, mail", "upper(mail)", "count(buy[contact.mail = 'm'])", "(IN SEGMENT mailed)"} {
		_, err := do(s, create+list+"))")
		if wantCode(t, err, diag.Forbidden); !strings.Contains(<-watchFields(t, s, list), "PERSONAL") {
			t.Errorf("%s is watched", list)
		}
	}
	watches := []<-chan string{watchFields(t, s, "upper(city) AS mail"), watchFields(t, s, "(IN SEGMENT here) AS h")}
	if got := <-watches[0] + <-watches[1]; got != `{"mail":"X"}{"h":true}` {
		t.Fatalf("the members have %s", got)
	}
	converse(t, root, "ALTER ATTRIBUTE city PERSONAL\nUPSERT CONTACT 'd' SET n = 9")
	for _, lines := range watches {
		if got := <-lines; !strings.Contains(got, "PERSONAL") {
			t.Errorf("after city became PERSONAL: %s", got)
		}
	}
}

func TestWatchComputesFields(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, watchable)
	const members = 20 // whose texts are more than one batch may hold
	long := strings.Repeat("x", 60_000)
	for i := range members {
		mustDo(t, s, fmt.Sprintf("UPSERT CONTACT 'm%d' SET n = 9, city = '%s'", i, long))
	}
	lines := watchFields(t, s, "n / 2 AS half, city")
	for range members {
		if got := <-lines; got != `{"half":4.500000,"city":"`+long+`"}` {
			t.Fatalf("a member has %.100s", got)
		}
	}
	converse(t, s, "RENAME ATTRIBUTE city TO town\nUPSERT CONTACT 'c' SET n = 9")
	if got := <-lines; !strings.Contains(got, "no longer fit the base") {
		t.Errorf("after a rename: %s", got)
	}
}

func TestLiveSegmentOfValuesAndColumns(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.do(carts + "; CREATE OR REPLACE LIVE SEGMENT adult AS values(cart.sku WITHIN 1d) HAS 'z' AND last(cart).product.name = 'Hat'; CREATE TRIGGER t" + f.post)
	f.do("TRACK cart FOR 'a' (sku = 'z'); TRACK cart FOR 'a' (sku = 'x')")
	f.receives(1, "a:entered")
	f.do("UPSERT LOOKUP product 'x' (name = 'Cap')")
	f.receives(2, "a:left")
}

func TestLiveSegmentOfValuesOfNoEvents(t *testing.T) {
	t.Parallel()
	f := newTriggered(t)
	f.do(carts + "; CREATE OR REPLACE LIVE SEGMENT adult AS score = 77 AND NOT values(cart.sku WITHIN 1d) HAS 'z'; CREATE TRIGGER t" + f.post)
	f.do("UPSERT CONTACT 'new' SET score = 77")
	f.receives(1, "new:entered")
	f.do("TRACK cart FOR 'new' (sku = 'z')")
	f.receives(2, "new:left")
}

func TestWatchKeepsATransitionFromTheNextHolderOfItsID(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE ATTRIBUTE city TEXT; CREATE EVENT visit; CREATE LIVE SEGMENT big AS age > 100")
	sch, _ := f.node.Schema("shop")
	big, _ := sch.Segment("big")
	visit, _ := sch.Event("visit")
	city, _ := sch.Attr("city")
	watch, err := f.node.Subscribe(t.Context(), sch, node.SubscribeOptions{Segments: []schema.SegmentID{big.ID}, Fields: []schema.AttrID{city.ID}})
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Close()
	f.do("UPSERT CONTACT 'x' SET age = 101, city = 'Oslo'; TRACK visit FOR 'x'; DELETE CONTACT 'x'")
	// The clock stands still, and the sweep frees the row. So the next holder has the same id, row and millisecond.
	fixture.Await(t, "the sweep", func() bool {
		stats, err := f.node.Stats(t.Context(), sch)
		return err == nil && stats.Events[visit.ID] == 0
	})
	f.do("UPSERT CONTACT 'x' SET age = 102, city = 'Rome'")
	transitions, err := watch.Poll(t.Context(), 10)
	if err != nil {
		t.Fatal(err)
	}
	items, _ := bind.ParseFields("upper(city) AS big")
	computed, err := f.node.ComputeTransitionFields(t.Context(), sch.Base, transitions, func(sch *schema.Schema) (*plan.Query, error) {
		return bind.Fields(items, sch, bind.Options{Clock: f.node.Clock(sch)})
	})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for i, tr := range transitions {
		got = append(got, fmt.Sprintf("%v:%s:%s", tr.Entered, tr.Fields[0].S, computed[i].Values[0].S))
	}
	if want := "true:: false:: true:Rome:ROME"; strings.Join(got, " ") != want {
		t.Errorf("the transitions are %v, want %s", got, want)
	}
}
