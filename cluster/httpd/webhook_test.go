package httpd

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// post sends records to the source that has a name and a key.
func (d *sourceFrontend) post(name, key string, records ...string) {
	d.t.Helper()
	d.answers(http.StatusOK, "/v1/sources/"+name, key, strings.Join(records, "\n"))
}

func (d *sourceFrontend) wantParked(name string, count int, reasons ...string) {
	d.t.Helper()
	if got := d.parked(name); len(got) != count {
		d.t.Errorf("%d are parked, want %d:\n%s", len(got), count, d.must("shop", "SHOW PARKED OF SOURCE "+name))
	}
	d.has("SHOW PARKED OF SOURCE "+name, reasons...)
}

func TestAnIDWithoutAValueOfTheRecordIsParked(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT keyed (ref TEXT) ID ref")
	d.must("shop", "CREATE OBJECT thing (n INT)")
	for i, c := range []struct {
		target, list string
		stored       int
	}{
		{"a", "contact = who, time = now(), event_id = concat(x, '/', y)", 1},
		{"b", "contact = who, time = now(), event_id = concat(who, '/', y)", 1},
		{"c", "contact = who, time = now(), event_id = coalesce(y, 'none')", 1},
		{"d", "contact = concat('u', y), time = now()", 1},
		{"keyed", "contact = who, time = now(), ref = concat(x, '/', y)", 1},
		{"thing", "contact = who, id = concat(x, '/', y)", 1},
		{"e", "contact = who, time = now(), event_id = y", 3},
		{"g", "contact = who, time = now(), event_id = lower(y)", 3},
		{"f", "contact = coalesce(y, 'guest'), time = now()", 3},
	} {
		name := fmt.Sprint("s", i)
		key := d.key(fmt.Sprintf("CREATE SOURCE %s WEBHOOK INTO %s (%s)", name, c.target, c.list))
		d.post(name, key, `{"who":"ann","n":1}`, `{"who":"ann","n":2,"x":"","y":null}`, `{"who":"ann","n":3,"y":"1"}`)
		d.is("SELECT count(*) FROM "+c.target, fmt.Sprint(c.stored))
		d.wantParked(name, 3-c.stored)
	}
	d.has("SHOW PARKED OF SOURCE s0", "the id of the event is made of x, y, and the record has no value there")
}

const order = `{"id":"o1","who":"ann","to":{"city":"Oslo"},"items":[{"sku":"A","price":10},{"sku":"A","price":20}]}`

func TestNoArrayOrObjectVanishes(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	for name, more := range map[string]string{"star": "*, ", "named": "items = items, ", "within": "sku = items.sku, ", "whole": `place = "to", `} {
		d.post(name, d.key(fmt.Sprintf("CREATE SOURCE %s WEBHOOK INTO e_%[1]s (%scontact = who, time = now())", name, more)), order)
	}
	d.has("SELECT items FROM e_star", "price")
	d.has("SELECT items FROM e_named", "price")
	d.wantParked("within", 1, "each = 'items'")
	d.wantParked("whole", 1, "to is an object", "to.city")
	for name, where := range map[string]string{"element": "items.sku = 'A'", "object": `"to" IS NOT NULL`} {
		d.post(name, d.key("CREATE SOURCE "+name+" WEBHOOK INTO contacts (id = who) WHERE "+where), order)
		d.wantParked(name, 1, "WHERE has no value")
	}
}

func TestElementsFollowTheIDOfTheirEvent(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO line (contact = who, time = now(), event_id = id, price = items.price) WITH (each = 'items')")
	d.must("shop", "CREATE EVENT by_property (order_id TEXT, price INT) ID order_id")
	byProperty := d.key("CREATE SOURCE p WEBHOOK INTO by_property (contact = who, time = now(), order_id = id, price = items.price) WITH (each = 'items')")
	own := d.key("CREATE SOURCE o WEBHOOK INTO own (contact = who, time = now(), event_id = concat(id, items.sku), price = items.price) WITH (each = 'items')")
	for range 2 {
		d.post("web", key, order)
		d.post("p", byProperty, order)
		d.post("o", own, order, `{"id":"o2","who":"ann","items":[{"price":100},{"price":200}]}`)
	}
	d.is("SELECT sum(line.price), sum(by_property.price), sum(own.price) FROM contacts", "30,30,310")

	d.post("web", key, `{"id":"o3","who":"bob","items":[{"price":1},null,`+"\n"+`{"price":"many"},{"price":2}]}`,
		`{"who":"bob","items":[]}`, `{"who":"bob"}`, `{"who":"bob","items":[`+strings.Repeat("1,", 1000)+`1]}`)
	d.is("SELECT sum(price) FROM line WHERE contact = 'bob'", "3")
	d.wantParked("web", 3, `[null,null,{""price"":""many""}]`, "the record has no array items", "more than 1000 elements")
	for _, message := range d.parked("web") {
		d.post("web", key, strings.Replace(message, `"many"`, "4", 1))
	}
	d.is("SELECT sum(price) FROM line WHERE contact = 'bob'", "7")

	d.post("web", key, `{"who":"cy","pad":"`+strings.Repeat("x", 1<<19)+`","items":[`+strings.Repeat("1,", 40)+`1]}`)
	d.has("SHOW PARKED OF SOURCE web", "repeat more than 16 MiB")
}

