package api

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

// ruleSegments are live in this order. Each is true of a contact only on the way through some operation, or by old knowledge.
var ruleSegments = [][2]string{
	{"trial", "n = 1"},
	{"winback", "n > 0 AND DID buy BEFORE 3h AGO AND DID NOT buy WITHIN 3h"},
	{"single", "count(buy) BETWEEN 1 AND 600"},
	{"mailable", "email NOT IN LIST blocked AND n > 0"},
	{"careless", "DID buy AND DID NOT buy[product.kind = 'care']"},
	{"lesson", "IN SEGMENT course FOR 2h AND DID NOT buy WITHIN 5h"},
	{"settled", "IN SEGMENT trial FOR 2h"},
	{"weekly", "IN SEGMENT winback AND NOT LEFT SEGMENT winback WITHIN 6h"},
	{"second", "ENTERED SEGMENT weekly WITHIN 2h OR LEFT SEGMENT trial BETWEEN 4h AND 1h AGO"},
	{"quiet", "IN SEGMENT trial AND NOT ENTERED SEGMENT trial WITHIN 1h"},
	{"unpaid", "NONE OF SAME account (n = 2)"},
	{"best", "IN TOP 2 BY sum(buy.amount)"},
}

// ruleWalk takes random operations of users on a few contacts.
type ruleWalk struct {
	*subscriber
	rng     *rand.Rand
	last    string // the operation at hand
	several bool   // it writes to several contacts
	causes  map[transition.Cause]int
}

// TestOnlyWhatStatementsShow holds live segments to their one rule. After each operation of a user, the transitions that were recorded
// are exactly the differences between what statements answered before it and after it, each once.
func TestOnlyWhatStatementsShow(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	s := newRecordedShop(t, node.Config{Dir: t.TempDir()}, "CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE account TEXT", "ALTER EVENT buy ADD (product TEXT)",
		"CREATE LOOKUP product (kind TEXT) KEY product", "CREATE LIST blocked ('nobody')", "CREATE STATIC SEGMENT course ('nobody')")
	var names []string
	for _, seg := range ruleSegments {
		names = append(names, seg[0])
		s.run("CREATE LIVE SEGMENT " + seg[0] + " AS " + seg[1] + " REFRESH EVERY 1d")
	}
	s.after(24 * time.Hour)
	w := &ruleWalk{subscriber: s.listen(names...), rng: rand.New(rand.NewPCG(testseed.Draw(t), 0)), causes: map[transition.Cause]int{}}
	steps := 800
	for before := w.shown(names); steps > 0 && !t.Failed(); steps-- {
		w.operate()
		w.several = strings.HasPrefix(w.last, "a merge") || strings.HasPrefix(w.last, "a load") || strings.HasPrefix(w.last, "UPDATE")
		s.refresh()
		after := w.shown(names)
		w.compare(before, after)
		before = after
	}
	if len(w.causes) < len(transition.CauseNames()) {
		t.Errorf("not all causes have come up: %v", w.causes)
	}
}

// shown returns the memberships that a statement shows, as "contact segment".
func (w *ruleWalk) shown(segments []string) map[string]bool {
	all := map[string]bool{}
	for line := range strings.Lines(mustDo(w.t, w.Session, "SELECT id, IN SEGMENT "+strings.Join(segments, ", IN SEGMENT ")+" FROM contacts")) {
		cells := strings.Split(strings.TrimSpace(line), " | ")
		for i, in := range cells[1:] {
			if in == "true" {
				all[cells[0]+" "+segments[i]] = true
			}
		}
	}
	return all
}

func (w *ruleWalk) compare(before, after map[string]bool) {
	sch, _ := w.Schema("shop")
	recorded := maps.Clone(before)
	for _, tr := range w.read() {
		key := tr.Contact + " "
		for _, seg := range sch.Segments {
			if seg.ID == tr.Segment {
				key += seg.Name
			}
		}
		// A refresh may fall between the writes to two contacts, where a statement would see one of them too.
		between := w.several && (strings.HasSuffix(key, " best") || strings.HasSuffix(key, " unpaid"))
		if recorded[key] == tr.Entered || after[key] != tr.Entered && !between {
			w.t.Errorf("%s: %s has entered = %v for the cause %s; statements showed %v before and %v after", w.last, key, tr.Entered, tr.Cause, before[key], after[key])
		}
		if recorded[key] = true; !tr.Entered {
			delete(recorded, key)
		}
		w.causes[tr.Cause]++
	}
	if !maps.Equal(recorded, after) {
		w.t.Errorf("%s:\nthe transitions add up to %q\nstatements show %q", w.last, slices.Sorted(maps.Keys(recorded)), slices.Sorted(maps.Keys(after)))
	}
}

