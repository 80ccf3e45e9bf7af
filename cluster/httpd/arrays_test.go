package httpd

import (
	"strings"
	"testing"
)

// TestArrays holds what arrays of JSON become: sets of the texts of what they hold, also where that is declared.
func TestArrays(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE EVENT declared (product_ids SET, note TEXT)")
	for _, event := range []string{"declared", "n3"} {
		path := "/v1/bases/shop/events/" + event
		if res := d.post(path, jsonType, []byte(`{"contact":"a","time":"2026-01-01","product_ids":[1010, 102, 1.50]}`)).result(t); res.Events != 1 {
			t.Fatalf("%s: %+v", event, res)
		}
		d.post(path, jsonType, []byte(`{"contact":"b","time":"2026-01-01","product_ids":[true, "x", null]}`)).result(t)
		d.is("COUNT DID "+event+"[product_ids HAS '101']", "0")
		d.is("COUNT DID "+event+"[product_ids HAS '1010' AND product_ids HAS '1.50' AND size(product_ids) = 3]", "1")
		d.is("COUNT DID "+event+"[product_ids HAS 'true' AND product_ids HAS 'x' AND size(product_ids) = 2]", "1")
	}
	// A TEXT keeps any array as it was written.
	for _, note := range []string{`[1, 2]`, `["a","b"]`, `[{"sku":"x"}]`, `[[1],[2]]`} {
		body := `{"contact":"t","time":"2026-01-02","note":` + note + `}`
		d.post("/v1/bases/shop/events/declared", ndjsonType, []byte(body)).result(t)
		d.is("COUNT DID declared[note = '"+note+"']", "1")
	}
}

// TestLineItems makes an event of each item of an order.
func TestLineItems(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const order = `[{"contact":"a","time":"2026-01-01T10:00:00Z","order_no":"O-1","items":[{"sku":"x","price":12},{"sku":"y","price":3.5}]},
		{"contact":"b","time":"2026-01-01T11:00:00Z","order_no":"O-2","items":[{"sku":"x","price":12}]}]`
	d.must("shop", `CREATE EVENT line (order_no TEXT, "items.sku" TEXT, "items.price" DECIMAL(2))`)
	if res := d.post("/v1/bases/shop/events/line?each=items", jsonType, []byte(order)).result(t); res.Events != 3 || res.Rows != 3 {
		t.Errorf("the items: %+v", res)
	}
	got := d.must("shop", `SELECT contact, order_no, "items.sku", "items.price" FROM line ORDER BY order_no, "items.sku"`)
	if want := "a,O-1,x,12.00\na,O-1,y,3.50\nb,O-2,x,12.00"; strings.ReplaceAll(got, "\r", "") != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	d.post("/v1/bases/shop/events/line?dates=never", jsonType, []byte(order)).wants(t, 400, "INVALID", "dates=never")
}
