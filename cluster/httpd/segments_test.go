package httpd

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"
)

func TestSegmentOfRows(t *testing.T) {
	t.Parallel()
	d := seven(t)
	const path = "/v1/bases/shop/segments/list"
	for _, c := range []struct{ path, contentType, body, want string }{
		{path, "text/csv", "id,name\nc1,x\nc2,x\nnobody,x\nc1,x\n", `{"segment":"list","members":2,"unknown":1,"first_unknown":["nobody"]}`},
		{path, "text/csv", "id\nc1\n", `"code":"EXISTS"`},
		{path + "?replace=true", "application/json", `[{"id": "c3"}, {"id": null}, {"id": 7}]`, `{"segment":"list","replaced":true,"members":1,"unknown":1,"rejected":1,"first_unknown":["7"]}`},
		{path + "?replace=true", "text/csv", "contact\nc1\n", `no column id`},
		{path + "?replace=true", "application/x-ndjson", "{\"id\": \"c4\"}\n{\"id\": ", `row 2 cannot be read`},
		{path + "?replace=true", "text/csv", "name;id\nAnna;c1\nBen;M\xfcller\n", `line 3 cannot be read: column id`},
		{path + "?replace=true", "text/csv", "id,name\nc1,a\nc2,b,x\n", `line 3 cannot be read: the row has 3 fields, the header has 2; nothing was made or replaced`},
		{path + "?replace=true", "text/csv", "id,name\n,a\n,b\n", `none of the 2 rows has a value in id`},
		{path + "?replace=true", "text/csv", "id\nc4\n" + strings.Repeat("x", 2000) + "\n", `"members":1,"unknown":1}`},
		{path + "?replace=true", "application/x-ndjson", "{\"id\": \"c4\"}\n{\"x\": 1, \"id\": \"c5\"}\n", `"members":2`},
		{path + "?replace=true", "text/csv", "contact\n", `no column id`},
		{"/v1/bases/shop/segments/none", "text/csv", "id\n", `{"segment":"none","members":0,"unknown":0}`},
		{"/v1/bases/shap/segments/none", "text/csv", "id\n", `UNKNOWN_NAME`},
	} {
		if r := d.post(c.path, c.contentType, []byte(c.body)); !strings.Contains(r.body, c.want) {
			t.Errorf("%s %s\n got %d %s\nwant %s", c.path, c.body, r.status, r.body, c.want)
		}
	}
	d.is("SELECT id FROM contacts WHERE IN SEGMENT list ORDER BY id", "c4\nc5")
	if got := d.must("shop", "SHOW SEGMENTS"); strings.Contains(got, "filled") {
		t.Errorf("a segment is left over:\n%s", got)
	}
}

// TestSegmentByAttribute finds contacts by what they are called elsewhere.
func TestSegmentByAttribute(t *testing.T) {
	t.Parallel()
	d := seven(t)
	for id, email := range map[string]string{"c1": "Anna@example.com", "c2": "ben@example.com ", "c3": "ben@example.com"} {
		d.must("shop", fmt.Sprintf("UPSERT CONTACT '%s' SET email = '%s'", id, email))
	}
	const path = "/v1/bases/shop/segments/fair"
	for _, c := range []struct{ how, body, want string }{
		{"?by=email", "email\nanna@example.com\n BEN@example.com\nx@example.com\nX@example.com\n\"\"\n", `"members":3,"unknown":2,"rejected":1,"first_unknown":["x@example.com"]}`},
		{"?replace=true", "id\nanna@example.com\n", `keeps its 3 members`},
		{"?replace=true&by=email", "email\nx@example.com\n", `keeps its 3 members`},
		{"?replace=true&by=mail", "mail\nx@example.com\n", `there is no attribute mail`},
		{"?replace=true&by=created_at", "created_at\n2026-01-01\n", `contacts are not found by created_at`},
		{"?replace=true&by=email", "id\nx@example.com\n", `no column email`},
		{"?replace=true&by=n", "n\n3\n", `"members":`},
	} {
		if r := d.post(path+c.how, "text/csv", []byte(c.body)); !strings.Contains(r.body, c.want) {
			t.Errorf("%s %s\n got %d %s\nwant %s", c.how, c.body, r.status, r.body, c.want)
		}
	}
}

// TestListOfRows: values that cannot be read or kept leave the list as it was.
func TestListOfRows(t *testing.T) {
	t.Parallel()
	d := seven(t)
	const path = "/v1/bases/shop/lists/names"
	for _, c := range []struct{ path, body, want string }{
		{path, "value\nAda\n\nBo\n", `{"list":"names","values":2,"rejected":1}`},
		{path + "?replace=true", "value\nM\xfcller\nBo\n", `line 2 cannot be read: column value`},
		{path + "?replace=true", "value,x\nAda,1\nBo\n", `line 3 cannot be read: the row has 1 field, the header has 2`},
		{path + "?replace=true", "value,x\n,1\n,2\n", `none of the 2 rows has a value`},
		{path + "?replace=true", "value\nAda\n" + strings.Repeat("x", 5000) + "\n", `line 3 cannot be read: the value has 5000 bytes; one of a list has at most 4096`},
	} {
		if r := d.post(c.path, "text/csv", []byte(c.body)); !strings.Contains(r.body, c.want) {
			t.Errorf("%s %.80s\n got %d %s\nwant %s", c.path, c.body, r.status, r.body, c.want)
		}
	}
	if got := d.must("shop", "SHOW LISTS"); !strings.Contains(got, "names") || !strings.Contains(got, "2") {
		t.Errorf("the list is not what it was: %s", got)
	}
}

