package enginetest_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/testtext"
)

// textStatements ask for large dictionaries that are shared (view and cart), and for a small one of the same name (rare).
// %[1]s is a key that occurs, and %[2]s a part of it.
var textStatements = []string{
	"COUNT DID view[key = '%[1]s']",
	"COUNT DID cart[key CONTAINS '%[2]s'] WITHIN 2d",
	"COUNT DID view[page ILIKE '%%LEATHER%%clid%%' AND key > '%[2]s']",
	"COUNT DID view WITHOUT cart[key = view.key]",
	"COUNT DID SEQUENCE (view THEN rare[key = view.key] WITHIN 1d)",
	"COUNT DID cart PER key [count(*) > 1]",
	"COUNT DID (view, rare)[time <= now()] PER key [count(*) > 1 AND sum(length(page)) < 100] WITHIN 30h",
	"SELECT id, distinct(view.key), distinct(view.page WITHIN 1d), distinct((view, rare).key) FROM contacts",
	"SELECT count(*), count(*) FILTER (WHERE DID cart[key = v.key]) FROM view AS v WHERE time WITHIN 30h",
	"SELECT count(*) FROM view WHERE time WITHIN 9h AND (page CONTAINS 'żółty' OR page ILIKE '%%KIDS%%' OR key CONTAINS '%[2]s')",
	"SELECT key, count(*) FROM view GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20",
	"SELECT key, page, count(*) FROM cart GROUP BY 1, 2 ORDER BY 1, 2 LIMIT 20",
	"SELECT count(DISTINCT key), min(page), max(key), sum(length(key)) FROM cart",
	"SELECT contact, time, key, page FROM view WHERE key < page ORDER BY key, time, contact, page LIMIT 50",
	"SELECT contact, time, key, page FROM cart",
	"SELECT hour(time), min(key), max(key), max(page), sum(length(page)) FROM view GROUP BY 1",
	"SELECT substr(key, 6, 3), min(page), max(page), max(key) FROM view GROUP BY 1",
	"SELECT page, key FROM view ORDER BY page DESC, key LIMIT 30",
	"SELECT id, min(view.key), max(view.page), median(cart.key) FROM contacts",
	"SELECT count(*) FROM view WHERE key STARTS WITH '%.3[1]s' OR length(page) > 90 OR (page >= key AND key <= '%[1]s')",
	"SELECT count(*) FROM view WHERE page STARTS WITH 'https://shop.example/p' AND page < 'https://shop.example/product/k'",
	"COUNT DID SEQUENCE (view THEN cart[key = view.key] WITHIN 6h)",
	"SELECT split_part(page, '?', 1), count(*) FROM view GROUP BY 1 HAVING count(*) > 12",
	`SELECT regexp_replace(split(page, '/', 4), '([a-z])[a-z]+|[0-9]', '\1'), count(*) FILTER (WHERE key >= 'c') FROM view GROUP BY 1`,
	"COUNT DID view[page STARTS WITH 'https://shop.example/product/w'] WITHIN 20h OR DID cart[key = 'absent']",
}

// textWorld is the oracle and the engine, with the same events.
type textWorld struct {
	t      *testing.T
	rng    *rand.Rand
	oracle *script.Oracle
	base   *enginetest.Base
	now    int64
}

