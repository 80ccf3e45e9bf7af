package api

import (
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lint"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// parsed is a statement with its tree. Any number of executions may share it: each binds it under the schema, the
// clock and the parameters of its own.
type parsed struct {
	stmt   ast.Stmt
	linted atomic.Pointer[linted]
	single atomic.Pointer[single] // of a statement that is one, whose id is its parameter
	bare   atomic.Pointer[string] // see forAudit

	examined sync.Once
	suspects []suspect // see warnOfDifferences
}

// linted is what was found in a statement under one schema, which never changes.
type linted struct {
	under *schema.Schema
	found lint.Found
}

// Limits of the questions whose trees are kept.
const (
	maxTexts      = 1000
	maxTextsBytes = 32 << 20 // as weight counts them
	maxKeptText   = 64 << 10 // a longer text is parsed each time
)

// texts keeps the trees of questions that are asked again in the same words, as dashboards do: parsing one takes
// 10 to 30 µs, looking for its warnings as much. A text that came once is not kept: clients who put values into
// their texts send each of them once.
type texts struct {
	mu    sync.Mutex
	trees recent[string, *parsed]
	once  [1 << 12]uint64 // hashes of texts that came, each at a place of its own until another takes it
}

func newTexts() *texts {
	return &texts{trees: recent[string, *parsed]{most: maxTexts, mostBytes: maxTextsBytes}}
}

// parse returns the tree of a text.
func (t *texts) parse(text string) (*parsed, error) {
	if found := t.find(text); found != nil {
		return found, nil
	}
	stmt, err := parse.Statement(text)
	if err != nil {
		return nil, err
	}
	made := &parsed{stmt: stmt}
	if ast.TraitsOf(stmt).Query {
		t.keep(text, made)
	}
	return made, nil
}

func (t *texts) find(text string) *parsed {
	t.mu.Lock()
	defer t.mu.Unlock()
	found, _ := t.trees.get(text)
	return found
}

// keep keeps the tree of a text that came before.
func (t *texts) keep(text string, made *parsed) {
	if len(text) > maxKeptText {
		return
	}
	hash := xxh3.HashString(text)
	t.mu.Lock()
	defer t.mu.Unlock()
	if at := &t.once[hash%uint64(len(t.once))]; *at != hash {
		*at = hash
		return
	}
	if _, ok := t.trees.get(text); !ok { // nobody was faster
		t.trees.put(text, made, weight(text))
	}
}