func (w *ruleWalk) one(of ...string) string { return of[w.rng.IntN(len(of))] }

func (w *ruleWalk) contact() string { return w.one("a", "b", "c", "d", "e") }

// write returns a statement that changes one contact, a list or a look-up.
func (w *ruleWalk) write() string {
	return strings.NewReplacer("@", w.contact(), "#", w.one("0", "1", "1", "2"), "~", w.one("p", "q")).Replace(w.one(
		"UPSERT CONTACT '@' SET n = #", "UPSERT CONTACT '@' SET n = #, email = '@', account = '~'", "UPSERT CONTACT '@' SET n = 1",
		"TRACK buy FOR '@' (amount = #, product = '~')", "TRACK buy FOR '@' AT now() - 4h (amount = 3)",
		"ALTER LIST blocked "+w.one("ADD", "REMOVE")+" '@'", "UPSERT LOOKUP product '~' (kind = '"+w.one("care", "food")+"')",
	))
}

func (w *ruleWalk) operate() {
	switch p := w.rng.IntN(100); {
	case p < 15:
		w.last = "an hour passes"
		w.after(time.Hour)
	case p < 25:
		w.merge()
	case p < 33:
		w.load()
	case p < 38:
		w.upload()
	case p < 40:
		w.last = "a restart"
		w.restart(p%2 == 0)
	case p < 55:
		w.last = w.one(
			fmt.Sprintf("CREATE OR REPLACE STATIC SEGMENT course ('%s', '%s', '%s')", w.contact(), w.contact(), w.contact()),
			fmt.Sprintf("CREATE OR REPLACE LIST blocked ('%s', '%s')", w.contact(), w.contact()),
			"CREATE OR REPLACE LIVE SEGMENT trial AS n "+w.one("= 1", ">= 1"), "UPDATE contacts SET n = 2 - n WHERE n >= 0",
			"DELETE CONTACT '"+w.contact()+"'",
		)
		w.answer(w.last)
	default:
		w.last = w.write()
		w.run(w.last)
	}
}

func (w *ruleWalk) merge() {
	source, target := w.contact(), w.contact()
	if w.last = "a merge of " + source + " into " + target; source == target {
		return
	}
	if _, err := w.Merge(w.t.Context(), "shop", source, target); err != nil {
		w.t.Fatal(w.last, err)
	}
}

// load writes as the blocks of a COPY do, with a restart on the way now and then.
func (w *ruleWalk) load() {
	const id = 5
	under := node.WithOperation(w.t.Context(), live.Operation{ID: id, Cause: transition.Load})
	w.last = "a load of"
	for range 4 {
		text := w.write()
		if strings.Contains(text, "LIST") || strings.Contains(text, "LOOKUP") {
			continue
		}
		w.last += " " + text + ";"
		if w.runUnder(under, text); w.rng.IntN(30) == 0 {
			w.restart(true)
		}
	}
	sch, _ := w.Schema("shop")
	if _, err := w.node.EndOperation(w.t.Context(), sch, id); err != nil {
		w.t.Fatal(w.last, err)
	}
}

// upload sends more events of one contact than a command holds, the old ones first.
func (w *ruleWalk) upload() {
	id, now := w.contact(), time.UnixMilli(w.now.Load()).UTC()
	row := func(at time.Time) string { return id + "," + at.Format(time.RFC3339) + "\n" }
	w.last = "an upload for " + id
	body := "contact,time\n" + strings.Repeat(row(now.Add(-4*time.Hour)), 700) + row(now)
	req := intake.Request{Base: "shop", Target: "buy", Event: true, Body: strings.NewReader(body), Options: tabular.Options{Format: tabular.CSV}}
	if _, err := w.Ingest(w.t.Context(), req); err != nil {
		w.t.Fatal(w.last, err)
	}
}
