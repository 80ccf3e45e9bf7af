package main

import (
	"fmt"
	"strings"
	"testing"
)

// TestCopyInfersTypes: names that nobody declared get the type that their values show, and the answer says which.
func TestCopyInfersTypes(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	path := s.file("c.csv", "customer_id,age,newsletter,signup,zip,price,qty,nothing\nc1,31,true,2026-01-02,01234,12,2,\nc2,44,false,2026-02-01,09999,12.50,1,\nc3,9,true,,10115,3,1,\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (*, id = customer_id, total = price * qty)", path)),
		"new: age INT, newsletter BOOL, signup DATE, zip TEXT (leading zeros), total DECIMAL(2)\n")
	s.is("COUNT age > 30", "2")
	s.is("COUNT newsletter", "2")
	s.is("SELECT id, zip, total FROM contacts ORDER BY id", "c1,01234,24.00\nc2,09999,12.50\nc3,10115,3.00")

	// As a spreadsheet of another country saves it, events and JSON alike.
	s.run(exitOK, fmt.Sprintf("COPY sale FROM '%s' (*, contact = Kunde, time = Datum)", s.file("de.csv", "Kunde;Datum;Betrag\n1;19.07.2026;95,30\n2;03.07.2026;1.000,00\n")))
	s.is("SELECT contact, time, Betrag FROM sale ORDER BY contact", "1,2026-07-19T00:00:00Z,95.30\n2,2026-07-03T00:00:00Z,1000.00")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY buy FROM '%s'", s.file("j.ndjson", `{"contact":"a","time":"2026-01-02","total":12}
{"contact":"b","time":"2026-01-02","total":12.5,"note":"2026-01-01"}
{"contact":"b","time":"2026-01-02","note":"later"}`))), "new of buy: total DECIMAL", "note TEXT")
	s.is("SELECT sum(total) FROM buy", "24.500000")

	// A value far behind the first block counts too.
	var far strings.Builder
	far.WriteString("id,late\n")
	for i := range 20_000 {
		fmt.Fprintf(&far, "f%d,%d\n", i, i)
	}
	far.WriteString("f,12.75\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s'", s.file("far.csv", far.String()))), "new: late DECIMAL(2)")
	s.is("SELECT late FROM contacts WHERE id = 'f'", "12.75")
}

// TestCopyOtherLetters: a column goes to the declared name that differs in capitals or in what stands between its words
// alone, unless two could be meant.
func TestCopyOtherLetters(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE country TEXT; CREATE ATTRIBUTE opted_in BOOL; CREATE ATTRIBUTE age INT; CREATE EVENT sale (Sum DECIMAL(2)); CREATE LOOKUP store (city TEXT) KEY store_id")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s'", s.file("up.csv", "ID,COUNTRY,Opted In,Age,AGE\n1,PL,yes,3,4\n"))),
		"COUNTRY into country", `"Opted In" into opted_in`, "new: Age INT beside age, AGE INT beside age")
	s.is("SELECT country, opted_in, age FROM contacts", "PL,true,")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s'", s.file("both.csv", "id,country,Country\n2,PL,DE\n"))), "new: Country TEXT beside country")
	s.is("SELECT country, Country FROM contacts WHERE id = '2'", "PL,DE")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY sale FROM '%s'", s.file("sale.csv", "Contact,Time,SUM\n1,2026-01-02,3.50\n"))), "SUM into Sum")
	s.is("SELECT contact, Sum FROM sale", "1,3.50")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY store FROM '%s'", s.file("stores.csv", "Store Id,CITY\ns1,Oslo\n"))), `"Store Id" into store_id, CITY into city`)
	more := s.file("more.csv", "store_id,city,note\ns2,Rome,x\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY store FROM '%s'", more)), "new of store: note TEXT")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY store FROM '%s'", s.file("top.csv", "Details,Also,Where\nstore_id,city,x\ns2,Rome,x\n"))),
		"nothing is mapped to store_id", "WITH (header = N)")
	// A first line with gaps is a heading, so the columns are named below it.
	heading := s.file("heading.csv", "Details,,Where\nstore_id,city,x\ns2,Rome,x\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY store FROM '%s' (store_id = store_id, city = city)", heading)), "the lines above line 2")
	mac := s.file("mac.csv", "store_id,city\ns3,Krako\u0301w\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY store FROM '%s'", mac)), "stand behind their letters", "WITH (encoding = 'utf-8-mac')")
	s.run(exitOK, fmt.Sprintf("COPY store FROM '%s' WITH (encoding = 'utf-8-mac')", mac))
	s.run(exitOK, "TRACK visit FOR '1' (store_id = 's3')")
	s.is("COUNT DID visit[store.city = 'Kraków']", "1")
}

// TestCopyWithoutHeader: a file whose first line is a row says what to write, so that no row is taken for names unseen.
func TestCopyWithoutHeader(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	path := s.file("top.csv", "17|Ann\n18|Bea\n")
	const says = "if it is a row write WITH (header = false)"
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", path)), says)
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id = \"17\") WITH (dry_run)", path)), says)
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id = \"17\")", path)), says)
	if out := s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id = column1, name = column2) WITH (header = false)", path)); strings.Contains(out, says) {
		t.Error(out)
	}
	s.is("SELECT id, name FROM contacts ORDER BY id", "17,Ann\n18,Bea")
	one := s.file("one.csv", "Ann,Oslo\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s'", one)), "the file has one line", says)
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' WITH (dry_run)", one)), "the file has one line", says)

	// Where rows do not have as many fields as the header, another separator may be the reason.
	comma := s.file("comma.csv", "id,a\n1,2\n1,2,3\n")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", comma)), "the row has 3 fields", "the fields were separated by ','", "delimiter = '…'", "ON ERROR SKIP")
}

// TestCopyKeyTwice: a row that is rejected for its id does not widen the attribute that the same column goes to.
func TestCopyKeyTwice(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	path := s.file("twice.csv", "n,x\n1,a\n,b\n3,c\n")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s' (*, id = n, number = n)", path)), "line 3", "the id is empty")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (*, id = n, number = n) ON ERROR SKIP", path)), "2 rows in, 1 rejected", "number INT")
	long := s.file("long.csv", "n,x\n1,a\n"+strings.Repeat("7", 2000)+",b\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id = n, long = n) ON ERROR SKIP", long)), "1 row in, 1 rejected", "long TEXT")
}

// TestCopyAsks: what can be read in two ways is asked, and nothing is made until it is answered.
func TestCopyAsks(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	path := s.file("days.csv", "id,day\n1,01/02/2026\n2,03/04/2026\n")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", path)), `"01/02/2026" may have its day or its month first`, "WITH (dates = 'DD/MM/YYYY')", "WITH (dates = 'MM/DD/YYYY')")
	s.run(exitFailed, "COUNT day IS NULL")
	s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' WITH (dates = 'DD/MM/YYYY')", path))
	s.is("SELECT day FROM contacts ORDER BY id", "2026-02-01\n2026-04-03")

	serial := s.file("serial.csv", "id,signup_date\n7,46024\n8,46025\n")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", serial)), "may be a number or 2026-01-02 as spreadsheets count days", "WITH (dates = 'signup_date=serial')")
	s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' WITH (dates = 'serial')", serial))
	s.is("SELECT signup_date FROM contacts WHERE id IN ('7', '8') ORDER BY id", "2026-01-02\n2026-01-03")
}

// TestCopyRefusedLeavesNothing: a load of which no row goes in leaves no attribute, nor a file of too many columns.
func TestCopyRefusedLeavesNothing(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", s.file("bad.csv", "id,age\n1,x\n2,3,4\n")))
	var wide strings.Builder
	wide.WriteString("id")
	for i := range 3000 {
		fmt.Fprintf(&wide, ",c%d", i)
	}
	fmt.Fprintf(&wide, "\nx%s\n", strings.Repeat(",1", 3000))
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", s.file("wide.csv", wide.String()))), "at most 2000 attributes")
	s.is("SHOW ATTRIBUTES", "id,TEXT,no,\ncreated_at,TIMESTAMP,no,")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' ON ERROR SKIP", s.file("bad.csv", "id,age\n1,x\n2,3,4\n"))), "new: age TEXT")
}

// TestCopyDryRun shows what a file would become, and leaves neither rows nor names nor a trace of a load.
func TestCopyDryRun(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	path := s.file("c.csv", "ID,zip,price,qty\nc1,01234,2.50,2\nc2,09999,1,1,1\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (*, total = price * qty) WITH (dry_run)", path)),
		"Nothing was written", "new, leading zeros", "price * qty", "5.00", "line 3 does not fit")
	s.is("COUNT", "0")
	s.is("SHOW ATTRIBUTES", "id,TEXT,no,\ncreated_at,TIMESTAMP,no,")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (*, total = price * qty) ON ERROR SKIP", path)), "1 row in, 1 rejected")
}

// TestCopyTomorrow: a file of the same name with other rows is another file; the same rows are loaded once.
func TestCopyTomorrow(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	load := fmt.Sprintf("COPY seen FROM '%s'", s.file("daily.csv", "contact,time,n\na,2026-01-01,1\n"))
	s.run(exitOK, load)
	mustSay(t, s.run(exitOK, load), "0 new, 1 already in")
	s.file("daily.csv", "contact,time,n\na,2026-01-02,2\n")
	s.run(exitOK, load)
	mustSay(t, s.run(exitOK, load), "0 new, 1 already in")
	s.is("SELECT count(*), sum(n) FROM seen", "2,3")
}
