package chaos

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/clustertest/world"
	"github.com/musterdb/muster/storage/testseed"
)

// realServers is a world.Deployment of processes.
type realServers struct {
	t     *testing.T
	nodes int
	c     *cluster
}

func (r *realServers) Open(provider http.HandlerFunc) string {
	receiver := fixture.NewReceiver(r.t, provider)
	r.c = startServers(r.t, r.nodes, "--trigger-hosts", receiver.Address)
	return receiver.URL
}

func (r *realServers) Nodes() int           { return r.nodes }
func (r *realServers) URL(i int) string     { return r.c.nodes[i].url() }
func (*realServers) Client() *http.Client   { return httpClient }
func (*realServers) Transit() time.Duration { return slack(300 * time.Millisecond) }
func (*realServers) FillDisks() func()      { return nil }

func (*realServers) CacheFaults(int, string) ([]string, error) { return nil, nil }

func (r *realServers) Copy(_ context.Context, i int, base, statement string) error {
	_, err := r.c.nodes[i].run("query", "--base", base, "-c", statement)
	return err
}

func (r *realServers) Kill(nodes []int) func() {
	var victims []*process
	for _, i := range nodes {
		r.c.nodes[i].kill()
		victims = append(victims, r.c.nodes[i])
	}
	return func() { start(victims...) }
}

func (r *realServers) Isolate(i int) func() {
	r.c.network.isolate(r.c.nodes[i])
	return r.c.network.heal
}

func (r *realServers) Restore(store string) {
	r.c.restoreFolders(store)
	start(r.c.nodes...)
}

// TestWorldOfProcesses plays the simulation's histories in real time, in which each takes a minute or two.
func TestWorldOfProcesses(t *testing.T) {
	histories := uint64(setting("MUSTER_WORLD_HISTORIES", 0, 0))
	if histories == 0 {
		t.Skip("make faults TEST=processes runs it")
	}
	first := testseed.Draw(t)
	for _, nodes := range []int{1, 3} {
		e := &world.Explorer{Play: func(t *testing.T, h world.History) world.Outcome {
			return world.Run(t, &realServers{t: t, nodes: nodes}, h)
		}}
		for seed := first; seed < first+histories; seed++ {
			t.Run(fmt.Sprint(nodes, " nodes, seed ", seed), func(t *testing.T) { e.Explore(t, world.Draw(seed, nodes)) })
		}
		t.Log(e.Summary())
	}
}
