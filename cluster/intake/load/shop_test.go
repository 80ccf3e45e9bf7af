package load

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
)

// NewHandler returns the HTTP routes of a node.
var NewHandler func(*node.Node) http.Handler

// shop is a server in this process with a base of that name, and a folder of files.
type shop struct {
	t      *testing.T
	client *client.Client
	dir    string
	// dies makes the client seem killed at its next block: that arrives, and nothing after it.
	dies, dead atomic.Bool
	between    atomic.Pointer[interceptor]
	later      atomic.Int64 // by how many ms the server's clock is ahead

	node     *node.Node
	receiver string      // the URL that triggers may post to
	posted   chan string // what they have, as contact/cause
}

// interceptor stands between the client and the server.
type interceptor func(w http.ResponseWriter, r *http.Request, handler http.Handler)

func (s *shop) intercept(f interceptor) { s.between.Store(&f) }

// ServeHTTP receives what triggers post.
func (s *shop) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var body struct {
		Data struct {
			Transitions []struct{ Contact, Cause string }
		}
	}
	_ = json.NewDecoder(r.Body).Decode(&body)
	for _, t := range body.Data.Transitions {
		s.posted <- t.Contact + "/" + t.Cause
	}
}

// posts waits for the next transitions that triggers post.
func (s *shop) posts(want string) {
	s.t.Helper()
	for one := range strings.FieldsSeq(want) {
		select {
		case got := <-s.posted:
			if got != one {
				s.t.Errorf("%s was posted, want %s", got, one)
			}
		case <-time.After(time.Minute):
			s.t.Fatalf("%s was not posted", one)
		}
	}
}

func newShop(t *testing.T, statements ...string) *shop {
	t.Helper()
	s := &shop{t: t, dir: t.TempDir(), posted: make(chan string, 100)}
	receiver := fixture.NewReceiver(t, s.ServeHTTP)
	n := fixture.OpenNode(t, node.Config{TriggerGuard: receiver.Guard, Clock: func() int64 { return time.Now().UnixMilli() + s.later.Load() }})
	s.node, s.receiver = n, receiver.URL
	handler := NewHandler(n)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.dies.Load() && r.URL.Query().Has("load") && !s.dead.Swap(true) {
			handler.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		if s.dead.Load() {
			http.Error(w, "gone", http.StatusBadGateway)
			return
		}
		if f := s.between.Load(); f != nil {
			(*f)(w, r, handler)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		srv.Close()
		_ = n.Close(context.Background())
	})
	var err error
	if s.client, err = client.New(srv.URL); err != nil {
		t.Fatal(err)
	}
	for _, text := range append([]string{"CREATE BASE shop"}, statements...) {
		s.ask(text)
	}
	return s
}

// ask returns an answer as CSV without its header.
func (s *shop) ask(text string) string {
	s.t.Helper()
	a, err := s.client.Query(s.t.Context(), "shop", text, "csv")
	if err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
	defer a.Body.Close()
	all, _ := io.ReadAll(a.Body)
	_, rows, _ := strings.Cut(strings.ReplaceAll(string(all), "\r\n", "\n"), "\n")
	return strings.TrimSpace(rows)
}

func (s *shop) is(question, want string) {
	s.t.Helper()
	if got := s.ask(question); got != want {
		s.t.Errorf("%s\n got %s\nwant %s", question, got, want)
	}
}

// file writes a file, with gzip if its name says so, and returns its path.
func (s *shop) file(name, text string) string {
	s.t.Helper()
	content := bytes.NewBufferString(text)
	if strings.HasSuffix(name, ".gz") {
		content = &bytes.Buffer{}
		z := gzip.NewWriter(content)
		_, _ = io.WriteString(z, text)
		_ = z.Close()
	}
	path := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content.Bytes(), 0o600)); err != nil {
		s.t.Fatal(err)
	}
	return path
}

// statement reads a statement in which @ stands for the folder.
func (s *shop) statement(text string) ast.Stmt {
	s.t.Helper()
	stmt, err := parse.Statement(strings.ReplaceAll(text, "'@/", "'"+s.dir+"/"))
	if err != nil {
		s.t.Fatal(err)
	}
	return stmt
}

func (s *shop) copy(ctx context.Context, text string) (*Report, error) {
	return Copy(ctx, Config{Client: s.client, Base: "shop", Stmt: s.statement(text).(*ast.CopyFrom), Progress: silent{}})
}

