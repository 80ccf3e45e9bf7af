package waystest

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/flightd"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/server/pgd"
	"github.com/musterdb/muster/storage/testseed"
)

// ports are the addresses of one node's protocols.
type ports struct{ http, postgres, flight string }

// serve starts some nodes, and serves the protocols of the last.
func serve(t *testing.T, nodes int) ports {
	service := clustertest.Start(t, clustertest.Options{Nodes: nodes, Alone: nodes == 1}).Service(nodes - 1)
	listen := func(serve func(net.Listener) error) string {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go serve(listener)
		return listener.Addr().String()
	}
	web, postgres, flight := httptest.NewServer(httpd.New(service, httpd.Config{})), pgd.New(pgd.Config{}), flightd.New(flightd.Config{})
	postgres.Open(service)
	flight.Open(service)
	t.Cleanup(func() {
		web.Close()
		postgres.Stop(0)
		flight.Stop(0)
	})
	return ports{web.URL, listen(postgres.Serve), listen(flight.Serve)}
}

// base is the one into which a way delivers a history.
type base struct {
	ports
	t         *testing.T
	name      string
	client    *client.Client
	questions int // that were answered
}

func newBase(t *testing.T, at ports, name string) *base {
	b := &base{ports: at, t: t}
	var err error
	b.client, err = client.Open(client.Config{URL: at.http})
	b.check(err)
	b.do("CREATE BASE " + name + " WITH (spread = 4)")
	b.name = name
	for _, definition := range []string{
		"ATTRIBUTE email TEXT", "ATTRIBUTE plan TEXT", "ATTRIBUTE updated_at TIMESTAMP", "ATTRIBUTE blocked BOOL", "ATTRIBUTE age INT",
		"EVENT purchase (amount INT)", `EVENT line ("items.sku" TEXT, "items.price" INT)`, "EVENT visit (pages INT)", "EVENT goodbye (age INT)",
		"CHANNEL mail ADDRESS email CONSENT (blocked IS NOT TRUE AND NOT DID goodbye)",
	} {
		b.do("CREATE " + definition)
	}
	return b
}

func (b *base) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// try returns a statement's message, or its rows as CSV without the header.
func (b *base) try(statement string) (string, error) {
	answer, err := b.client.Query(b.t.Context(), b.name, statement, "csv")
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	_, rows, _ := strings.Cut(string(text), "\n")
	return answer.Message + rows, err
}

func (b *base) do(statement string) string {
	b.t.Helper()
	answer, err := b.try(statement)
	if err != nil {
		b.t.Fatalf("%s: %v", statement, err)
	}
	return answer
}

func (b *base) content() (rows []string) {
	for _, query := range contentQueries {
		rows = append(rows, strings.Fields(b.do(query))...)
	}
	slices.Sort(rows)
	return rows
}

func (b *base) holds(when string, want []string) {
	b.t.Helper()
	got := b.content()
	if !slices.Equal(got, want) {
		b.t.Fatalf("%s the base lacks %q, and has %q too many", when, without(want, got), without(got, want))
	}
}

// without removes each of some rows once.
func without(all, some []string) []string {
	rest := slices.Clone(all)
	for _, row := range some {
		if i := slices.Index(rest, row); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}

func TestEveryWayGivesTheSameBaseOnOneNode(t *testing.T) { playHistories(t, 1) }

func TestEveryWayGivesTheSameBaseOnThreeNodes(t *testing.T) {
	testseed.SkipIfQuick(t)
	playHistories(t, 3)
}

func playHistories(t *testing.T, nodes int) {
	const nights = 8
	r, at := rand.New(rand.NewPCG(testseed.Draw(t), 0)), serve(t, nodes)
	questions := map[string]int{}
	for round := range testseed.Rounds(4) {
		shop, history := drawHistory(r, nights)
		for name, way := range testseed.InOrder(ways) {
			t.Run(fmt.Sprint(name, round), func(t *testing.T) {
				b := newBase(t, at, fmt.Sprint(name, round))
				deliver := way(b)
				for _, n := range history {
					deliver(n)
					if n.isRetried {
						n.corrected = nil // they are in by now, so no question may come
						deliver(n)
					}
					for _, statement := range n.afterward {
						b.do(statement)
					}
				}
				b.holds("in the end", shop.truth())
				questions[name] += b.questions
			})
		}
	}
	t.Log("questions by way:", questions)
}
