package httpd

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestTypesOfRows holds which types names get that nobody declared: those of all values of the batch.
func TestTypesOfRows(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.post(contactsPath, jsonType, []byte(`[{"id":"a","total":12,"note":"2026-01-01","s":0.5,"when":"2026-01-01","tags":"vip","never":null},
		{"id":"b","total":12.5,"note":"call back","s":0.1234567,"when":"2026-01-01T10:00:00Z","tags":["vip","x"],"never":null}]`)).result(t)
	d.post(contactsPath, csvType, []byte("id,points,zip,empty\nc,17,00501,\nd,8,10001,\n")).result(t)
	shown := "\n" + d.must("shop", "SHOW ATTRIBUTES")
	for _, want := range []string{"total,DECIMAL(6)", "note,TEXT", "s,FLOAT", "when,TIMESTAMP", "tags,SET", "points,INT", "zip,TEXT"} {
		if !strings.Contains(shown, "\n"+want) {
			t.Errorf("no %s in%s", want, shown)
		}
	}
	if strings.Contains(shown, "never") || strings.Contains(shown, "empty") {
		t.Errorf("columns without a value made attributes:%s", shown)
	}
	d.is("SELECT id, total, note, tags FROM contacts WHERE id IN ('a', 'b') ORDER BY id", "a,12.000000,2026-01-01,\"[\"\"vip\"\"]\"\nb,12.500000,call back,\"[\"\"vip\"\",\"\"x\"\"]\"")
	if res := d.post(contactsPath, csvType, []byte("id,since\na,01/02/2026\n")).result(t); res.Rejected != 1 || res.Errors[0].Question.Code != "date_order" {
		t.Errorf("%+v", res)
	}
	d.post(contactsPath+"?dates=DD/MM/YYYY", csvType, []byte("id,since\na,01/02/2026\n")).result(t)
	d.is("SELECT since FROM contacts WHERE id = 'a'", "2026-02-01")
}

// TestUndeclaredItems holds that an array of objects is refused by row, with the way, where nothing takes it.
func TestUndeclaredItems(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const order = `[{"contact":"a","time":"2026-01-01","total":5,"items":[{"sku":"x"}]},{"contact":"b","time":"2026-01-01","total":6}]`
	res := d.post(visitsPath, jsonType, []byte(order)).result(t)
	if res.Events != 1 || res.Rejected != 1 || !strings.Contains(res.Errors[0].Reason, "?each=items") || res.Errors[0].Column != "items" {
		t.Errorf("%+v", res)
	}
	d.post(visitsPath+"?each=items", jsonType, []byte(order)).result(t)
	d.is(`COUNT DID visit["items.sku" = 'x']`, "1")
	d.must("shop", "ALTER EVENT visit ADD (items TEXT)")
	if res := d.post(visitsPath, jsonType, []byte(order)).result(t); res.Events != 2 {
		t.Errorf("into a TEXT: %+v", res)
	}
}

// TestNothingTaken holds that a request of which no row fits is no success, and what its rows say.
func TestNothingTaken(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", `CREATE EVENT "my order" (amount INT, day DATE)`)
	d.must("shop", "CREATE ATTRIBUTE n INT")
	for _, c := range []struct{ path, body, reason string }{
		{contactsPath, `{"id":"a","n":1.5}`, `"1.5" is not a whole number; ALTER ATTRIBUTE n TYPE DECIMAL(6) would take it`},
		{contactsPath, `{"id":"a","n":"many"}`, `"many" is not a number`},
		{contactsPath, `{"id":"\ud800"}`, "which stands for no character"},
		{"/v1/bases/shop/events/my%20order", `{"contact":"a","time":"2026-01-01","day":"2026-01-01T10:00:00Z"}`, `ALTER EVENT "my order" day TYPE TIMESTAMP would take it`},
		{"/v1/bases/shop/events/my%20order", `{"contact":"a","time":"2026-01-01","day":5}`, "say dates = 'seconds' or dates = 'milliseconds'"},
	} {
		r := d.post(c.path, jsonType, []byte(c.body))
		if res := r.result(t); r.status != 422 || len(res.Errors) != 1 || !strings.HasSuffix(res.Errors[0].Reason, c.reason) && !strings.Contains(res.Errors[0].Reason, "write a text") {
			t.Errorf("%s: %d %s, want %s", c.body, r.status, r.body, c.reason)
		}
	}
	if r := d.post(contactsPath, jsonType, []byte(`[{"id":"a","n":1.5},{"id":"b","n":1}]`)); r.status != 200 {
		t.Errorf("partly taken: %d %s", r.status, r.body)
	}
}

