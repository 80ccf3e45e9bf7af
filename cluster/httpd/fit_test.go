package httpd

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

func (d *frontend) fit(target string, fields ...write.Field) reply {
	d.t.Helper()
	body, err := json.Marshal(map[string]any{"target": target, "fields": fields})
	if err != nil {
		d.t.Fatal(err)
	}
	return d.post("/v1/bases/shop/schema/fit", jsonType, body)
}

func (r reply) schema(t *testing.T) *schema.Schema {
	t.Helper()
	var sch schema.Schema
	if err := json.Unmarshal([]byte(r.body), &sch); err != nil || r.status != http.StatusOK {
		t.Fatalf("%d %s: %v", r.status, r.body, err)
	}
	return &sch
}

func field(name string, kind schema.Kind, scale uint8) write.Field {
	return write.Field{Name: name, Type: schema.Type{Kind: kind, Scale: scale}}
}

// TestFitMakesWhatIsMissing holds that the names of rows are made at once, as inferred ones, and that what was declared stays.
func TestFitMakesWhatIsMissing(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE age INT")
	before := d.send("GET", "/v1/bases/shop/schema", nil).schema(t)
	sch := d.fit("contacts", field("id", schema.KindText, 0), field("age", schema.KindText, 0), field("ltv", schema.KindDecimal, 2), field("nothing", schema.KindNull, 0), field("ltv", schema.KindDecimal, 2)).schema(t)
	age, _ := sch.Attr("age")
	ltv, _ := sch.Attr("ltv")
	if len(sch.Attrs) != 2 || sch.Version != before.Version+1 {
		t.Errorf("%d attributes in version %d after %d: %+v", len(sch.Attrs), sch.Version, before.Version, sch.Attrs)
	}
	if age.Type.Kind != schema.KindInt || age.Inferred || ltv.Type.String() != "DECIMAL(2)" || !ltv.Inferred {
		t.Errorf("%+v, %+v", age, ltv)
	}
	sch = d.fit("order", field("contact", schema.KindText, 0), field("time", schema.KindTimestamp, 0), field("amount", schema.KindInt, 0)).schema(t)
	ev, ok := sch.Event("order")
	if !ok || len(ev.Props) != 1 || ev.Props[0].Name != "amount" || !ev.Props[0].Inferred {
		t.Errorf("%+v", ev)
	}
	if again := d.fit("order", field("amount", schema.KindInt, 0)).schema(t); again.Version != sch.Version {
		t.Errorf("version %d became %d for nothing", sch.Version, again.Version)
	}
}

// TestFitMakesAllOrNothing holds that rows with too many names leave no attribute behind.
func TestFitMakesAllOrNothing(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	fields := make([]write.Field, schema.MaxAttributes+1)
	for i := range fields {
		fields[i] = field(fmt.Sprintf("c%d", i), schema.KindInt, 0)
	}
	d.fit("contacts", fields...).wants(t, http.StatusRequestEntityTooLarge, "LIMIT", "2000", "2001")
	if sch := d.send("GET", "/v1/bases/shop/schema", nil).schema(t); len(sch.Attrs) != 0 {
		t.Errorf("%d attributes were made", len(sch.Attrs))
	}
	if sch := d.fit("contacts", fields[1:]...).schema(t); len(sch.Attrs) != schema.MaxAttributes {
		t.Errorf("%d attributes", len(sch.Attrs))
	}
	d.must("", "CREATE BASE tight WITH (schema = strict)")
	body := []byte(`{"target": "contacts", "fields": [{"Name": "x", "Type": {"Kind": 2}}]}`)
	d.post("/v1/bases/tight/schema/fit", jsonType, body).wants(t, http.StatusNotFound, "UNKNOWN_NAME", "strict")
}

// TestFitWidens holds that an inferred type becomes one that holds what came before and what is to come, and reads back
// as it was.
func TestFitWidens(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.post(contactsPath, ndjsonType, []byte("{\"id\":\"a\",\"n\":12,\"day\":\"2026-04-01\",\"big\":99999999999999999}\n{\"id\":\"b\",\"n\":-3,\"day\":null}\n")).result(t)
	d.post(visitsPath, ndjsonType, []byte("{\"contact\":\"a\",\"time\":\"2026-04-01\",\"amount\":12}\n")).result(t)
	d.must("shop", "CREATE SEGMENT many AS n > 10")
	d.is("COUNT DID visit[amount = 12]", "1")
	sch := d.fit("contacts", field("n", schema.KindDecimal, 2), field("day", schema.KindTimestamp, 0), field("big", schema.KindDecimal, 2), field("new", schema.KindInt, 0)).schema(t)
	for name, want := range map[string]string{"n": "DECIMAL(2)", "day": "TIMESTAMP", "big": "INT", "new": "INT"} {
		if a, ok := sch.Attr(name); !ok || a.Type.String() != want || !a.Inferred {
			t.Errorf("%s: %+v, want %s", name, a, want)
		}
	}
	d.is("SELECT id, n, day, big FROM contacts ORDER BY id", "a,12.00,2026-04-01T00:00:00Z,99999999999999999\nb,-3.00,,")
	d.is("COUNT IN SEGMENT many", "1")
	if sch := d.fit("contacts", field("n", schema.KindText, 0)).schema(t); sch.Attrs[0].Type.String() != "DECIMAL(2)" {
		t.Errorf("the segment many would have lost its meaning: %+v", sch.Attrs[0])
	}
	d.fit("visit", field("amount", schema.KindDecimal, 1)).schema(t)
	d.post(visitsPath, ndjsonType, []byte("{\"contact\":\"a\",\"time\":\"2026-04-02\",\"amount\":12.5}\n")).result(t)
	d.is("SELECT amount FROM visit ORDER BY time", "12.0\n12.5")
	d.is("COUNT DID visit[amount = 12]", "1")
}
