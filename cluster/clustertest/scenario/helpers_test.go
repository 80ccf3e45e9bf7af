package scenario_test

import (
	"context"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/apitest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

var statementRunner apitest.Runner[*api.Session] = func(s *api.Session, base, text string, dialect ast.Dialect, to apitest.Sink) ([]diag.Warning, error) {
	stats, err := s.Query(context.Background(), api.Request{Base: base, Text: text, Dialect: dialect}, to)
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
	withToken    = statementRunner.WithToken
	manyContacts = statementRunner.ManyContacts
	code         = apitest.Code
	wantCode     = apitest.WantCode
	found        = apitest.Found
	put          = apitest.Put
	copied       = apitest.Copied
	hasCode      = apitest.HasCode
)

const watchable = apitest.Watchable

type answers = apitest.Answer

// openService returns a service of an ephemeral node with the base shop.
func openService(t testing.TB) *api.Session {
	t.Helper()
	service, stopJudging := clustertest.NewService(t, fixture.Node(t, node.Config{}), nil)
	t.Cleanup(stopJudging)
	s := service.Local()
	mustDo(t, s, "CREATE BASE shop")
	return s
}
