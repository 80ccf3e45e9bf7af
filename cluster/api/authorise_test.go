package api

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
)

// needNoRole are the methods of Session that a login alone allows, with the reason.
var needNoRole = map[string]string{
	"Principal": "about the caller", "Ticket": "about the caller", "CountRequest": "about the caller", "Whoami": "about the caller",
	"StillValid": "about the caller", "LoginHolds": "about the caller", "ConnectionAccount": "the caller's own memory",
	"PreparedStatements": "the caller's own", "Unprepare": "the caller's own", "Execute": "the caller's own, and then as Query",
	"NewCursor": "the caller's own memory; its query runs as Query",
	"Dialect":   "about the caller", "Limits": "about the caller", "ConnectionQuota": "the caller's own memory",
	"OutlineOf": "tells only of the caller's text", "NoteShed": "answers nothing, and without a role reaches no queue of the base",
	"Complete": "offers only keywords without a role; TestMatrix searches its answers",
}

// TestEveryMethodIsGuarded calls each exported method for a token without roles.
func TestEveryMethodIsGuarded(t *testing.T) {
	t.Parallel()
	root := openService(t)
	mustDo(t, root, `CREATE BASE "COUNT"`) // so that one text is a base and a statement
	s := reflect.ValueOf(withToken(t, root, "nobody"))
	for i := range s.NumMethod() {
		name, method := s.Type().Method(i).Name, s.Method(i)
		if _, ofService := reflect.TypeFor[*Service]().MethodByName(name); ofService || needNoRole[name] != "" {
			continue
		}
		var args []reflect.Value
		for in := range method.Type().Ins() {
			args = append(args, reflect.New(in).Elem())
			fillArgument(args[len(args)-1])
		}
		var err error
		for _, out := range method.Call(args) {
			switch v := out.Interface().(type) {
			case error:
				err = v
			case Checked:
				err = v.Err
			}
		}
		if !hasCode(err, diag.Forbidden) {
			t.Errorf("Session.%s answers a token without roles with %v: pass it through guarded", name, err)
		}
	}
}

func fillArgument(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[context.Context]():
		v.Set(reflect.ValueOf(context.Background()))
	case v.Kind() == reflect.String:
		v.SetString("COUNT")
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fillArgument(v.Field(i))
		}
	}
}

// matchesIn returns the first group of each match in the files that are no tests.
func matchesIn(t *testing.T, glob, pattern string) (found []string) {
	paths, _ := filepath.Glob(glob)
	if len(paths) == 0 {
		t.Fatalf("there is no %s", glob)
	}
	for _, path := range paths {
		if text, _ := os.ReadFile(path); !strings.HasSuffix(path, "_test.go") {
			for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
				found = append(found, string(m[1]))
			}
		}
	}
	return found
}

// TestEveryStatementHasARule: each kind of statement and of SHOW has a rule, and an example in the table that TestMatrix runs.
func TestEveryStatementHasARule(t *testing.T) {
	t.Parallel()
	ruled := map[string]bool{}
	table := matchesIn(t, "../../docs/reference/access.md", `(?s)\| needs \| requests \|(.*?)\n\n`)[0]
	for example := range strings.SplitSeq(table, "`") {
		if stmt, err := parse.Statement(example); err == nil && ruleOf(stmt).Action != "" {
			ruled[strings.TrimPrefix(fmt.Sprintf("%T", stmt), "*ast.")] = true
			if show, ok := stmt.(*ast.Show); ok {
				ruled["Show"+show.Kind.String()[:1]+strings.ToLower(show.Kind.String()[1:])] = true
			}
		}
	}
	const sources = "../../query/ast/*.go"
	kinds := append(matchesIn(t, sources, `\*(\w+)\) stmt\(\)`), matchesIn(t, sources, `(?m)^\t(Show\w+)`)...)
	if len(kinds) < 50 {
		t.Fatalf("only %d kinds were found", len(kinds))
	}
	for _, kind := range kinds {
		if !ruled[kind] {
			t.Errorf("ast.%s needs a rule in statementTable and an example in the table of docs/reference/access.md", kind)
		}
	}
}

func TestNothingGoesRoundThePolicy(t *testing.T) {
	t.Parallel()
	if got := matchesIn(t, "../*d/*.go", `(\.As\(api\.|(?:svc|service)\.Local\(\))`); len(got) > 0 {
		t.Errorf("a frontend makes a session without Login: %q", got)
	}
	receivers := matchesIn(t, "*.go", `(\w*)\.Rewrite\(`)
	if got := slices.DeleteFunc(receivers, func(name string) bool { return name == "ast" || name == "plan" }); len(got) != 1 {
		t.Errorf("%d calls of Node.Rewrite: all but one must go through Session.rewriteRows", len(got))
	}
}
