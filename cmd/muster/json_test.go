package main

import (
	"fmt"
	"strings"
	"testing"
)

// TestCopyLeavesAbsentKeys holds that COPY of JSON changes what a row names, whoever else is in the file.
func TestCopyLeavesAbsentKeys(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE x INT; CREATE ATTRIBUTE y TEXT; UPSERT CONTACT 'a' SET x = 1, y = 'old'; UPSERT CONTACT 'b' SET x = 1, y = 'old'")
	path := s.file("changes.ndjson", `{"id":"a","x":2}
{"id":"b","y":null}
{"id":"c","x":7}
{"id":"c","y":"new"}
`)
	s.run(exitOK, "COPY contacts FROM '"+path+"'")
	s.is("SELECT id, x, y FROM contacts ORDER BY id", "a,2,old\nb,1,\nc,7,new")
	// What is computed of a key that is absent leaves the value too.
	s.run(exitOK, "UPSERT CONTACT 'b' SET y = 'old'")
	s.run(exitOK, "COPY contacts FROM '"+path+"' (id = id, y = upper(y))")
	s.is("SELECT id, x, y FROM contacts ORDER BY id", "a,2,old\nb,1,\nc,7,NEW")
}

// TestJSONFiles holds that a .json file is read however it is laid out, by all that reads files.
func TestJSONFiles(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	array := s.file("people.json", "\xef\xbb\xbf[\n  {\"id\": \"c1\", \"n\": 1},\n  {\"id\": \"c3\", \"n\": 3},\n  {\n    \"id\": \"c5\",\n    \"n\": 5\n  }\n]\n")
	s.run(exitOK, "CREATE ATTRIBUTE n INT; COPY contacts FROM '"+array+"'")
	s.is("SELECT id, n FROM contacts ORDER BY id", "c1,1\nc3,3\nc5,5")
	mustSay(t, s.run(exitOK, "CREATE STATIC SEGMENT s FROM '"+array+"'"), "3 members")
	values := s.file("values.json", "[\n {\"value\": \"PL\"},\n {\"value\": \"NO\"}\n]")
	mustSay(t, s.run(exitOK, "CREATE LIST eu FROM '"+values+"'"), "2 values")
	one := s.file("one.json", "{\n  \"id\": \"c7\",\n  \"n\": 7\n}\n")
	s.run(exitOK, "COPY contacts FROM '"+one+"'")
	s.is("SELECT n FROM contacts WHERE id = 'c7'", "7")
	cut := s.file("cut.json", "[{\"id\": \"c8\"}, {\"id\": \"c")
	mustSay(t, s.run(exitFailed, "COPY contacts FROM '"+cut+"'"), "row 2", "ends before it does")
	s.is("COUNT", "4")
}

// TestCopyEach makes an event of each item of a file's orders.
func TestCopyEach(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	orders := s.file("orders.json", `[
  {"contact": "a", "time": "2026-01-01", "no": "O-1", "items": [{"sku": "x", "n": 2}, {"sku": "y", "n": 1}]},
  {"contact": "b", "time": "2026-01-02", "no": "O-2", "items": []}
]`)
	mustSay(t, s.run(exitOK, "COPY line FROM '"+orders+"' WITH (each = 'items')"), "2 rows in", "their array items is empty: 1")
	s.is(`SELECT contact, no, "items.sku", "items.n" FROM line ORDER BY no, "items.sku"`, "a,O-1,x,2\na,O-1,y,1")
}

// TestCopyLateKeys names a key that first occurs behind the first block: JSON has no header that would lack it.
func TestCopyLateKeys(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	var rows strings.Builder
	for i := range 9000 {
		fmt.Fprintf(&rows, "{\"id\":\"k%d\"}\n", i)
	}
	path := s.file("late.ndjson", rows.String()+`{"id":"last","y":1.5}`)
	mustSay(t, s.run(exitOK, "COPY contacts FROM '"+path+"' (id = id, y = y, z = zz)"), "no row of the file has a value for zz")
	s.is("SELECT id, y FROM contacts WHERE y IS NOT NULL", "last,1.500000")
	short := s.file("short.ndjson", `{"id":"a","name":"x"}`)
	mustSay(t, s.run(exitFailed, "COPY contacts FROM '"+short+"' (id = id, n = nme)"), "did you mean name")
}

// TestJSONThatIsNone names what is wrong with a file and what leads on, also where no row of it can be read.
func TestJSONThatIsNone(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE ltv DECIMAL(2); CREATE ATTRIBUTE day DATE")
	for i, c := range []struct{ text, says, options string }{
		{"// people\n[\n{\"id\":\"a\"}\n]", "a comment, which JSON has not", ""},
		{"```json\n[\n{\"id\":\"a\"}\n]\n```", "the fence of a text in Markdown", ""},
		{`[{"id":"a","ltv":NaN}]`, "WITH (null = '…')", "null = 'NaN'"},
		{`[{"id":"a","ltv":"n/a"}]`, "WITH (null = '…')", "null = 'n/a'"},
		{"[{\"id\":\"a\",\"ltv\":null,\"city\":\"K\xf6ln\"}]", "the text is not UTF-8", "encoding = 'windows-1252'"},
		{`{"id":"a","ltv":null,"day":"01/02/2026"}`, "WITH (dates = 'DD/MM/YYYY')", "dates = 'DD/MM/YYYY'"},
	} {
		copying := "COPY contacts FROM '" + s.file(fmt.Sprintf("%d.json", i), c.text) + "'"
		mustSay(t, s.run(exitFailed, copying), c.says)
		if c.options != "" {
			s.run(exitOK, copying+" WITH ("+c.options+")")
			s.is("SELECT id, ltv FROM contacts", "a,")
			s.run(exitOK, "DELETE CONTACT 'a'")
		}
	}
}
