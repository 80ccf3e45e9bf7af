package api

import (
	"context"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/apitest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

var statementRunner apitest.Runner[*Session] = func(s *Session, base, text string, dialect ast.Dialect, to apitest.Sink) ([]diag.Warning, error) {
	stats, err := s.Query(context.Background(), Request{Base: base, Text: text, Dialect: dialect}, to)
	return stats.Warnings, err
}

// Short names for the helpers of apitest.
var (
	do           = statementRunner.Do
	mustDo       = statementRunner.MustDo
	ask          = statementRunner.Ask
	mustAsk      = statementRunner.MustAsk
	converse     = statementRunner.Converse
	says         = statementRunner.Says
	hintOf       = statementRunner.HintOf
	newToken     = statementRunner.NewToken
	loggedIn     = statementRunner.LoggedIn
	withToken    = statementRunner.WithToken
	manyContacts = statementRunner.ManyContacts
	code         = apitest.Code
	wantCode     = apitest.WantCode
	found        = apitest.Found
	put          = apitest.Put
	copied       = apitest.Copied
)

const watchable = apitest.Watchable

type answers = apitest.Answer

// openService returns a service of an ephemeral node with the base shop.
func openService(t testing.TB) *Session {
	t.Helper()
	s := New(fixture.Node(t, node.Config{}), Config{}).Local()
	mustDo(t, s, "CREATE BASE shop")
	return s
}
