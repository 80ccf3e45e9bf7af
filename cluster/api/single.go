package api

import (
	"context"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// single is a question for a contact by its id, SELECT … FROM contacts WHERE id = …, bound under one schema. Asked
// again, with whatever id, it is neither parsed nor bound: a program that looks up contacts sends the same words with
// another id each time.
type single struct {
	under *schema.Schema // never changes: another version is another schema
	plan  *rows.Single
	param string // that has the id; empty if the id is written out

	personal bool   // it reads a PERSONAL attribute; a plan with masked columns is never kept
	text     string // for the audit log
}

var singleRule = policy.Base("SELECT", auth.Read)

func (x *execution) newSingle(q *plan.Query, sch *schema.Schema, p *rows.Single, param string) *single {
	return &single{under: sch, plan: p, param: param, personal: x.masks.of(sch).CheckPlan(q) != nil, text: x.tree.forAudit(x.req.Text)}
}

// wording is the text of a question round its id, up to the quotes.
type wording struct{ base, before, after string }

// The bounds of the questions that are kept by their wording.
const (
	maxSingles      = 1000
	maxSinglesBytes = 32 << 20
	singleColumn    = 1 << 10 // about what a column of one takes
)

// singles keeps the questions whose id is written out.
type singles struct {
	mu      sync.Mutex
	byWords recent[wording, *single]
}

func newSingles() *singles {
	return &singles{byWords: recent[wording, *single]{most: maxSingles, mostBytes: maxSinglesBytes}}
}

// worded cuts a text at its first two quotes. Of a question that is kept the id stands between them and nothing in
// quotes before it, so that the rest reads the same whatever the id is. An id with a quote in it, which is written
// twice, leaves a rest that begins with a quote, and is that of no question.
func worded(base, text string) (w wording, id string, ok bool) {
	before, rest, ok := strings.Cut(text, "'")
	if !ok {
		return w, "", false
	}
	id, after, ok := strings.Cut(rest, "'")
	if !ok || len(id) > schema.MaxIDBytes || !utf8.ValidString(id) {
		return w, "", false
	}
	return wording{base, before, after}, id, true
}

// find returns the question that a request asks, and the id; nil if it is not kept.
func (s *singles) find(req *Request) (*single, string) {
	if len(req.Params) > 0 {
		return nil, ""
	}
	w, id, ok := worded(req.Base, req.Text)
	if !ok {
		return nil, ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	one, _ := s.byWords.get(w)
	return one, id
}

// keep keeps a question instead of the one that its words were before.
func (s *singles) keep(w wording, one *single) {
	w = wording{strings.Clone(w.base), strings.Clone(w.before), strings.Clone(w.after)}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byWords.drop(w)
	s.byWords.put(w, one, weight(w.before+w.after)+singleColumn*one.plan.Schema().NumFields())
}

// idAmong returns the id if it is the only parameter, as the statement has no other.
func (s *single) idAmong(params map[string]schema.Value) (string, bool) {
	v, ok := params[s.param]
	return v.S, ok && len(params) == 1 && v.Kind == schema.KindText
}

// keepSingle keeps the plan of the statement if it is a question for one contact and its words have no warnings. Only
// stored columns may be asked for, by their names: then the id is nowhere but in the condition.
func (x *execution) keepSingle(q *plan.Query, sch *schema.Schema) {
	stmt, ok := x.tree.stmt.(*ast.Select)
	if !ok || stmt.AsOf != nil || len(x.warnings) > 0 {
		return
	}
	for _, it := range stmt.Items {
		if _, ok := it.X.(*ast.Name); !ok && !it.Star {
			return
		}
	}
	is, ok := stmt.Where.(*ast.Binary)
	if !ok {
		return
	}
	switch id := is.Y.(type) {
	case *ast.Param:
		if p := rows.SingleOf(q); p != nil {
			x.tree.single.Store(x.newSingle(q, sch, p, id.Name))
		}
	case *ast.Literal:
		w, written, ok := worded(x.req.Base, x.req.Text)
		if !ok || id.Kind != ast.LitText || id.At.Start != len(w.before) || id.Text != written || len(x.req.Params) > 0 {
			return
		}
		if p := rows.SingleOf(q); p != nil {
			x.singles.keep(w, x.newSingle(q, sch, p, ""))
		}
	}
}

// atOnce is how many bytes are handed to a sink before the statement can be killed, as SHOW QUERIES does not list it.
const atOnce = 32 << 10

// single answers a question for one contact, on the calling goroutine and without a look at anything but the contact.
// It is not done where the question has to be carried out as any other: its plan is old, something is in its way, or
// its answer is long.
func (s *Session) single(ctx context.Context, req *Request, one *single, id string, to Sink) (stats Stats, done bool, err error) {
	begin := time.Now()
	sch, err := s.node.Schema(req.Base)
	if err != nil || sch != one.under || ctx.Err() != nil {
		return stats, false, nil
	}
	if s.authorise(singleRule, req.Base) != nil || one.personal && s.policy(sch).Mask != nil {
		return stats, false, nil
	}
	row, clock, err := s.node.Single(one.plan, id, sch)
	if err != nil {
		return stats, false, nil
	}
	stats.Clock = clock
	stats.Kind = KindSelect
	if row != nil {
		defer row.Release()
		if !light(row) {
			return stats, false, nil
		}
		stats.Rows = 1
	}
	err = to.Begin(one.plan.Schema())
	if err == nil && row != nil {
		err = to.Record(row)
	}
	stats.Elapsed = time.Since(begin)
	err = s.explain(ctx, *req, err)
	s.metrics.statement(stats, err)
	if !s.anonymous() {
		e := s.event(singleRule, req.Base)
		e.Statement = one.text
		s.record(e, stats.Rows, 0, err)
	}
	return stats, true, err
}

// light says whether a record is handed on at once.
func light(rec arrow.Record) bool {
	bytes := uint64(0)
	for _, c := range rec.Columns() {
		bytes += c.Data().SizeInBytes()
	}
	return bytes <= atOnce
}
