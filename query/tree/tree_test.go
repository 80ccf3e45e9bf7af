package tree_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/tree"
)

// samples are the statements of the parser's own tests, which have every form of the language.
func samples(t testing.TB) (out []string) {
	t.Helper()
	files, err := filepath.Glob("../parse/testdata/*good*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no samples: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for block := range strings.SplitSeq(string(text), "\n\n") {
			var lines []string
			for line := range strings.SplitSeq(block, "\n") {
				if s, ok := strings.CutPrefix(line, "> "); ok {
					lines = append(lines, s)
				}
			}
			out = append(out, strings.Join(lines, "\n"))
		}
	}
	return out
}

func TestRoundTrip(t *testing.T) {
	n := 0
	for _, text := range samples(t) {
		s, err := parse.Statement(text)
		if err != nil {
			continue
		}
		n++
		roundTrip(t, s)
	}
	if n < 100 {
		t.Fatalf("only %d samples parse", n)
	}
	t.Logf("%d statements", n)
}

// roundTrip holds decode(encode(s)) == s, up to positions, brackets and quotes, and that both print alike.
func roundTrip(t *testing.T, s ast.Stmt) {
	t.Helper()
	text, err := tree.EncodeStmt(s)
	if err != nil {
		t.Fatalf("%s: %v", print.Stmt(s), err)
	}
	again, err := tree.DecodeStmt(text)
	if err != nil {
		t.Fatalf("%s\n%s\n%v", print.Stmt(s), text, err)
	}
	twice, err := tree.EncodeStmt(again)
	if err != nil || string(twice) != string(text) {
		t.Fatalf("%s encodes otherwise when it was decoded: %v\n%s\n%s", print.Stmt(s), err, text, twice)
	}
	parsed, err := parse.Statement(print.Stmt(again))
	if err != nil {
		t.Fatalf("%s\nis printed from its tree as\n%s\n%v", print.Stmt(s), print.Stmt(again), err)
	}
	bare(reflect.ValueOf(&s).Elem())
	bare(reflect.ValueOf(&parsed).Elem())
	bare(reflect.ValueOf(&again).Elem())
	if !reflect.DeepEqual(s, again) {
		t.Fatalf("%s comes back as\n%s", print.Stmt(s), print.Stmt(again))
	}
	if !reflect.DeepEqual(parsed, again) {
		t.Fatalf("%s parses from its tree's text as\n%s", print.Stmt(again), print.Stmt(parsed))
	}
}

// bare takes positions, brackets and the quotes of names out of a tree.
func bare(v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface:
		if x, ok := v.Interface().(ast.Expr); ok && v.CanSet() {
			v.Set(reflect.ValueOf(ast.Bare(x)))
		}
		if !v.IsNil() {
			bare(v.Elem())
		}
	case reflect.Pointer:
		if !v.IsNil() {
			bare(v.Elem())
		}
	case reflect.Slice:
		if v.Len() == 0 && v.CanSet() {
			v.SetZero()
		}
		for i := range v.Len() {
			bare(v.Index(i))
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[ast.Span]() {
			v.SetZero()
			return
		}
		if v.Type() == reflect.TypeFor[ast.Ident]() {
			v.FieldByName("Quoted").SetBool(false)
		}
		for i := range v.NumField() {
			bare(v.Field(i))
		}
	}
}

func TestForms(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`a = 1 AND (b OR NOT c)`, `{"type":"and","terms":[{"type":"compare","op":"=","x":{"name":"a"},"y":1},{"type":"or","terms":[{"name":"b"},{"type":"not","x":{"name":"c"}}]}]}`},
		{`stack.preferred = 'go'`, `{"type":"compare","op":"=","x":{"name":["stack","preferred"]},"y":"go"}`},
		{`x NOT LIKE 'a%'`, `{"type":"compare","op":"LIKE","not":true,"x":{"name":"x"},"y":"a%"}`},
		{`DID purchase[amount > 50.00] AT LEAST 3 TIMES WITHIN 90d`, `{"type":"did","selector":{"events":["purchase"],"where":{"type":"compare","op":">","x":{"name":"amount"},"y":50.00}},"frequency":{"bound":"at_least","n":3},"window":{"kind":"within","duration":{"duration":"90d"}}}`},
		{`x = -5`, `{"type":"compare","op":"=","x":{"name":"x"},"y":{"type":"negative","x":5}}`},
	} {
		x, err := parse.Condition(c.text)
		if err != nil {
			t.Fatal(err)
		}
		got, err := tree.Encode(x)
		if err != nil {
			t.Fatal(err)
		}
		if a, b := compact(t, got), compact(t, []byte(c.want)); a != b {
			t.Errorf("%s is\n%s\nwant\n%s", c.text, a, b)
		}
		back, err := tree.Decode([]byte(c.want))
		if err != nil {
			t.Fatal(err)
		}
		if got := print.Expr(back); got != c.text {
			t.Errorf("%s comes back as %s", c.text, got)
		}
	}
}

