package clustertest

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
)

// writeAtOnce has 16 clients send an event for each of the same ten contacts at once, for other contacts in each turn.
func writeAtOnce(t *testing.T, c *Cluster, turns int, meanwhile func(turn int)) (events int) {
	const clients, contacts = 16, 10
	for turn := range turns {
		var all sync.WaitGroup
		for client := range clients {
			rows := "contact,time,n\n"
			for i := range contacts {
				rows += fmt.Sprintf("t%d-%d,2026-01-01,%d\n", turn, i, client)
			}
			all.Go(func() {
				res, err := c.Service(0).Local().Ingest(t.Context(), intake.Request{
					Base: "shop", Target: "seen", Event: true, Options: tabular.Options{Format: tabular.CSV}, Body: strings.NewReader(rows),
				})
				if err != nil || res.Events != contacts {
					t.Errorf("turn %d, client %d: %+v, %v", turn, client, res, err)
				}
			})
		}
		meanwhile(turn)
		all.Wait()
	}
	return turns * clients * contacts
}

func TestGatheredWritesOutliveALeader(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 3})
		events := writeAtOnce(t, c, 8, func(turn int) {
			if turn == 4 {
				c.Kill(1)
			}
		})
		c.want(2, "SELECT count(*) FROM seen", fmt.Sprint(events))
	})
}

// Each contact has exactly one event for the time of one write, also if others share that write's entry.
func TestGatheredWritesAreStepsOfTheirOwn(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, Options{Nodes: 1})
		c.Ask(0, "shop", "CREATE LIVE SEGMENT once AS count(seen) = 1")
		writeAtOnce(t, c, 8, func(int) {})
		c.want(0, "COUNT ENTERED SEGMENT once WITHIN 1d", "80")
	})
}
