package api

import (
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/lint"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// parsed is a statement's syntax tree, with what was derived from it. Any number of executions may share it: each binds it under its own
// schema, clock and parameters.
type parsed struct {
	stmt       ast.Stmt
	flattened  atomic.Pointer[flattened]
	dialect    ast.Dialect       // in which it was parsed, and is bound
	trees      map[string]string // the values of JSON $name with which it was parsed; see insertTrees
	converted  bool              // settleMeaning has made it for one execution, and the text does not parse to it
	linted     atomic.Pointer[linted]
	pointQuery atomic.Pointer[pointQuery] // the cached plan, if the statement is a point query whose id is a parameter
	auditText  atomic.Pointer[string]     // see forAudit
}

// flattened is a statement as the binder rewrites it under one schema.
type flattened struct {
	schema *schema.Schema
	stmt   ast.Stmt
}

// flat returns the statement over one table that stands for the parsed one, so that it is not rewritten for each execution. It returns
// the parsed one if there is none, or if the rewriting drops a parameter, whose value would then be refused.
func (t *parsed) flat(sch *schema.Schema) ast.Stmt {
	if known := t.flattened.Load(); known != nil && known.schema == sch {
		return known.stmt
	}
	stmt, err := bind.Flatten(t.stmt, sch, t.dialect)
	if err != nil || stmt != t.stmt && len(bind.Parameters(stmt)) < len(bind.Parameters(t.stmt)) {
		stmt = t.stmt
	}
	t.flattened.Store(&flattened{schema: sch, stmt: stmt})
	return stmt
}

// flat is parsed.flat under the current schema of the request's base.
func (x *execution) flat(t *parsed) ast.Stmt {
	sch, found := x.node.FindSchema(x.req.Base)
	if !found {
		return t.stmt
	}
	return t.flat(sch)
}

// linted has the warnings of a statement under one schema, which is immutable.
type linted struct {
	schema *schema.Schema
	found  lint.Found
}

// Limits of the parse cache.
const (
	maxParseCacheEntries = 1000
	maxParseCacheBytes   = 32 << 20 // as weight counts them
	maxCachedTextBytes   = 64 << 10 // a longer text is parsed each time
)

// parseCache caches the syntax trees of queries that come again with the same text, as those of dashboards do. Copying one from the parser's
// cache of shapes takes 10 to 30 µs, and linting it as much.
type parseCache struct {
	mu       sync.Mutex
	trees    lruCache[treeKey, *parsed]
	seenOnce [1 << 12]uint64 // an admission filter: a direct-mapped table of the hashes of recent texts
}

func newParseCache() *parseCache {
	return &parseCache{trees: lruCache[treeKey, *parsed]{maxEntries: maxParseCacheEntries, maxBytes: maxParseCacheBytes}}
}

// treeKey is a text with the dialect of its request.
type treeKey struct {
	text    string
	dialect ast.Dialect
}

// parse returns the tree of a text.
func (t *parseCache) parse(text string, dialect ast.Dialect) (*parsed, error) {
	key := treeKey{text, dialect}
	if found := t.find(key); found != nil {
		return found, nil
	}
	stmt, dialect, err := parse.StatementIn(text, dialect)
	if err != nil {
		return nil, err
	}
	made := &parsed{stmt: stmt, dialect: dialect}
	// Only queries are cached. Other statements rarely repeat, and may hold secrets.
	if ast.TraitsOf(stmt).Query {
		t.add(key, made)
	}
	return made, nil
}

func (t *parseCache) find(key treeKey) *parsed {
	t.mu.Lock()
	defer t.mu.Unlock()
	found, _ := t.trees.get(key)
	return found
}

// add caches the tree of a text, if the text has come before.
func (t *parseCache) add(key treeKey, made *parsed) {
	text := key.text
	if len(text) > maxCachedTextBytes {
		return
	}
	hash := xxh3.HashString(text)
	t.mu.Lock()
	defer t.mu.Unlock()
	// Clients that put values into their texts send each text once. Those must not evict the texts that do repeat.
	if at := &t.seenOnce[hash%uint64(len(t.seenOnce))]; *at != hash {
		*at = hash
		return
	}
	// Another request may have added it meanwhile.
	if _, ok := t.trees.get(key); !ok {
		t.trees.put(key, made, weight(text))
	}
}
