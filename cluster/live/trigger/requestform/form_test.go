package requestform

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func mustParse(t *testing.T, options map[string]string) *Form {
	t.Helper()
	f, err := Parse(options)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func valuesOf(a string) Values {
	text, _ := json.Marshal(a)
	return Values{"a": text, "n": json.RawMessage("1.50"), "set": json.RawMessage(`["x"]`)}
}

// The oracles are net/url and encoding/json: whatever a value has, they must find it whole in its place, and the rest as written.
func TestAValueStaysOneValue(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	template := mustParse(t, map[string]string{"path": "/members/{a}/tags?who={a}&fixed=1", "body": `{"a": {a}, "all": [0, [{a}, {n}], ...]}`}).For(true)
	atoms := []string{"/", "..", ".", "?", "#", "&", "=", "%", "%2F", "@", ":", " ", "+", `"`, `\`, "{a}", "}", ",", "\n", "\x00", "ż", "x", ";", "//other.example"}
	built := 0
	for range 2000 {
		var a string
		for range 1 + rng.IntN(4) {
			a += atoms[rng.IntN(len(atoms))]
		}
		r, err := template.Build([]Values{valuesOf(a)}, nil)
		if err != nil {
			if !strings.Contains(a, ".") {
				t.Fatalf("%q: %v", a, err)
			}
			continue
		}
		built++
		joined, err := JoinURL("https://user:word@list.example/v1/?token=t", r.Path)
		if err != nil {
			t.Fatal(err)
		}
		sent, err := http.NewRequest(r.Method, joined, nil)
		if err != nil {
			t.Fatalf("%q: %v", a, err)
		}
		path, query, _ := strings.Cut(sent.URL.RequestURI(), "?")
		segments := strings.Split(path, "/")
		members, _ := url.ParseQuery(query)
		segment, _ := url.PathUnescape(segments[3])
		if sent.Host != "list.example" || sent.URL.User.String() != "user:word" || len(segments) != 5 || segment != a || a == "." || a == ".." ||
			!reflect.DeepEqual(members, url.Values{"token": {"t"}, "who": {a}, "fixed": {"1"}}) {
			t.Fatalf("%q goes to %s", a, joined)
		}
		var body any
		if err := json.Unmarshal(r.Body, &body); err != nil || !reflect.DeepEqual(body, map[string]any{"a": a, "all": []any{0.0, []any{a, 1.5}}}) {
			t.Fatalf("%q gives the body %s: %v", a, r.Body, err)
		}
	}
	if built < 1000 {
		t.Errorf("only %d requests were built", built)
	}
}

func TestBuild(t *testing.T) {
	f := mustParse(t, map[string]string{"body": ` {"data": [{"id": {a!}, "of": {set}, "no": {none}}, ...], "n": [-1e3, true, "\"", {}, []]}`, "left_method": "delete", "left_path": "/{a}", "left_body": ""})
	r, err := f.For(true).Build([]Values{valuesOf("1"), valuesOf("2")}, []byte("usual"))
	want := Request{Method: "POST", Body: []byte(`{"data":[{"id":"1","of":["x"],"no":null},{"id":"2","of":["x"],"no":null}],"n":[-1e3,true,"\"",{},[]]}`)}
	if err != nil || !reflect.DeepEqual(r, want) || f.For(true).Single() {
		t.Errorf("for who enters: %s %s %s, %v", r.Method, r.Path, r.Body, err)
	}
	r, err = f.For(false).Build([]Values{valuesOf("a b")}, []byte("usual"))
	if err != nil || !reflect.DeepEqual(r, Request{Method: "DELETE", Path: "/a%20b"}) || !f.For(false).Single() {
		t.Errorf("for who leaves: %s %s %s, %v", r.Method, r.Path, r.Body, err)
	}
	for _, entered := range []bool{true, false} {
		if template := f.For(entered); template.Lacking(Values{}) != "a" || template.Lacking(valuesOf("")) != "a" || template.Lacking(valuesOf("x")) != "" {
			t.Errorf("entered is %t: only a null or empty a is lacking", entered)
		}
	}
	byField := mustParse(t, map[string]string{"method": "{a}"}).For(true)
	if r, err := byField.Build([]Values{valuesOf("patch")}, []byte("usual")); err != nil || r.Method != http.MethodPatch || string(r.Body) != "usual" {
		t.Errorf("with a method from a field: %v, %v", r, err)
	}
}

func TestValuesThatDoNotFit(t *testing.T) {
	for _, c := range []struct{ option, template, a, want string }{
		{"method", "{a}", "CONNECT", "none of the methods"},
		{"path", "/{a}", "..", "another resource"},
		{"path", "/.{a}", ".", "another resource"},
		{"path", "/{a}", "x/../y", "another resource"},
		{"path", "/{set}", "", "is a set"},
		{"path", "/{a}", strings.Repeat("x", maxPathBytes), "more than"},
		{"body", "[{a}, {a}, {a}, {a}]", strings.Repeat("x", 1<<20), "too large"},
	} {
		_, err := mustParse(t, map[string]string{c.option: c.template}).For(true).Build([]Values{valuesOf(c.a)}, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s = %s: %v, want %q", c.option, c.template, err, c.want)
		}
	}
}

func TestMistakes(t *testing.T) {
	for _, c := range []struct{ option, template, want string }{
		{"method", "GET", "one of POST"},
		{"path", "@other.example/", "begins with /"},
		{"path", "{a}", "begins with /"},
		{"path", "/a b", "neither part"},
		{"path", "/%{a}", "neither part"},
		{"path", "/x#{a}", "neither part"},
		{"path", "/../x", "only points"},
		{"left_path", "?{a}=1", "only after ="},
		{"left_path", "/{b}", "no field b"},
		{"body", "{key}", "may mean the field"},
		{"left_body", `["Dear {a}", ...]`, "inside a JSON string"},
		{"body", `{{a}: 1}`, "name of a member in double quotes at its character 2"},
		{"body", `{"a": 01}`, "a value"},
		{"body", `{"a": {a}`, "a comma or }"},
		{"body", `[1,]`, "a value"},
		{"body", `{a}{a}`, "the end"},
		{"body", `[[{a}, ...], ...]`, "another ..."},
		{"body", strings.Repeat("[", 1000), "nested"},
		{"body", strings.Repeat(" ", maxTemplateBytes+1), "more than"},
		{"accept", "404, 429", "other than 429"},
		{"accept", "500", "400 to 499"},
	} {
		f, err := Parse(map[string]string{c.option: c.template})
		if err == nil {
			err = f.CheckNames([]string{"a", "key"})
		}
		if wrong, ok := errors.AsType[*OptionError](err); !ok || wrong.Option != c.option || !strings.Contains(wrong.Msg, c.want) || wrong.Hint == "" {
			t.Errorf("%s = %.30s: %v, want %q", c.option, c.template, err, c.want)
		}
	}
}
