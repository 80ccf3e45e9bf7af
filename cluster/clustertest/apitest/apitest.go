// Package apitest runs statements for the tests of cluster/api and cluster/clustertest/scenario, and compares their answers.
// The internal tests of cluster/api import it, so it cannot import that package and takes the session as a type parameter.
package apitest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// Watchable is a script for Converse that creates the live segment big.
const Watchable = "UPSERT CONTACT 'c' SET n = 0, city = 'x'\nCREATE LIVE SEGMENT big AS n > 5"

// Session is what the helpers need of *api.Session.
type Session[S any] interface {
	Dialect() (dialect ast.Dialect, chosen bool)
	Login(ctx context.Context, c auth.Credentials, client string) (S, error)
	Ingest(ctx context.Context, req intake.Request) (*intake.Result, error)
}

// Runner calls Session.Query, and returns the statement's warnings.
type Runner[S Session[S]] func(s S, base, text string, dialect ast.Dialect, to Sink) ([]diag.Warning, error)

// Do carries out a statement over shop.
func (run Runner[S]) Do(s S, text string) (*Answer, error) {
	to := &Answer{}
	dialect, _ := s.Dialect()
	_, err := run(s, "shop", text, dialect, to)
	return to, err
}

// MustDo is Do for a statement that must succeed.
func (run Runner[S]) MustDo(t testing.TB, s S, text string) string {
	t.Helper()
	to, err := run.Do(s, text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return to.String()
}

// Ask carries out a statement and returns its rows, or its message.
func (run Runner[S]) Ask(s S, base, text string) (string, error) {
	k := &CompactAnswer{}
	_, err := run(s, base, text, ast.Muster, k)
	if k.Text != "" {
		return k.Text, err
	}
	return strings.Join(k.Rows, "\n"), err
}

// MustAsk runs a statement that must succeed over a base.
func (run Runner[S]) MustAsk(t *testing.T, s S, base, text string) string {
	t.Helper()
	to := &Answer{}
	if _, err := run(s, base, text, ast.Muster, to); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return to.String()
}

// Converse carries out lines of "statement => answer". The answer has ; between rows, or is the code of an error. Without => the
// statement must succeed, and with "in pieces" it must do so without being rewritten into one plan.
func (run Runner[S]) Converse(t *testing.T, s S, lines string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		text, want, compare := strings.Cut(strings.TrimSpace(line), " =>")
		to, err := run.Do(s, text)
		got := strings.ReplaceAll(to.String(), "\n", "; ")
		if c, _ := Code(err); err != nil {
			got = string(c)
		} else if want == " in pieces" && strings.Contains(run.MustDo(t, s, "EXPLAIN "+text), "in the shards: ") {
			continue
		}
		if compare && got != strings.TrimSpace(want) || !compare && err != nil {
			t.Errorf("%s\n  is %s (%v)\nwant%s", text, got, err, want)
		}
	}
}

// Says carries out statements and compares what each answers.
func (run Runner[S]) Says(t *testing.T, s S, cases ...string) {
	t.Helper()
	for i := 0; i < len(cases); i += 2 {
		to, err := run.Do(s, cases[i])
		got := to.String()
		if err != nil {
			c, msg := Code(err)
			got = fmt.Sprintf("%s: %s", c, msg)
		}
		if got != cases[i+1] {
			t.Errorf("%s\n got %s\nwant %s", cases[i], got, cases[i+1])
		}
	}
}

// HintOf returns the hint of a statement's error, or those of its warnings.
func (run Runner[S]) HintOf(s S, text string) string {
	warnings, err := run(s, "shop", text, ast.Muster, &Answer{})
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known.Hint
	}
	hints := ""
	for _, w := range warnings {
		hints += w.Hint + "\n"
	}
	return hints
}

// NewToken carries out CREATE TOKEN with the rest of the statement, and returns the secret.
func (run Runner[S]) NewToken(t *testing.T, root S, rest string) auth.Credentials {
	t.Helper()
	_, secret, _ := strings.Cut(run.MustDo(t, root, "CREATE TOKEN "+rest), "now: ")
	return auth.Credentials{Token: secret}
}

// LoggedIn returns the session of some credentials.
func (run Runner[S]) LoggedIn(t *testing.T, root S, c auth.Credentials) S {
	t.Helper()
	s, err := root.Login(t.Context(), c, "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// WithToken creates a token as NewToken does, and returns its session.
func (run Runner[S]) WithToken(t *testing.T, root S, rest string) S {
	t.Helper()
	return run.LoggedIn(t, root, run.NewToken(t, root, rest))
}

// ManyContacts makes contacts c0 … with an attribute n.
func (run Runner[S]) ManyContacts(t *testing.T, s S, contacts int) {
	t.Helper()
	var b strings.Builder
	b.WriteString("id,n\n")
	for i := range contacts {
		fmt.Fprintf(&b, "c%d,%d\n", i, i)
	}
	run.MustDo(t, s, "CREATE ATTRIBUTE n INT")
	_, err := s.Ingest(context.Background(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(b.String()), Options: tabular.Options{Format: tabular.CSV}})
	if err != nil {
		t.Fatal(err)
	}
}