func compact(t *testing.T, text []byte) string {
	t.Helper()
	dec := json.NewDecoder(strings.NewReader(string(text)))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	out, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestMistakes(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{``, "the JSON tree is empty"},
		{`{`, "the JSON tree is not JSON: unexpected EOF"},
		{`1 2`, "after the JSON tree stands something else"},
		{`[]`, "JSON tree: the tree must be a value or an object"},
		{`{}`, `JSON tree: the tree needs a member "type"`},
		{`{"type":"dit"}`, `JSON tree: the tree has the type "dit", which is no expression; did you mean "did"?`},
		{`{"type":"compar"}`, `JSON tree: the tree has the type "compar", which is no expression; did you mean "compare"?`},
		{`{"type":"count","where":true}`, `which is no expression; that is a whole statement`},
		{`{"type":"qqq"}`, `docs/reference/tree.schema.json`},
		{`{"type":"did"}`, "JSON tree: the tree needs a member selector"},
		{`{"type":"did","selector":{}}`, "JSON tree: selector needs events or any"},
		{`{"type":"did","selector":{"events":[1]}}`, "JSON tree: selector.events[0] must be a name, or an array of names"},
		{`{"type":"did","selector":{"events":"a"},"frequency":{"bound":"twice"}}`, "JSON tree: frequency.bound must be one of at_least, at_most, exactly, more_than, fewer_than, between"},
		{`{"type":"did","selector":{"events":"a"},"frequency":{"bound":"exactly","n":-1}}`, "JSON tree: frequency.n must be a whole number from 0 on"},
		{`{"type":"did","selector":{"events":"a"},"window":{"kind":"within"}}`, "JSON tree: window needs a duration"},
		{`{"type":"did","selector":{"events":"a"},"windows":{}}`, `JSON tree: the tree has no member "windows"; did you mean "window"?`},
		{`{"type":"has","x":{"name":"a"},"values":["b","c"]}`, "JSON tree: the tree needs one value, or the mode any, all or none"},
		{`{"type":"and","terms":[true,{"type":"or"}]}`, "JSON tree: terms[1] needs an array of terms"},
		{`{"type":"compare","op":"==","x":1,"y":1}`, "JSON tree: the tree needs an op: one of = <> < <= > >= LIKE ILIKE MATCHES STARTS WITH ENDS WITH CONTAINS"},
		{`{"type":"compare","op":"=","not":true,"x":1,"y":1}`, `JSON tree: the tree "=" takes no "not"`},
		{`{"type":"compare","op":"=","x":1}`, `JSON tree: the tree needs a member "y"`},
		{`{"type":"known_for","duration":-1}`, "JSON tree: duration must not be negative"},
		{`{"type":"in","x":{"name":"a"}}`, "JSON tree: the tree needs values or a list"},
		{`{"name":[]}`, "JSON tree: the tree must not be empty"},
		{strings.Repeat(`{"type":"not","x":`, 3000) + "1" + strings.Repeat("}", 3000), "nests deeper than 2000 levels"},
	} {
		_, err := tree.Decode([]byte(c.text))
		if err == nil || !strings.Contains(strings.ReplaceAll(err.Error(), "\n", "; "), c.want) {
			t.Errorf("%.80s\ngot  %v\nwant %s", c.text, err, c.want)
		}
	}
}

// FuzzDecode holds that whatever decodes can be printed, and that what then parses is the same tree.
func FuzzDecode(f *testing.F) {
	for _, text := range samples(f) {
		if s, err := parse.Statement(text); err == nil {
			if b, err := tree.EncodeStmt(s); err == nil {
				f.Add(b)
			}
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := tree.DecodeStmt(text)
		if err != nil {
			return
		}
		printed := print.Stmt(s)
		if again, err := parse.Statement(printed); err == nil {
			roundTrip(t, again)
		}
	})
}
