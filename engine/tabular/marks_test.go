package tabular

import (
	"errors"
	"strings"
	"testing"
)

// TestOtherMarks reads files whose fields are quoted, marked or commented as other programs do.
func TestOtherMarks(t *testing.T) {
	for name, c := range map[string]struct{ in, want string }{
		"objects in a table's name": {"{\"id\": 1, \"a\": \"x,y:z\"}\n{\"id\": 2}\n", "id a\n1/1: id=1\"1\" a=0\"x,y:z\"\n2/2: id=1\"2\" ~\n"},
		"an array of objects":       {" [\n {\"id\": 1},\n {\"id\": 2}\n]\n", "id\n1/1: id=1\"1\"\n2/2: id=1\"2\"\n"},
		"a brace that is a text":    {"{a},b\n1,2\n", "{a} b\n1/2: \"1\" \"2\"\n"},
		"comments behind values":    {"# all\na;b\n1;3#5;7\n6;7 # more; and more\n8;#9\n5;5\n", "a b\n1/3: \"1\" \"3\"\n2/4: \"6\" \"7\"\n3/5: \"8\" \"#9\"\n4/6: \"5\" \"5\"\n"},
		"a # without comments":      {"a;b\n1;3#5;7\n6;7\n6;8\n", "a b\n2/3: \"6\" \"7\"\n3/4: \"6\" \"8\"\n1/2! the row has 3 fields, the header has 2\n"},
		"quotes that are letters":   {"id,name\n1,'t Hooft\n2,'n Sync'\n3,rock 'n' roll\n", "id name\n1/2: \"1\" \"'t Hooft\"\n2/3: \"2\" \"'n Sync'\"\n3/4: \"3\" \"rock 'n' roll\"\n"},
		"a path":                    {"id,path\n1,\"C:\\\"\n2,\"D:\\\"\n", "id path\n1/2: \"1\" \"C:\\\\\"\n2/3: \"2\" \"D:\\\\\"\n"},
		"apostrophes of spreadsheets": {
			"id,zip,note\n1,'00501,'=1+1\n2,=\"01234\",'t Hooft\n3,\"'7\",'\n",
			"id zip note\n1/2: \"1\" \"00501\" \"=1+1\"\n2/3: \"2\" \"01234\" \"'t Hooft\"\n3/4: \"3\" \"'7\" \"'\"\n",
		},
		"headings above the header":  {"Details,,Values,,\nid,city,a,b,c\nc1,Oslo,1,2,3\n", "id city a b c\n1/3: \"c1\" \"Oslo\" \"1\" \"2\" \"3\"\n"},
		"few names, then texts":      {"id,,n\nc1,x,n/a\nc2,y,5\n", "id n\n1/2: \"c1\" \"n/a\"\n2/3: \"c2\" \"5\"\n"},
		"a line of blanks":           {"id,a\n1,2\n   \n3,4\n", "id a\n1/2: \"1\" \"2\"\n2/4: \"3\" \"4\"\n"},
		"texts quoted without need":  {"id,a\n1,\"x\"\n2,\"\"\n", "id a\n1/2: \"1\" \"x\"\n2/3: \"2\" ~\n"},
		"texts quoted by need":       {"id,a\n1,\"x, y\"\n2,\"\"\n", "id a\n1/2: \"1\" \"x, y\"\n2/3: \"2\" \"\"\n"},
		"notes of fewer fields":      {"some notes...\nmore notes,...\nid,name,day\n7,x,2026-01-02\n", "id name day\n1/4: \"7\" \"x\" \"2026-01-02\"\n"},
		"notes above a blank line":   {"some text\nabout\n\nxyz\n\nAnn,Oslo,031\nBen,Rome,042\nCat,,1\n,Bo,2\n", "Ann Oslo 031\n1/7: \"Ben\" \"Rome\" \"042\"\n2/8: \"Cat\" ~ \"1\"\n3/9: ~ \"Bo\" \"2\"\n"},
		"a value with the separator": {"address\n1 Main St, Oslo, N\n2 High St, Rome, I\n", "address\n1/2! the row has 3 fields, the header has 1\n2/3! the row has 3 fields, the header has 1\n"},
	} {
		if got := dumped(t, c.in, Options{Format: CSV}); got != c.want {
			t.Errorf("%s: %q\n%swant\n%s", name, c.in, got, c.want)
		}
	}
	opt := Options{Format: CSV, Dialect: Dialect{Header: HeaderNone}}
	if got := dumped(t, "some text\nabout\n\nAnn,Oslo,031\nBen,Rome,042\n", opt); !strings.HasPrefix(got, "column1 column2 column3\n1/4: \"Ann\"") {
		t.Errorf("without a header: %s", got)
	}
}

func TestOtherQuotesAreDeclared(t *testing.T) {
	const single, escaped = "id\tname\n1\t'a\tb'\n'2'\t'it''s'\n", "id,name\n1,\"a \\\"b\\\", c\"\n2,\"C:\\\\x\"\n"
	if got, _ := told(t, single, Options{}); !strings.Contains(got, "single quotes of the file may stand around") {
		t.Error(got)
	}
	toldCase{single, `1 a\tb | 2 it's`, ""}.check(t, Options{}, "quote", "'")
	toldCase{"id,name\n1,'a'\n", `1 'a'`, ""}.check(t, Options{}, "quote", `"`)
	toldCase{escaped, `2 C:\\\\x | 1/2! ` + backslashBeforeQuote, ""}.check(t, Options{})
	toldCase{escaped, `1 a "b", c | 2 C:\\x`, ""}.check(t, Options{}, "escapes", "quotes")
}

// TestHeaderProblems: what is wrong with a header as a whole says what to do about it.
func TestHeaderProblems(t *testing.T) {
	for in, want := range map[string]string{
		"a,b,a\n1,2,3\n":            "give one of them another name there",
		"":                          "its first line must name the columns",
		"SQLite format 3\x00\x10":   "export it as CSV",
		"1|\"a\"\r2|\"b\"\n3|\"c\"": "fix the line",
	} {
		_, err := NewReader(strings.NewReader(in), Options{Format: CSV})
		var p *Problem
		if !errors.As(err, &p) || !strings.Contains(p.Do, want) {
			t.Errorf("%q: %v", in, err)
		}
	}
}
