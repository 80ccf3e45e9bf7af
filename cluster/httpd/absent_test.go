package httpd

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/musterdb/muster/storage/testseed"
)

// stored is what a model of a base holds: by id, then by name.
type stored map[string]map[string]any

// change is one JSON object of a platform: what changed of one thing, with null for what is gone.
func (s stored) change(r *rand.Rand, id string, names []string) map[string]any {
	row := map[string]any{}
	if s[id] == nil {
		s[id] = map[string]any{}
	}
	for _, name := range names {
		switch r.IntN(4) {
		case 0:
			v := r.IntN(1000)
			row[name], s[id][name] = v, v
		case 1:
			row[name] = nil
			delete(s[id], name)
		}
	}
	return row
}

// csv returns what the model holds as SELECT … ORDER BY the id answers it.
func (s stored) csv(names []string) string {
	var out []string
	for id, has := range s {
		line := id
		for _, name := range names {
			line += ","
			if v, ok := has[name]; ok {
				line += fmt.Sprint(v)
			}
		}
		out = append(out, line)
	}
	slices.Sort(out)
	return strings.Join(out, "\n")
}

// TestAbsentKeys sends changes of contacts, objects and rows of a look-up as platforms do, several of one thing in a
// request, and compares with a map: a key that is absent leaves the value, null clears it.
func TestAbsentKeys(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	names := []string{"x", "y", "z"}
	for _, name := range names {
		d.must("shop", "CREATE ATTRIBUTE "+name+" INT")
	}
	d.must("shop", "CREATE OBJECT pet (x INT, y INT, z INT)")
	d.must("shop", "CREATE LOOKUP store (x INT, y INT, z INT) KEY code")
	d.must("shop", "CREATE EVENT sale (code TEXT)")
	contacts, pets, stores := stored{}, stored{}, stored{}
	for i := range 6 { // a look-up is read through the events that name its rows
		d.must("shop", fmt.Sprintf("TRACK sale FOR 'owner' (code = 'c%d')", i))
		stores[fmt.Sprintf("c%d", i)] = map[string]any{}
	}
	for range 40 {
		var rows [3][]map[string]any
		for range 1 + r.IntN(12) {
			id := fmt.Sprintf("c%d", r.IntN(6))
			c, p, s := contacts.change(r, id, names), pets.change(r, id, names), stores.change(r, id, names)
			c["id"], p["id"], p["contact"], s["code"] = id, id, "owner", id
			rows[0], rows[1], rows[2] = append(rows[0], c), append(rows[1], p), append(rows[2], s)
		}
		for i, path := range []string{contactsPath, "/v1/bases/shop/objects/pet", "/v1/bases/shop/lookups/store"} {
			body, _ := json.Marshal(rows[i])
			if res := d.post(path, jsonType, body).result(t); res.Rejected != 0 {
				t.Fatalf("%s: %+v", body, res)
			}
		}
		d.is("SELECT id, x, y, z FROM contacts WHERE id <> 'owner' ORDER BY id", contacts.csv(names))
		d.is("SELECT id, x, y, z FROM pet ORDER BY id", pets.csv(names))
		d.is("SELECT code, store.x, store.y, store.z FROM sale ORDER BY code", stores.csv(names))
		if t.Failed() {
			return
		}
	}
}

// TestNullsMakeNothing holds that a null clears what there is, also below the object that it stands for, and makes no
// attribute where there is none, not even an error in a strict base.
func TestNullsMakeNothing(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.post(contactsPath, jsonType, []byte(`{"id":"a","address":{"city":"Oslo","zip":"0150"},"n":1}`)).result(t)
	d.post(contactsPath, jsonType, []byte(`[{"id":"a","nick":null,"n":null},{"id":"b","nick":null}]`)).result(t)
	d.is("SELECT id, \"address.city\", n FROM contacts ORDER BY id", "a,Oslo,\nb,,")
	if shown := d.must("shop", "SHOW ATTRIBUTES"); strings.Contains(shown, "nick") {
		t.Errorf("null made an attribute:\n%s", shown)
	}
	d.post(contactsPath, jsonType, []byte(`[{"id":"b","address":{"city":"Bergen"}},{"id":"a","address":null}]`)).result(t)
	d.is("SELECT id, \"address.city\", \"address.zip\" FROM contacts ORDER BY id", "a,,\nb,Bergen,")
	d.post(contactsPath, jsonType, []byte(`{"id":"b","address":null}`)).result(t)
	d.is("SELECT count(*) FROM contacts WHERE \"address.city\" IS NULL", "2")
	d.must("", "CREATE BASE strict WITH (schema = strict)")
	if res := d.post("/v1/bases/strict/contacts", jsonType, []byte(`{"id":"a","b":null}`)).result(t); res.Created != 1 {
		t.Errorf("a null in a strict base: %+v", res)
	}
	// A key may have its first value long after its first null.
	rows := strings.Repeat(`{"id":"a","late":null}`+"\n", 9000) + `{"id":"b","late":3}`
	d.post(contactsPath, ndjsonType, []byte(rows)).result(t)
	d.is("SELECT id, late FROM contacts ORDER BY id", "a,\nb,3")
}

// TestJSONAsSaved sends one array as different programs save it.
func TestJSONAsSaved(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const text = "[\n  {\"id\": \"żółć\", \"n\": 1},\n  {\"id\": \"b\", \"n\": 2}\n]\n"
	wide := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(u), byte(u>>8))
	}
	for i, body := range [][]byte{[]byte(text), []byte("\xef\xbb\xbf" + text), wide, gzipped(wide)} {
		d.must("shop", "CREATE BASE s"+fmt.Sprint(i))
		if res := d.post(fmt.Sprintf("/v1/bases/s%d/contacts", i), jsonType, body).result(t); res.Created != 2 {
			t.Errorf("body %d: %+v", i, res)
		}
		if got := d.must(fmt.Sprintf("s%d", i), "SELECT id, n FROM contacts ORDER BY n"); got != "żółć,1\nb,2" {
			t.Errorf("body %d: %s", i, got)
		}
	}
	res := d.post(contactsPath, jsonType, []byte(`[{"id":"\ud800","t":"first"},{"id":"\ud801","t":"second"},{"id":"c"}]`)).result(t)
	if res.Created != 1 || res.Rejected != 2 || !strings.Contains(res.Errors[0].Reason, "surrogate") {
		t.Errorf("half characters: %+v", res)
	}
}
