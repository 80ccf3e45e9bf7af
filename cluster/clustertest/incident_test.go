package clustertest

import (
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/transport/certs"
	"github.com/musterdb/muster/storage/testseed"
)

type sharedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *sharedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *sharedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func (l *sharedLog) await(t *testing.T, pattern string) {
	t.Helper()
	for line, began := regexp.MustCompile(pattern), time.Now(); !line.MatchString(l.String()); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > fixture.Patience {
			t.Fatalf("no %s in\n%s", pattern, l)
		}
	}
}

// TestLogExplainsALostQuorum reads the log of a node that has joined.
func TestLogExplainsALostQuorum(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var log sharedLog
		c := Start(t, Options{Nodes: 3, Configure: func(i int, cfg *node.Config) {
			switch i {
			case 2:
				cfg.Logger, cfg.Cluster.LeaderWait = slog.New(slog.NewTextHandler(&log, nil)), 3*time.Second
			case 1:
				cfg.Certificates = func() []certs.End { return []certs.End{{Name: "peer", At: time.Now()}} }
			}
		}})
		me := c.Node(2).Identity()
		log.await(t, `msg="this node is a member of a cluster" node=n3 node_id=`+me.ID+` cluster_id=\S+ peer=n3`)
		log.await(t, `msg="a group has a new leader" group=meta leader=n\d term=\d`)
		c.Await("the certificate of another node is an alarm", func(st node.Status) bool {
			return strings.Contains(strings.Join(st.Alarms, "\n"), `on n2: the certificate "peer" end`) && c.Node(2).Vitals().RoundTrips["n1"] != nil
		})
		if _, err := c.Service(2).Local().Operate(t.Context(), node.Operation{Op: "drain", Node: "n9"}); err == nil {
			t.Error("a node that does not exist is drained")
		}
		log.await(t, `change of the cluster has failed" operation="cluster drain n9"`)

		c.Isolate(2)
		c.Await("n3 is down", func(st node.Status) bool { return !st.Nodes[2].Up })
		ctx := telemetry.WithBlame(t.Context())
		if _, err := c.Service(2).Local().Query(ctx, api.Request{Text: "CREATE BASE shop"}, new(lines)); err == nil || telemetry.Blamed(ctx) != "meta" {
			t.Errorf("the group %q is blamed for %v", telemetry.Blamed(ctx), err)
		}
		log.await(t, `msg="the quorum is lost.* groups=.*meta`)
		c.Heal(2)
		log.await(t, `msg="the quorum is back" groups=.*meta`)
		for i := range 2 {
			if id := c.Node(i).ID(); strings.Contains(log.String(), "node="+id) || strings.Contains(log.String(), "leader="+id) {
				t.Errorf("%s is called by its id:\n%s", Name(i), &log)
			}
		}
	})
}
