package tabular

import (
	"strings"
	"testing"
)

func withHeader(t *testing.T, header string, needs ...string) Options {
	t.Helper()
	opt := Options{Format: CSV, Needs: needs}
	if header == "" {
		return opt
	}
	if err := opt.Dialect.Set("header", header); err != nil {
		t.Fatal(err)
	}
	return opt
}

func TestHeaderByNumber(t *testing.T) {
	const table = "id;note\nc1;\"a;b\"\n"
	for _, c := range []struct{ header, in, want string }{
		{"3", "Month:,2026-10\n\n" + table, "id note\n1/4: \"c1\" \"a;b\"\n"},
		{"2", "id,copy\r" + strings.ReplaceAll(table, "\n", "\r"), "id note\n1/3: \"c1\" \"a;b\"\n"},
		{"3", "sep=|\nx\na,b|c\n1,2|3\n", "a,b c\n1/4: \"1,2\" \"3\"\n"},
		{"2", "a \"stray quote\nAll customers,\nx,y\n", "All customers\n1/3: \"x\"\n"},
		{"2", "x\nid,note\nc1,\"\"\n", "id note\n1/3: \"c1\" ~\n"},
		{"101", strings.Repeat(strings.Repeat("long ", 1000)+"\n", 99) + strings.Repeat("x", 2*bufferBytes) + "\n" + table, "id note\n1/102: \"c1\" \"a;b\"\n"},
		{"1", "Report: all\n\nid,n\nc1,5\n", "id n\n1/4: \"c1\" \"5\"\n"},
		{"0", "c1;x\n", "column1 column2\n1/1: \"c1\" \"x\"\n"},
		{"2", "x\n\n" + table, "line 2 is to name the columns"},
		{"3", table, "line 3 is to name the columns"},
		{"2000000000", table, "line 2000000000 is to name the columns"},
	} {
		if got := dumped(t, c.in, withHeader(t, c.header)); !strings.HasPrefix(got, c.want) {
			t.Errorf("header = %s in %.60q:\n%swant\n%s", c.header, c.in, got, c.want)
		}
	}
	for _, value := range []string{"-1", "2.5", "first", "", "99999999999"} {
		if err := new(Dialect).Set("header", value); err == nil {
			t.Errorf("header = %s is accepted", value)
		}
	}
}

func TestHeaderByNeededNames(t *testing.T) {
	for _, c := range []struct{ needs, in, want string }{
		{"id", "Customer report,,\nMonth:,2026-10,\n,,\nid,name,credit\n1,Ann,5\n2,Bob,6\n", "id name credit"},
		{"id", "Created by,admin,\nID,name,city\na,Ann,Rome\n", "ID name city"},
		{"id", "Created by,admin\n\nid,name\na,Ann\n", "id name"},
		{"id", "Customers,Page 1\nid,credit\na,5\n", "id credit"},
		{"id", "Made by Ann, Bob, and Cy\nfor Rome, Oslo, and Bern\nid;name\na;Ann\n", "id name"},
		{"id", "Customers,,Page 1\nname,id,credit\nAnn,a,5\n", "name id credit"},
		{"contact time", "Created by,admin\nContact,Time\na,today\n", "Contact Time"},
		{"id data.age", "Created by,admin\nid,data\na,{}\n", "id data"},

		// The first row stays the header.
		{"id", "id,kind\nx,\nid,int\n", "id kind"},
		{"id", "name,state\nAnn,CA\nBob,ID\nCy,NY\n", "name state"},
		{"id", "name,state\n\nAnn,ID\n\nBob,CA\n", "name state"},
		{"id", ",name,state\n0,Ann,ID\n1,Bob,CA\n", "name state"},
		{"id", "customer,country,\nAnn,DE,\nBudi,ID,Jakarta\nBob,DE,\nCy,FR,\n", "customer country"},
		{"id", "customer,country,\nAnn,Germany,\nBudi,ID,Jakarta\nBob,France,Paris\n", "customer country"},
		{"id", "country,customer,\nDE,Ann,\nID,Budi,Jakarta\nFR,Cy,Paris\n", "country customer"},
		{"id", "language,customer,\nde,Ann,\nid,Budi,Jakarta\n", "language customer"},
		{"id", "customer,country,score\nAnn,DE,5\nBudi,ID,none\nBob,DE,7\n", "customer country score"},
		{"id", "customer,country\nAnn,DE\n\nBudi,ID\nBob,DE\n", "customer country"},
		{"email", "recipient,medium,\nAnn,sms,\nBob,email,asked\nCy,sms,\n", "recipient medium"},
		{"email", "a@example.com\nemail\nb@example.com\n", "a@example.com"},
		{"contact time", "Created by,admin\ncontact,time\na,b\ncontact,time\n", "Created by admin"},
	} {
		got, _, _ := strings.Cut(dumped(t, c.in, withHeader(t, "", strings.Fields(c.needs)...)), "\n")
		if got != c.want {
			t.Errorf("%q for %s: the columns are %s, want %s", c.in, c.needs, got, c.want)
		}
	}
}
