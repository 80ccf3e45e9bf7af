package httpd

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestMethods: each path says which methods it takes.
func TestMethods(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, c := range []struct{ method, path, allow string }{
		{"GET", "/v1/statements/7", "DELETE, POST"}, {"DELETE", "/v1/statements", "GET, HEAD, POST"}, {"POST", "/healthz", "GET, HEAD"},
		{"PUT", "/metrics", "GET, HEAD"}, {"POST", "/v1/bases/shop/schema", "GET, HEAD"}, {"DELETE", "/v1/bases/shop/contacts", "POST"},
	} {
		r := d.send(c.method, c.path, nil)
		r.wants(t, http.StatusMethodNotAllowed, "INVALID", "takes", "not "+c.method)
		if got := r.head.Get("Allow"); got != c.allow {
			t.Errorf("%s %s: Allow %q, want %q", c.method, c.path, got, c.allow)
		}
	}
}

// TestOldClients: HTTP/1.0 needs no Host, and health checks send none.
func TestOldClients(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, path := range []string{"/healthz", "/readyz"} {
		if got := d.raw("GET " + path + " HTTP/1.0\r\n\r\n"); !strings.HasPrefix(got, "HTTP/1.0 200 ") {
			t.Errorf("%s: %s", path, got)
		}
		if got := d.raw("GET " + path + " HTTP/1.0\r\nOrigin: http://localhost\r\n\r\n"); !strings.HasPrefix(got, "HTTP/1.0 403 ") {
			t.Errorf("%s with an origin: %s", path, got)
		}
	}
}

// raw sends bytes and returns all that comes back.
func (d *frontend) raw(request string) string {
	d.t.Helper()
	c := d.dial()
	if _, err := io.WriteString(c, request); err != nil {
		d.t.Fatal(err)
	}
	got, err := io.ReadAll(c)
	if err != nil {
		d.t.Fatal(err)
	}
	return string(got)
}

// TestStatementBodies: what does not come whole, or packed, or with a parameter twice, is told; a byte-order mark is not read.
func TestStatementBodies(t *testing.T) {
	d := openFrontend(t)
	c := d.dial()
	if _, err := io.WriteString(c, "POST /v1/query?base=shop HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\nCOUNT TRUE"); err != nil {
		t.Fatal(err)
	}
	if err := c.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if res, body := response(t, c); res.StatusCode != http.StatusBadRequest || !strings.Contains(body, "ends after 10 bytes") {
		t.Errorf("%d %s", res.StatusCode, body)
	}
	ask := func(body string, headers ...string) reply {
		return d.send("POST", "/v1/query?base=shop&format=csv", strings.NewReader(body), headers...)
	}
	ask("\x1f\x8b", "Content-Encoding", "gzip").wants(t, http.StatusBadRequest, "INVALID", "gzip", "cannot be read")
	document := []string{"Content-Type", "application/json"}
	ask(`{"statement": "COUNT id = $a", "params": {"a": "x", "a": "y"}}`, document...).wants(t, http.StatusBadRequest, "INVALID", "$a", "twice")
	if r := ask("\ufeff"+`{"statement": "COUNT id = $a", "params": {"a": "x"}}`, document...); r.status != http.StatusOK {
		t.Errorf("%d %s", r.status, r.body)
	}
	if r := ask("COUNT", "Content-Encoding", "Identity"); r.status != http.StatusOK {
		t.Errorf("%d %s", r.status, r.body)
	}
}

// TestSchemaInWords: the schema names types as statements do, and programs that read the other form still can.
func TestSchemaInWords(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, text := range []string{
		"CREATE ATTRIBUTE email TEXT PERSONAL", "CREATE EVENT sale (amount DECIMAL(2), order_no TEXT) ID order_no KEEP 400d",
		"CREATE OBJECT pet (born DATE)", "CREATE SEGMENT s AS DID sale",
	} {
		d.must("shop", text)
	}
	body := d.send("GET", "/v1/bases/shop/schema", nil).body
	var got map[string]json.RawMessage
	if err := json.Unmarshal([]byte(body), &got); err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{
		"attributes":         `[{"name":"email","type":"TEXT","personal":true,"address":true}]`,
		"event_types":        `[{"name":"sale","properties":[{"name":"amount","type":"DECIMAL(2)"},{"name":"order_no","type":"TEXT"}],"id":"order_no","keep_days":400}]`,
		"object_types":       `[{"name":"pet","properties":[{"name":"id","type":"TEXT"},{"name":"born","type":"DATE"}]}]`,
		"segment_conditions": `[{"name":"s","condition":"DID sale"}]`,
	} {
		if !bytes.Equal(got[key], []byte(want)) {
			t.Errorf("%s is %s, want %s", key, got[key], want)
		}
	}
	var plain, whole schema.Schema
	for _, key := range []string{"attributes", "event_types", "object_types", "segment_conditions"} {
		delete(got, key)
	}
	alone, _ := json.Marshal(got)
	if err := json.Unmarshal(alone, &plain); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(body), &whole); err != nil || !reflect.DeepEqual(plain, whole) || len(whole.Events) != 2 {
		t.Errorf("a program of before reads %+v, not %+v: %v", whole, plain, err)
	}
}