func (w *textWorld) both(f func(oracle.Target) error) {
	w.t.Helper()
	for _, target := range []oracle.Target{w.oracle, w.base} {
		if err := f(target); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *textWorld) track(event, contact, key, page string) {
	text := func(s string) schema.Value { return schema.Value{Kind: schema.KindText, S: s} }
	props := map[schema.PropID]schema.Value{schema.FirstPropID: text(key), schema.FirstPropID + 1: text(page)}
	if w.rng.IntN(20) == 0 {
		delete(props, schema.FirstPropID)
	}
	ev := oracle.Event{Type: event, Contact: contact, TimeMS: w.now - w.rng.Int64N(86_400_000), Props: props}
	w.both(func(target oracle.Target) error { return target.Track(ev, w.now) })
}

func (w *textWorld) ask(key string) {
	w.t.Helper()
	for _, format := range textStatements {
		statement := fmt.Sprintf(format+"%.0[1]s%.0[2]s", key, key[len(key)-2:])
		got, err := w.base.Eval(statement, w.now)
		if verdict, err := enginetest.Judge(w.oracle, statement, w.now, got, err); verdict != enginetest.Same {
			w.t.Errorf("%s: verdict %d, %v", statement, verdict, err)
		}
	}
}

// TestPackedTexts holds the engine to the oracle on texts of every layout, while events expire, are deleted and are erased.
func TestPackedTexts(t *testing.T) {
	testseed.SkipIfQuick(t)
	w := &textWorld{t: t, rng: rand.New(rand.NewPCG(testseed.Draw(t), 0)), oracle: &script.Oracle{}, base: enginetest.New(1, 300), now: 1_800_000_000_000}
	defer w.base.Close()
	sch := schema.New(1, "shop", schema.BaseOptions{})
	text := schema.Type{Kind: schema.KindText}
	props := []schema.Property{{ID: schema.FirstPropID, Name: "key", Type: text}, {ID: schema.FirstPropID + 1, Name: "page", Type: text}}
	sch.Events = []schema.EventType{{ID: 1, Name: "view", Props: props, Keep: 60 * time.Hour}, {ID: 2, Name: "cart", Props: props}, {ID: 3, Name: "rare", Props: props}}
	sch.NextEvent, sch.NextProp = 4, schema.FirstPropID+2
	w.both(func(target oracle.Target) error { return target.SetSchema(sch) })

	// A day fills a segment with one shape. The first texts of a dictionary stay raw, and the URLs get a symbol table.
	const perDay = 6000
	url := testtext.Named("url")
	drawn := testtext.Shapes[w.rng.IntN(len(testtext.Shapes))]
	for day, shape := range []testtext.Shape{testtext.Named("uuid"), drawn, testtext.Named("prefixed hex"), testtext.Named("mixed"), testtext.Named("base 64")} {
		w.now += 86_400_000
		for i := range perDay {
			n := day*perDay + i
			contact := fmt.Sprint("c", n%700)
			w.track("view", contact, shape.Text(n), url.Text(w.rng.IntN(n+1)))
			for w.rng.IntN(8) == 0 {
				w.track("cart", contact, shape.Text(n), url.Text(n))
			}
			if i%100 == 0 {
				w.track("rare", contact, shape.Text(n), "/")
			}
		}
		w.both(func(target oracle.Target) error { return target.Retain(w.now) })
		switch day {
		case 1:
			w.deleteEvents("DELETE FROM cart WHERE page CONTAINS 'wool'")
		case 2:
			w.erase()
			w.ask(testtext.Named("uuid").Text(perDay - 1))
		}
	}
	if err := w.base.Restart(); err != nil {
		t.Fatal(err)
	}
	w.ask(testtext.Named("base 64").Text(4*perDay + 5))

	// KEEP frees the texts. Those of the other types go by DELETE.
	full := w.eventBytes()
	w.deleteEvents("DELETE FROM cart WHERE TRUE")
	w.deleteEvents("DELETE FROM rare WHERE TRUE")
	w.now += 10 * 86_400_000
	w.both(func(target oracle.Target) error { return target.Retain(w.now) })
	if left := w.eventBytes(); left > full/5 {
		t.Errorf("the events took %d bytes, and take %d when all are gone", full, left)
	}
}

// eventBytes returns the memory of all events and their texts.
func (w *textWorld) eventBytes() (sum int64) {
	stats := w.base.Shards()[0].Stats()
	for _, e := range stats.Events {
		sum += e.Bytes
	}
	return sum
}

func (w *textWorld) deleteEvents(statement string) {
	stmt, err := parse.Statement(statement)
	if err != nil {
		w.t.Fatal(err)
	}
	w.both(func(target oracle.Target) error {
		_, err := target.(oracle.Changer).Change(stmt, w.now)
		return err
	})
}

// erase erases a contact whose newest text lies plain in the image.
func (w *textWorld) erase() {
	const secret = "only-of-c7"
	inImage := func() bool {
		images, err := w.base.Images()
		if err != nil {
			w.t.Fatal(err)
		}
		return bytes.Contains(images[0], []byte(secret))
	}
	w.track("cart", "c7", secret, secret)
	before := inImage()
	w.both(func(target oracle.Target) error { return target.Delete("c7", w.now) })
	w.both(func(target oracle.Target) error { return target.Retain(w.now) })
	if _, err := w.base.Shards()[0].Apply(&change.Change{Parts: []change.Part{&change.Forget{}}}, w.now); err != nil {
		w.t.Fatal(err)
	}
	if after := inImage(); !before || after {
		w.t.Errorf("the erased text is in the image: %v before, %v after", before, after)
	}
}
