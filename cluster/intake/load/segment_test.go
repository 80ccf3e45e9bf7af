package load

import "testing"

func TestFailedDownload(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT 'a' SET country = 'DE'", "CREATE STATIC SEGMENT optout ('a')", "CREATE LIST blocked ('DE')")
	for _, c := range []struct{ name, text, want string }{
		{"x.csv", "<html><body>Please sign in</body></html>\n", "web page"},
		{"x.csv.gz", "\n\n<!DOCTYPE html>\n<html>\n<body>\nPlease sign in\n</body>\n</html>\n", "web page"},
		{"x.csv", "Unauthorized", "keeps its 1"},
		{"x.csv", "id\n", "WITH (allow_empty)"},
		{"x.csv", "", "empty"},
		{"x.ndjson", "", "keeps its 1"},
		{"x.json", "[]", "keeps its 1"},
		{"x.json", `{"error": "Unauthorized"}`, "an error in JSON"},
	} {
		s.file(c.name, c.text)
		s.says("CREATE OR REPLACE STATIC SEGMENT optout FROM '@/"+c.name+"' ON ERROR SKIP", "error:", c.want)
		s.says("CREATE OR REPLACE LIST blocked FROM '@/"+c.name+"' ON ERROR SKIP", "error:", c.want)
	}
	s.is("COUNT IN SEGMENT optout AND country IN LIST blocked", "1")
	s.file("x.csv", "id\n")
	s.says("CREATE OR REPLACE STATIC SEGMENT optout FROM '@/x.csv' WITH (allow_empty)", "Members:0")
	s.says("CREATE OR REPLACE LIST blocked FROM '@/x.csv' WITH (allow_empty)", "Values:0")
	s.file("x.csv", "DE\nAT\n")
	s.says("CREATE LIST dach FROM '@/x.csv'", "error:", "may be a value or the name of the column")
}

func TestListWhoseFirstLineIsARow(t *testing.T) {
	s := newShop(t)
	for _, text := range []string{"ann@x.com,complained\nbob@x.com,\n", "ann@x.com,Hard bounce\nbob@x.com,spam\n", "ann,complained\nbob,\n"} {
		s.file("x.csv", text)
		s.says("CREATE LIST blocked FROM '@/x.csv'", "error:", "may be a value or the name of the column")
	}
	s.file("x.csv", "email,reason\nann@x.com,\nbob@x.com,spam\n")
	s.says("CREATE LIST blocked FROM '@/x.csv'", "Values:2")
}

func TestFileOfIDs(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT '17850' SET n = 1", "UPSERT CONTACT 'ann@example.com' SET n = 1", "UPSERT CONTACT '1.5E+3' SET n = 1")
	const create = "CREATE OR REPLACE STATIC SEGMENT s FROM "
	s.file("x.json.gz", `["ann@example.com", 17850]`)
	s.says(create+"'@/x.json.gz'", "Members:2")
	s.says("CREATE LIST l FROM '@/x.json.gz'", "Values:2")
	s.file("x.csv", "Ann@Example.com\n17850.0\n1.5E+3\n6.20123E+12\n")
	s.says(create+"'@/x.csv'", "error:", "row 4", "exponent")
	s.says(create+"'@/x.csv' ON ERROR SKIP", "Members:3 Unknown:0 Rejected:0 Unread:1")
	s.says(create+"'@/x.csv' WITH (ids = 'exact', header = false)", "Members:1 Unknown:3")
	s.says("CREATE OR REPLACE LIST l FROM '@/x.csv' WITH (header = false)", "Values:4")
	s.ask("UPSERT CONTACT 'v' SET version = '17850.0'")
	s.is("COUNT version IN LIST l", "1")
}

func TestWhichColumnHasTheIDs(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT '1' SET n = 1", "UPSERT CONTACT '3' SET n = 1")
	const create = "CREATE OR REPLACE STATIC SEGMENT s FROM '@/x.csv'"
	for header, member := range map[string]string{
		"order_no,contact":    "3",
		"Order,Contact ID":    "3",
		"contact,id":          "3",
		"customer_no,contact": "1",
		"key,visits":          "1",
	} {
		s.file("x.csv", header+"\n1,3\n")
		s.says(create, "Members:1", "taken from the column")
		s.is("SELECT id FROM contacts WHERE IN SEGMENT s", member)
	}
	s.file("x.csv", "order_no,customer_id\n1,3\n")
	s.says(create, "error:", "order_no or customer_id")
	s.says(create+" (id = order_no)", "Members:1")
	s.file("x.csv", "order_no,contact\n\xff,3\n2,\xff\n")
	s.says(create, "error:", "line 3", "not UTF-8")
}
