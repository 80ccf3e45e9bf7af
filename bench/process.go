package bench

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/storage/schema"
)

// Asker asks a question with constants, and returns the count or, of an answer with rows, how many there are.
type Asker interface {
	Ask(ctx context.Context, q *Question, c *Constants) (int64, error)
}

// Process asks a service in this process: from the text to the last record, without a socket. Exports go through
// the HTTP frontend's handler, so that they are encoded as for a client.
type Process struct {
	svc      *api.Service
	handler  http.Handler
	base     string
	prepared map[string]string // id by question
}

// NewProcess prepares the questions that want it.
func NewProcess(svc *api.Service, handler http.Handler, base string, questions []Question) (*Process, error) {
	p := &Process{svc: svc, handler: handler, base: base, prepared: map[string]string{}}
	for _, q := range questions {
		if !q.Prepared {
			continue
		}
		made, err := svc.Local().Prepare(base, q.Text(&Constants{}))
		if err != nil {
			return nil, fmt.Errorf("prepare %s: %w", q.Name, err)
		}
		p.prepared[q.Name] = made.ID
	}
	return p, nil
}

// Ask asks the service.
func (p *Process) Ask(ctx context.Context, q *Question, c *Constants) (int64, error) {
	switch {
	case q.Prepared:
		s := &counter{}
		id := schema.Value{Kind: schema.KindText, S: c.Contact}
		_, err := p.svc.Local().Execute(ctx, p.prepared[q.Name], api.Request{Base: p.base, Params: map[string]schema.Value{"id": id}}, s)
		return s.answer(), err
	case q.Format != "":
		return p.encoded(ctx, q, c)
	}
	s := &counter{}
	_, err := p.svc.Local().Query(ctx, api.Request{Base: p.base, Text: q.Text(c)}, s)
	return s.answer(), err
}

// encoded has the handler encode an answer and throws the bytes away.
func (p *Process) encoded(ctx context.Context, q *Question, c *Constants) (rows int64, err error) {
	defer func() { // the handler breaks an answer off by a panic, which a server takes
		if broken := recover(); broken != nil {
			err = fmt.Errorf("the answer was broken off: %v", broken)
		}
	}()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://127.0.0.1"+queryPath(p.base, q.Format), strings.NewReader(q.Text(c)))
	if err != nil {
		return 0, err
	}
	w := &discarding{header: http.Header{}, status: http.StatusOK}
	p.handler.ServeHTTP(w, r)
	if w.status != http.StatusOK {
		return 0, fmt.Errorf("the handler answered %d", w.status)
	}
	return parseRows(cmp.Or(w.header.Get(rowsHeader), w.header.Get(http.TrailerPrefix+rowsHeader)))
}

// discarding takes an answer of the handler and keeps its headers.
type discarding struct {
	header http.Header
	status int
}

// Header returns the answer's headers.
func (w *discarding) Header() http.Header { return w.header }

// WriteHeader keeps the status.
func (w *discarding) WriteHeader(status int) { w.status = status }

// Write throws away.
func (w *discarding) Write(b []byte) (int, error) { return len(b), nil }

// Flush has nothing to do.
func (w *discarding) Flush() {}

// counter is a sink that counts.
type counter struct {
	rows, first int64 // first is the first value of an INT column, which is the count of a COUNT
	counts      bool  // the answer's only column is called count
}

// Begin looks whether the answer is a count.
func (s *counter) Begin(sch *arrow.Schema) error {
	s.counts = sch.NumFields() == 1 && sch.Field(0).Name == "count"
	return nil
}

// Record counts rows.
func (s *counter) Record(r arrow.Record) error {
	if s.counts && r.NumRows() == 1 {
		s.first = r.Column(0).(*array.Int64).Value(0)
	}
	s.rows += r.NumRows()
	return nil
}

// Message passes over what is said: questions ask for rows.
func (s *counter) Message(string) error { return nil }

func (s *counter) answer() int64 {
	if s.counts {
		return s.first
	}
	return s.rows
}
