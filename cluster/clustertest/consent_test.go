package clustertest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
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

// racingContacts are so many that some are in a group which the catalog's leader does not lead.
const racingContacts = 4

func startWithConsents(t *testing.T, given bool) *Cluster {
	c := Start(t, Options{Nodes: 3})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	for i := range racingContacts {
		c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET email = '%[1]d@example.com', ok = %t", i, given))
	}
	c.Ask(0, "shop", "CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	return c
}

// consentAfterUnseenWithdrawal writes a true consent through a node. After that has read the contact, others write true and then false,
// and its catalog lags behind. It returns the node.
func (c *Cluster) consentAfterUnseenWithdrawal(contact int) (behind int) {
	write := func(through int, given bool) {
		c.Ask(through, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET ok = %t", contact, given))
	}
	c.Settle()
	leader := c.Leader("meta")
	behind = (leader + 1) % 3
	observer := consent.Observer{Node: c.Node(behind)}
	mended := make(chan struct{})
	node.ObserveWrites(c.Node(behind), overtakenObserver{observer, func() {
		node.ObserveWrites(c.Node(behind), observer)
		write(leader, true)
		c.Cut(leader, behind)
		time.AfterFunc(200*time.Millisecond, func() {
			c.Mend(leader, behind)
			close(mended)
		})
		write((leader+2)%3, false)
	}})
	write(behind, true)
	<-mended
	return behind
}

func TestAYesLiftsAWithdrawalThatItsNodeHasNotSeen(t *testing.T) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startWithConsents(t, false)
		for i := range racingContacts {
			behind := c.consentAfterUnseenWithdrawal(i)
			c.want(behind, "COUNT REACHABLE BY mail", fmt.Sprint(i+1))
		}
	})
}

func TestARepeatedYesLiftsAWithdrawalThatItsNodeHasNotSeen(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startWithConsents(t, true)
		for i := range racingContacts {
			c.consentAfterUnseenWithdrawal(i)
		}
		c.want(0, "COUNT REACHABLE BY mail", fmt.Sprint(racingContacts))
	})
}