// says carries out a statement that reads a file. What comes of it, with "error:" before an error, must hold some words.
func (s *shop) says(text string, words ...string) {
	s.t.Helper()
	var made any
	var hint string
	var err error
	switch stmt := s.statement(text).(type) {
	case *ast.CopyFrom:
		made, err = s.copy(s.t.Context(), text)
	case *ast.CreateSegment:
		made, hint, err = Segment(s.t.Context(), SegmentConfig{s.client, "shop", stmt, silent{}})
	case *ast.CreateList:
		made, hint, err = List(s.t.Context(), ListConfig{s.client, "shop", stmt, silent{}})
	}
	said := fmt.Sprintf("%+v %s", made, hint)
	if err != nil {
		said = "error: " + err.Error()
	}
	if err != nil && (len(words) == 0 || words[0] != "error:") {
		s.t.Errorf("%s: %s", text, said)
	}
	for _, w := range words {
		if !strings.Contains(said, w) {
			s.t.Errorf("%s does not say %q:\n%s", text, w, said)
		}
	}
}

// asks runs a COPY that must ask and change nothing. It returns the question, or nil if the refusal has none.
func (s *shop) asks(text string, words ...string) *diag.Question {
	s.t.Helper()
	state := func() string {
		return s.ask("SHOW DEFINITIONS") + s.ask("COUNT") + s.ask("SELECT * FROM buy ORDER BY contact, time")
	}
	before := state()
	report, err := s.copy(s.t.Context(), text)
	if !errors.Is(err, diff.ErrUnclear) {
		s.t.Errorf("%s does not ask: %v, %v", text, report, err)
		return nil
	}
	if state() != before {
		s.t.Errorf("%s has asked, and changed the base", text)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			s.t.Errorf("%s does not say %q:\n%v", text, w, err)
		}
	}
	known, _ := errors.AsType[*diag.Error](err)
	return known.Question
}

// answers runs a COPY that must ask a question, gives one of its answers, and runs the COPY again.
func (s *shop) answers(text string, code diag.QuestionCode, name string, words ...string) {
	s.t.Helper()
	s.says(s.answered(text, code, name), words...)
}

// answered is answers without the second run. It returns the COPY with the answer's options.
func (s *shop) answered(text string, code diag.QuestionCode, name string) string {
	s.t.Helper()
	q := s.asks(text)
	if q == nil || q.Code != code {
		s.t.Fatalf("%s asks %+v, want %s", text, q, code)
	}
	i := slices.IndexFunc(q.Answers, func(a diag.Answer) bool { return a.Name == name })
	if i < 0 {
		s.t.Fatalf("%s offers no answer %s: %+v", text, name, q.Answers)
	}
	return s.give(text, q.Answers[i])
}

// give runs the statements of an answer, and returns a COPY with its options.
func (s *shop) give(text string, answer diag.Answer) string {
	s.t.Helper()
	for statement := range strings.SplitSeq(answer.Statement, ";\n") {
		if statement != "" {
			s.ask(statement)
		}
	}
	if answer.Options == "" {
		return text
	}
	stmt := s.statement(text).(*ast.CopyFrom)
	for _, added := range s.statement(copyBuy + " WITH (" + answer.Options + ")").(*ast.CopyFrom).Options {
		stmt.Options = append(slices.DeleteFunc(stmt.Options, func(o ast.Option) bool { return o.Key.Name == added.Key.Name }), added)
	}
	return print.Stmt(stmt)
}

// killed runs a COPY that ends in its first request of blocks.
func (s *shop) killed(text string) {
	s.t.Helper()
	s.dies.Store(true)
	s.says(text, "error:")
	if s.dies.Store(false); !s.dead.Swap(false) {
		s.t.Fatalf("%s sent no block", text)
	}
}

// upload runs a COPY as the server does for a file that was sent to it.
func (s *shop) upload(text, content string) protocol.Copied {
	s.t.Helper()
	copied, err := s.tryUpload(text, content)
	if err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
	return copied
}

func (s *shop) tryUpload(text, content string) (protocol.Copied, error) {
	file, err := Receive(strings.NewReader(content))
	if err != nil {
		return protocol.Copied{}, err
	}
	defer file.Close()
	cfg := Config{Client: s.client, Base: "shop", Stmt: s.statement(text).(*ast.CopyFrom), Progress: silent{}}
	return file.Copy(s.t.Context(), cfg, tabular.Options{})
}
