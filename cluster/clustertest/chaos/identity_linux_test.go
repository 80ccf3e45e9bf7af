package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/stories"
)

var sourceKey = regexp.MustCompile(`msk_\w+`)

// sdk sends as a tracking SDK does: to any node, and again until the request is taken. It doubles a tenth of the requests.
type sdk struct {
	c           *cluster
	key         string
	taken, lost atomic.Int64
}

func (s *sdk) send(ctx context.Context, body string) {
	for times := 1 + rand.N(10)/9; times > 0 && ctx.Err() == nil; {
		err := errors.New("no node serves")
		if nodes := s.c.serving(); len(nodes) > 0 {
			_, err = nodes[rand.N(len(nodes))].request(ctx, http.MethodPost, "/v1/batch", http.Header{"Authorization": {"Bearer " + s.key}}, body)
		}
		if r, ok := errors.AsType[*refusal](err); ok && (r.status != http.StatusTooManyRequests || r.retryAfter != "30") {
			s.c.t.Errorf("an SDK would drop its batch, or give up too soon: %v, Retry-After %q", err, r.retryAfter)
			return
		}
		if err == nil {
			times--
			s.taken.Add(1)
			continue
		}
		s.lost.Add(1)
		time.Sleep(100 * time.Millisecond)
	}
}

// TestFault42IdentitySurvivesKills tells the five stories of 60 people in each round, and kills leaders while they are under way.
func TestFault42IdentitySurvivesKills(t *testing.T) {
	if os.Getenv("MUSTER_KILL_IDENTITY") == "" && !full {
		t.Skip("make faults TEST=kill-identity runs it")
	}
	const inRound = 60
	rounds := int(setting("MUSTER_KILL_IDENTITY", float64(scaled(20)), 1))
	c := startCluster(t, 3)
	c.nodes[0].ask("CREATE BASE " + base)
	answer, err := c.nodes[0].request(t.Context(), http.MethodPost, "/v1/query?base="+base, nil, "CREATE SOURCE web TRACKING")
	must(t, err)
	s := &sdk{c: c, key: sourceKey.FindString(answer)}
	people := stories.People(rounds*inRound/5, time.Now().Add(-time.Hour))
	for round := range rounds {
		victims, killAt := c.victims(round), s.taken.Load()+int64(inRound+c.random.IntN(2*inRound))
		var tellers sync.WaitGroup
		for _, p := range people[round*inRound:][:inRound] {
			tellers.Go(func() { p.Tell(func(body string) { s.send(t.Context(), body) }) })
		}
		for s.taken.Load() < killAt && !t.Failed() {
			time.Sleep(time.Millisecond)
		}
		for _, p := range victims {
			p.kill()
		}
		start(victims...)
		tellers.Wait()
	}
	for _, p := range c.nodes {
		eventually(t, "the server to finish the merges", func() error {
			got, err := p.query(t.Context(), stories.Query)
			if want := stories.Outcome(people); err == nil && got != want {
				err = fmt.Errorf("%s has\n%s\nand not\n%s", p.name, got, want)
			}
			return err
		})
	}
	t.Logf("%d people, %d requests taken and %d failed\n%s", len(people), s.taken.Load(), s.lost.Load(), c.nodes[1].ask("SHOW SOURCES"))
}