// TestSegmentOfRowsIsAllOrNothing: rows that break off in the middle leave the segment as it was.
func TestSegmentOfRowsIsAllOrNothing(t *testing.T) {
	t.Parallel()
	d := seven(t)
	d.must("shop", "CREATE STATIC SEGMENT list ('c6')")
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	fmt.Fprintln(z, "id")
	for i := range 50_000 {
		fmt.Fprintf(z, "c%d\n", i)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	r := d.post("/v1/bases/shop/segments/list?replace=true", "text/csv", b.Bytes()[:b.Len()-20])
	if p := r.problem(t); p.Code != "INVALID" || !strings.Contains(p.Message, "cannot be read") {
		t.Errorf("%d %s", r.status, r.body)
	}
	d.is("SELECT id FROM contacts WHERE IN SEGMENT list", "c6")
	if got := d.must("shop", "SHOW SEGMENTS"); strings.Contains(got, "filled") {
		t.Errorf("a segment is left over:\n%s", got)
	}
}

// TestSchemaIsLean: the schema does not carry the whole of long conditions, which clients do not need to load.
func TestSchemaIsLean(t *testing.T) {
	t.Parallel()
	d := seven(t)
	d.must("shop", "CREATE SEGMENT long AS name IN ('"+strings.Repeat("ü", 5000)+"')")
	d.must("shop", "CREATE SEGMENT short AS n > 1")
	r := d.send("GET", "/v1/bases/shop/schema", nil)
	if len(r.body) > 3000 || !strings.Contains(r.body, `üü…"`) || !strings.Contains(r.body, `"n \u003e 1"`) && !strings.Contains(r.body, `"n > 1"`) {
		t.Errorf("%d bytes: %s", len(r.body), r.body)
	}
	d.is("COUNT IN SEGMENT long OR IN SEGMENT short", "5")
}

func TestNoRowsReplaceNothing(t *testing.T) {
	t.Parallel()
	d := seven(t)
	d.must("shop", "CREATE STATIC SEGMENT s ('c1')")
	d.must("shop", "CREATE LIST l ('c1')")
	for _, c := range []struct{ path, contentType, body, want string }{
		{"lists/l?replace=true", csvType, "Unauthorized", "keeps its 1 value"},
		{"lists/l?replace=true", csvType, "<html>\n<body>\nsign in\n</body>\n</html>\n", "web page"},
		{"lists/l?replace=true", ndjsonType, "", "keeps its 1 value"},
		{"lists/l?replace=true", jsonType, `{"message":"Bad credentials"}`, "an error in JSON"},
		{"segments/s?replace=true", csvType, "id\n", "keeps its 1 member"},
		{"segments/s?replace=true&by=n", jsonType, "[]", "keeps its 1 member"},
		{"segments/s?replace=true&allow_empty=true", csvType, "id\n", `"members":0`},
		{"lists/l?replace=true&allow_empty=true", jsonType, "[]", `"values":0}`},
		{"lists/l?replace=true", csvType, "DE\nAT\n", "may be a value"},
		{"lists/l?replace=true", csvType, "country\nAT\n", `"values":1,"header":"country"}`},
		{"lists/l?replace=true", csvType, "value\nAT\n", `"values":1}`},
		{"lists/l?replace=true", jsonType, ` [ "a,]\"", "b\\", 7 ]`, `"values":3}`},
		{"segments/s?replace=true", jsonType, `["c1","c2"]`, `"members":2`},
		{"segments/s?replace=true", jsonType, `["c1",`, `"error"`},
	} {
		if r := d.post("/v1/bases/shop/"+c.path, c.contentType, []byte(c.body)); !strings.Contains(r.body, c.want) {
			t.Errorf("%s %s\n got %d %s\nwant %s", c.path, c.body, r.status, r.body, c.want)
		}
	}
}

func TestSegmentOfLooseIDs(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	for _, id := range []string{"17850", "2.0", "2", "ann@example.com", "Bob@Example.com", "eve@example.com", "Eve@example.com"} {
		d.must("shop", fmt.Sprintf("UPSERT CONTACT '%s' SET n = 1", id))
	}
	const path = "/v1/bases/shop/segments/s?replace=true"
	r := d.post(path, jsonType, []byte(`["17850.0", "2.0", "Ann@Example.com\u00a0", "bob@example.com", "Eve@example.com", "9.0", " "]`))
	if want := `"members":5,"unknown":1,"rejected":1,"first_unknown":["9"]`; !strings.Contains(r.body, want) {
		t.Errorf("got %s, want %s", r.body, want)
	}
	d.is("SELECT id FROM contacts WHERE IN SEGMENT s ORDER BY id", "17850\n2.0\nBob@Example.com\nEve@example.com\nann@example.com")
	d.post(path, csvType, []byte("id\n2\n6.20123E+12\n")).wants(t, 400, "INVALID", "line 3", "exponent")
	d.post(path+"&ids=exact", csvType, []byte("id\n17850.0\n")).wants(t, 400, "INVALID", "keeps its 5 members")
}
