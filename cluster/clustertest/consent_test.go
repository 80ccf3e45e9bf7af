package clustertest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// overtakenObserver calls overtake when a write has read its contacts, and has not changed them yet.
type overtakenObserver struct {
	consent.Observer
	overtake func()
}

func (o overtakenObserver) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (func() error, error) {
	defer o.overtake()
	return o.Observer.BeforeWrite(ctx, sch, parts, isLoad)
}

func TestAYesLiftsAWithdrawalThatItsNodeHasNotSeen(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		const contacts = 4 // so that some are in a group which the catalog's leader does not lead
		c := Start(t, Options{Nodes: 3})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
		for i := range contacts {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET email = '%[1]d@example.com', ok = FALSE", i))
		}
		c.Ask(0, "shop", "CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
		for i := range contacts {
			c.Settle()
			leader := c.Leader("meta")
			behind := (leader + 1) % 3
			observer := consent.Observer{Node: c.Node(behind)}
			mended := make(chan struct{})
			node.ObserveWrites(c.Node(behind), overtakenObserver{observer, func() {
				node.ObserveWrites(c.Node(behind), observer)
				c.Ask(leader, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET ok = TRUE", i))
				c.Cut(leader, behind)
				time.AfterFunc(200*time.Millisecond, func() {
					c.Mend(leader, behind)
					close(mended)
				})
				c.Ask((leader+2)%3, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET ok = FALSE", i))
			}})
			c.Ask(behind, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET ok = TRUE", i))
			<-mended
			c.want(behind, "COUNT REACHABLE BY mail", fmt.Sprint(i+1))
		}
	})
}
