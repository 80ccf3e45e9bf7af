package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCopyMends holds that COPY mends the values of a file by functions, and rejects the rows that they cannot read.
func TestCopyMends(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	file := filepath.Join(s.dir, "people.csv")
	const rows = "id;first;last;born;spent;tags;phone\n1; Anna ;Nowak;05.04.1991;1.234,50 €;red, blue;+48 22 123\n2;Jan;;31.12.1980;7,5;;\n3;Eva;B;31.02.1990;1;a;1\n4;Ida;C;;many;a;1\n"
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	s.run(exitOK, "CREATE ATTRIBUTE name TEXT; CREATE ATTRIBUTE born DATE; CREATE ATTRIBUTE spent DECIMAL(2); CREATE ATTRIBUTE colours SET; CREATE ATTRIBUTE phone TEXT")
	said := s.run(exitOK, "COPY contacts FROM '"+file+"' (id = id, name = concat(trim(first), ' ', last), born = parse_date(born, 'DD.MM.YYYY'), "+
		"spent = parse_number(spent, ','), colours = split(tags, ','), phone = regexp_replace(phone, '[^0-9]', '', 'g')) ON ERROR SKIP")
	if !strings.Contains(said, "2 rows in, 2 rejected") || !strings.Contains(said, "born: … is no date") {
		t.Error(said)
	}
	const want = "id,name,born,spent,size,phone\n1,Anna Nowak,1991-04-05,1234.50,2,4822123\n2,Jan ,1980-12-31,7.50,"
	if got := s.run(exitOK, "SELECT id, name, born, spent, size(colours) AS size, phone FROM contacts ORDER BY id"); !strings.HasPrefix(got, want) || strings.Count(got, "\n") != 3 {
		t.Errorf("got %s", got)
	}
}