// TestTypesWiden sends values that an inferred type does not hold, one request after the other.
func TestTypesWiden(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, amount := range []string{"12", "12.5", "12.505", "true", `"about 9"`} {
		if res := d.post(visitsPath, jsonType, []byte(`{"contact":"a","time":"2026-01-01","amount":`+amount+`}`)).result(t); (res.Events == 1) != (amount[0] == '1') {
			t.Errorf("%s: %+v", amount, res)
		}
	}
	d.is("COUNT count(visit) = 3", "1")
	d.post(contactsPath, jsonType, []byte(`{"id":"a","zip":10001,"tags":"vip"}`)).result(t)
	d.post(contactsPath, jsonType, []byte(`{"id":"b","zip":"00501"}`)).result(t)
	if res := d.post(contactsPath, jsonType, []byte(`{"id":"b","tags":["a","b"]}`)).result(t); res.Rejected != 1 {
		t.Errorf("an array for a TEXT: %+v", res)
	}
	d.is("SELECT id, zip, tags FROM contacts ORDER BY id", "a,10001,vip\nb,00501,")
}

// TestRowsInOtherLetters: a column goes to the declared name that differs in capitals alone, and the answer says so.
func TestRowsInOtherLetters(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE country TEXT")
	got := d.post("/v1/bases/shop/contacts", jsonType, []byte(`[{"id": "a", "COUNTRY": "PL"}]`)).result(t)
	if got.Created != 1 || got.Renamed["COUNTRY"] != "country" {
		t.Errorf("%+v", got)
	}
	d.is("SELECT country FROM contacts WHERE id = 'a'", "PL")
}

// TestNothingMadeForNothing holds that rows none of which goes in leave no names behind.
func TestNothingMadeForNothing(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE n INT")
	before := d.must("shop", "SHOW ATTRIBUTES") + d.must("shop", "SHOW EVENTS")
	for path, body := range map[string]string{
		contactsPath:                 `[{"id":"a","n":"many","colour":"red"},{"id":"","colour":"blue"},{"colour":"green"}]`,
		"/v1/bases/shop/events/call": `[{"contact":"a","time":"yesterday","minutes":5}]`,
		visitsPath:                   `[{"contact":"","time":"2026-01-01","minutes":5}]`,
	} {
		if r := d.post(path, jsonType, []byte(body)); r.status != 422 {
			t.Errorf("%s: %d %s", body, r.status, r.body)
		}
	}
	if after := d.must("shop", "SHOW ATTRIBUTES") + d.must("shop", "SHOW EVENTS"); after != before {
		t.Errorf("there was\n%sand is\n%s", before, after)
	}
	// A row that goes in brings them, and so does one that only a wider type takes.
	d.post(contactsPath, jsonType, []byte(`[{"id":"a","m":1}]`)).result(t)
	res := d.post(contactsPath, jsonType, []byte(`[{"id":"a","m":1.5,"colour":"red"}]`)).result(t)
	d.is("SELECT m, colour FROM contacts WHERE id = 'a'", "1.500000,red")
	// A number of many digits is one, also where other rows lack it.
	d.post(contactsPath, jsonType, []byte(`[{"id":"a","big":99999999999999999},{"id":"b"}]`)).result(t)
	if attrs := d.must("shop", "SHOW ATTRIBUTES"); !strings.Contains(attrs, "big,INT") {
		t.Error(attrs)
	}
	if res.Rejected != 0 {
		t.Errorf("%+v", res)
	}
}

// TestHopelessBody holds that a body of bad rows is given up early, and one with some bad rows is not.
func TestHopelessBody(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE n INT")
	bad := strings.Repeat("a,x\n", 110_000)
	d.post(contactsPath, csvType, []byte("id,n\n"+bad+strings.Repeat("a,1\n", 10_000))).wants(t, 400, "INVALID", "nearly no row fits", `of row 1: "x" is not a number`)
	if res := d.post(contactsPath, csvType, []byte("id,n\n"+strings.Repeat("a,1\n", 20_000)+bad)).result(t); res.Rejected != 110_000 || res.Rows != 130_000 {
		t.Errorf("%d of %d rows were refused", res.Rejected, res.Rows)
	}
}
