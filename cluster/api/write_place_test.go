package api

import (
	"context"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
)

// A statement is taken for a write by its first word. The tree must agree, for each form of statement that there is.
func TestFirstWordsTellTheWrites(t *testing.T) {
	t.Parallel()
	seen := 0
	table := matchesIn(t, "../../docs/reference/access.md", `(?s)\| needs \| requests \|(.*?)\n\n`)[0]
	for example := range strings.SplitSeq(table, "`") {
		stmt, err := parse.Statement(example)
		if err != nil {
			continue
		}
		seen++
		if _, writes := writeOfStatement(&Request{Text: " -- a comment\n" + example}); writes != (ast.TraitsOf(stmt).Kind == ast.StmtWrite) {
			t.Errorf("%s is taken for a write: %v", example, writes)
		}
	}
	if seen < 50 {
		t.Errorf("only %d examples were found", seen)
	}
}

func TestAStatementTakesItsPlaceBeforeItIsParsed(t *testing.T) {
	t.Parallel()
	s := openService(t)
	fixture.FillWriteQueue(t, s.node)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	req := Request{Base: "shop", Text: "INSERT what does not parse"}
	_, ofQuery := s.Query(ended, req, noAnswer{})
	_, ofSignature := s.Signature(ended, req)
	_, ofUnbound := s.SignatureUnbound(ended, req.Base, req.Text)
	for _, err := range []error{ofQuery, ofSignature, ofUnbound} {
		if !hasCode(err, diag.Canceled) {
			t.Error(err)
		}
	}
}

// callingSink calls a function when the answer begins.
type callingSink struct {
	noAnswer
	call func()
}

func (s callingSink) Begin(*arrow.Schema) error { s.call(); return nil }
func (s callingSink) Message(string) error      { s.call(); return nil }

func TestAWriteHoldsNoPlaceWhileItAnswers(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		s := New(fixture.Node(t, node.Config{Workers: 1}), Config{}).Local()
		mustDo(t, s, "CREATE BASE shop WITH (spread = 1)")
		mustDo(t, s, "UPSERT CONTACT 'a' SET n = 0")
		// Each write causes the next, and there are more of them than places.
		const depth = 200
		var write func(left int)
		write = func(left int) {
			text := []string{"UPDATE contacts SET n = n + 1 WHERE TRUE", "UPDATE contacts SET n = n + 1 WHERE TRUE RETURNING n"}[left%2]
			next := func() {
				if left > 1 {
					write(left - 1)
				}
			}
			if _, err := s.Query(admission.Refusable(t.Context()), Request{Base: "shop", Text: text}, callingSink{call: next}); err != nil {
				t.Error(err)
			}
		}
		write(depth)
		converse(t, s, "COUNT n = 200 => 1")
	})
}

func TestAStrangerWaitsInNoTenantsShare(t *testing.T) {
	t.Parallel()
	root := openService(t)
	if own, strangers := queuedBase(root, "shop"), queuedBase(withToken(t, root, "nobody"), "shop"); own == admission.NoBase || strangers != admission.NoBase {
		t.Errorf("the owner waits as base %d, and a stranger as %d", own, strangers)
	}
}
