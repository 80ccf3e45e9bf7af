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
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// pointQuery is the cached plan of a query for one contact by its id: SELECT … FROM contacts WHERE id = …. A program that looks up
// contacts sends the same text with another id each time, and with this plan the text is neither parsed nor bound again.
type pointQuery struct {
	schema *schema.Schema // the plan is valid only under this schema, which is immutable
	plan   *rows.Single
	param  string // the parameter that has the id; empty if the id is a literal

	personal bool   // it reads a PERSONAL attribute; a plan with masked columns is never cached
	text     string // for the audit log
}

var pointQueryRule = policy.Base("SELECT", auth.Read)

func (x *execution) newPointQuery(q *plan.Query, sch *schema.Schema, p *rows.Single, param string) *pointQuery {
	return &pointQuery{schema: sch, plan: p, param: param, personal: x.masks.of(sch).CheckPlan(q) != nil, text: x.tree.forAudit(x.req.Text)}
}

// lookupKey is a point query's text without its id. It is the key of the plan cache.
type lookupKey struct {
	base, before, after string
	dialect             ast.Dialect
}

// The bounds of the plan cache.
const (
	maxPlanCacheEntries = 1000
	maxPlanCacheBytes   = 32 << 20
	planColumnBytes     = 1 << 10 // about the bytes that one column of a plan takes
)

// planCache caches the plans of point queries whose id is a literal. Those with a parameter are kept with their syntax tree.
type planCache struct {
	mu    sync.Mutex
	byKey lruCache[lookupKey, *pointQuery]
}

func newPlanCache() *planCache {
	return &planCache{byKey: lruCache[lookupKey, *pointQuery]{maxEntries: maxPlanCacheEntries, maxBytes: maxPlanCacheBytes}}
}

// lookupKeyOf cuts a text at its first two quotes, without parsing it. That is safe because a plan is cached only if the id is the first
// quoted text of its statement, so the rest means the same whatever the id is. An id with a quote in it, which is written twice, leaves a
// rest that begins with a quote, and no cached key does.
func lookupKeyOf(req *Request) (key lookupKey, id string, ok bool) {
	before, rest, ok := strings.Cut(req.Text, "'")
	if !ok {
		return key, "", false
	}
	id, after, ok := strings.Cut(rest, "'")
	// An invalid id is left to the general path, which has the error for it.
	if !ok || len(id) > schema.MaxIDBytes || !utf8.ValidString(id) {
		return key, "", false
	}
	return lookupKey{req.Base, before, after, req.Dialect}, id, true
}

// find returns the cached plan for a request, and the id in its text. The plan is nil if there is none.
func (s *planCache) find(req *Request) (*pointQuery, string) {
	if len(req.Params) > 0 {
		return nil, ""
	}
	key, id, ok := lookupKeyOf(req)
	if !ok {
		return nil, ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	cached, _ := s.byKey.get(key)
	return cached, id
}

// add caches a plan, in place of an older one with the same key.
func (s *planCache) add(key lookupKey, cached *pointQuery) {
	// The key's parts point into the request's text, and would keep the id in memory.
	key = lookupKey{strings.Clone(key.base), strings.Clone(key.before), strings.Clone(key.after), key.dialect}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byKey.drop(key)
	s.byKey.put(key, cached, weight(key.before+key.after)+planColumnBytes*cached.plan.Schema().NumFields())
}

// idAmong returns the id, if params has exactly the one parameter that the statement takes.
func (s *pointQuery) idAmong(params map[string]schema.Value) (string, bool) {
	v, ok := params[s.param]
	return v.S, ok && len(params) == 1 && v.Kind == schema.KindText
}

// cachePointQuery caches the statement's plan if it is a point query.
func (x *execution) cachePointQuery(q *plan.Query, sch *schema.Schema) {
	stmt, ok := x.tree.flat(sch).(*ast.Select)
	// The fast path has neither AS OF nor warnings, and its * means the same for all requests.
	if !ok || stmt.AsOf != nil || len(x.warnings) > 0 || x.req.OmitsNamedValues {
		return
	}
	// Only plain columns are allowed, so that the id appears nowhere but in the condition.
	for _, it := range stmt.Items {
		if _, ok := it.X.(*ast.Name); !ok && !it.Star {
			return
		}
	}
	comparison, ok := stmt.Where.(*ast.Binary)
	if !ok {
		return
	}
	switch id := comparison.Y.(type) {
	case *ast.Param:
		if p := rows.SingleOf(q); p != nil {
			x.tree.pointQuery.Store(x.newPointQuery(q, sch, p, id.Name))
		}
	case *ast.Literal:
		key, written, ok := lookupKeyOf(&x.req)
		// The text that lookupKeyOf has cut out must be exactly the literal that the parser has read.
		if !ok || id.Kind != ast.LitText || id.At.Start != len(key.before) || id.Text != written || len(x.req.Params) > 0 {
			return
		}
		if p := rows.SingleOf(q); p != nil {
			x.planCache.add(key, x.newPointQuery(q, sch, p, ""))
		}
	}
}

// maxPointQueryBytes bounds an answer on the fast path. Such a statement is not registered, so neither KILL nor the time limit could end a
// write to a slow client.
const maxPointQueryBytes = 32 << 10

// runPointQuery is the fast path: it answers a point query from its cached plan, on the calling goroutine. done is false if the statement
// must take the general path instead. The sink has not been called then.
func (s *Session) runPointQuery(ctx context.Context, req *Request, cached *pointQuery, id string, to Sink) (stats Stats, done bool, err error) {
	begin := time.Now()
	sch, err := s.node.Schema(req.Base)
	// Any change of the schema invalidates the plan.
	if err != nil || sch != cached.schema || ctx.Err() != nil || !fastpath.On(fastpath.PointQuery) {
		return stats, false, nil
	}
	// The plan may have been cached by another caller, so this caller's access is checked each time. The general path words the refusal,
	// masks the columns, or confirms a provisional login.
	if s.provisional != "" || s.authorise(pointQueryRule, req.Base) != nil || cached.personal && s.policy(sch).Mask != nil {
		return stats, false, nil
	}
	row, clock, err := s.node.Single(cached.plan, id, sch)
	if err != nil || row == nil && isUnplain(id) {
		return stats, false, nil
	}
	stats.Clock = clock
	stats.Kind = KindSelect
	if row != nil {
		defer row.Release()
		if !isSmall(row) {
			return stats, false, nil
		}
		stats.Rows = 1
	}
	// From here on the sink has been called, so there is no falling back.
	if zoned, ok := to.(ZoneSink); ok && hasTimestamps(cached.plan.Schema()) {
		tellZone(zoned, cached.schema)
	}
	err = to.Begin(cached.plan.Schema())
	if err == nil && row != nil {
		err = to.Record(row)
	}
	stats.Elapsed = time.Since(begin)
	err = s.userError(ctx, *req, err)
	s.metrics.statement(stats, err)
	// The fast path is audited like any other statement.
	if !s.anonymous() {
		e := s.auditEvent(pointQueryRule, req.Base)
		e.Statement = cached.text
		s.recordAudit(e, stats.Rows, 0, err)
	}
	return stats, true, err
}

// isSmall says whether a record is within maxPointQueryBytes.
func isSmall(rec arrow.Record) bool {
	bytes := uint64(0)
	for _, c := range rec.Columns() {
		bytes += c.Data().SizeInBytes()
	}
	return bytes <= maxPointQueryBytes
}