func TestElementsOfSeveralContacts(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts (id = data.all.who, n = data.all.n) WHERE data.all.n != 2 WITH (each = 'data.all')")
	d.post("web", key, `{"data":{"all":[{"who":"ann","n":1},{"who":"bob","n":2},{"who":"cy","n":3}]}}`)
	d.is("SELECT id, n FROM contacts ORDER BY id", "ann,1\ncy,3")
}

func TestNoNumberIsLeftOut(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT sale (price DECIMAL(2), net DECIMAL(2), n INT)")
	key := d.key("CREATE SOURCE s WEBHOOK INTO sale (*, contact = 'ann', time = now(), net = gross / 1.19)")
	d.post("s", key, `{"price":1,"n":1,"gross":1.19,"free":25.5,"used":1,"huge":1}`)
	d.must("shop", "CREATE SEGMENT spender AS sum(sale.used) > 1")
	d.post("s", key, `{"price":42.415,"n":2.5,"gross":19.99,"free":16.798319327731093,"used":2.3333333333333335,"huge":1e30}`)
	d.post("s", key, `{"price":"0.005","n":1e-100}`, `{"price":1e30}`)
	d.is("SELECT sum(price), sum(n), sum(net), sum(free) > 42.298, sum(used), sum(huge) > 1000 FROM sale", "43.43,4,17.80,true,3.333333,true")
	d.wantParked("s", 1, "1e30")
	d.has("SHOW SOURCES", ",0,0,6")
}

func TestWhereAndWhatComesWithARecord(t *testing.T) {
	d, key := openSources(t, "", `WEBHOOK INTO paid (*, contact = who, time = _record.time, shop = _record.headers."x-shop")
		WHERE type = 'paid' AND amount > 5 AND live = true AND _record.headers."x-mode" IS NULL WITH (timezone = 'Asia/Tokyo', null = ('none', '?'))`)
	const good = `{"type":"paid","who":"ann","amount":10,"live":true,"at":"2026-01-02T10:00:00","note":"?"}`
	body := good + `{"type":"other","who":"bob","unwanted":1}{"type":"paid","amount":5,"live":true}{"type":"paid","amount":6,"live":true}`
	d.answers(http.StatusOK, "/v1/sources/web", key, body, "X-Shop", "north")
	d.answers(http.StatusOK, "/v1/sources/web", key, good, "X-Mode", "test")
	d.is("SELECT contact, shop, hour(at), time > now() - 1h FROM paid", "ann,north,1,true")
	if got := d.must("shop", "SHOW EVENTS"); strings.Contains(got, "unwanted") || strings.Contains(got, "_record") || strings.Contains(got, "note") {
		t.Errorf("the schema has too much:\n%s", got)
	}
	d.has("SHOW SOURCES", "amount > 5", ",3,0,0")

	d.wantParked("web", 1, "the contact is empty")
	d.post("web", key, strings.Replace(d.parked("web")[0], `"amount"`, `"who":"cy","amount"`, 1))
	d.is("SELECT shop FROM paid WHERE contact = 'cy'", "north")
}

func TestMistakesInListsOfSources(t *testing.T) {
	d, _ := openSources(t, "", "TRACKING")
	for rest, want := range map[string]string{
		"contacts WHERE a = $1":                          "parameter",
		"contacts WHERE nope(a)":                         "nope",
		"contacts (id = _record.key)":                    "has no key",
		"contacts (id = _record.offset)":                 "there is no _record.offset",
		"contacts (id = _record.headers.authorization)":  "is not stored",
		"contacts WITH (timezone = 'Mars/Olympus')":      "the option timezone",
		"contacts WITH (each = Items)":                   "single quotes",
		"contacts WITH (on_delete = clear)":              "there is no option on_delete",
		"visit (*, contact = who) WITH (time = created)": "write time = … in the list",
	} {
		if r := d.ask("shop", "CREATE SOURCE s WEBHOOK INTO "+rest, "csv"); !strings.Contains(r.body, want) {
			t.Errorf("%s: %s, want %s", rest, r.body, want)
		}
	}
}
