package source_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	createEmail = "CREATE ATTRIBUTE email TEXT"
	createShop  = "CREATE SOURCE s WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify, unmatched = create)"
)

// order writes a version of the order 1 through a node. Its total is the version.
func (f *fixture) order(node, customer, version int) {
	record := fmt.Sprintf(`{"_record":{"headers.x-shopify-topic":"orders/updated"},"id":1,"created_at":%d,"updated_at":%d,"total_price":%d,`+
		`"customer":{"id":%d,"email":"c%[4]d@example.com"},"line_items":[{"id":1}]}`, early, early+1000*int64(version), version, customer)
	writer := f.cluster.Service(node).Sources()
	err := source.Patiently(f.Context(), func() error { return writer.WriteRecords(f.Context(), f.source(), f.block(untimed, record)) })
	if err != nil {
		f.Error(err)
	}
}

func TestNodesTakeTurnsWithAnOrder(t *testing.T) {
	t.Parallel()
	const nodes = 3
	c := clustertest.Start(t, clustertest.Options{Nodes: nodes})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	f := &fixture{t, c, c.Service(0).Sources()}
	f.ask(createEmail)
	f.ask(createShop)
	for round := range 10 {
		var all sync.WaitGroup
		for node := range nodes {
			all.Go(func() { f.order(node, (round+node)%4, nodes*(round+1)-node) })
		}
		all.Wait()
		f.want("SELECT contact FROM purchase_items", fmt.Sprint(round%4))
		f.want("SELECT CAST(total AS INT) FROM purchase", fmt.Sprint(nodes*(round+1)))
	}
}

func TestAbandonedLocksEnd(t *testing.T) {
	f := start(t, createEmail, createShop)
	n, sch := f.cluster.Node(0), f.cluster.Schema(0, "shop")
	purchase, _ := sch.Event("purchase")
	keys := []identity.Key{identity.Record(fmt.Sprint(purchase.ID), "1")}
	for holder, left := range map[string]time.Duration{"a lost node": 200 * time.Millisecond, n.ID(): 30 * time.Minute} {
		until := n.Wall() + left.Milliseconds()
		locked := identity.Entry{Owner: "7", Note: fmt.Sprintf(`{"lock":{"node":%q,"token":1,"until":%d}}`, holder, until)}
		_, err := identity.Of(n, sch).Update(f.Context(), keys, func(int, identity.Entry) identity.Entry { return locked })
		f.must(err)
		f.order(0, 7, 1)
		if holder != n.ID() && n.Wall() < until {
			t.Error("the lease of another node was broken")
		}
		f.want("SELECT contact FROM purchase", "7")
	}
}

func TestMovedOrderIsOneStep(t *testing.T) {
	f := start(t, createEmail, createShop, "CREATE LIVE SEGMENT torn AS count(purchase) != count(purchase_items) OR email IS NULL")
	f.order(0, 7, 1)
	f.order(0, 8, 2)
	f.order(0, 7, 3)
	f.want("COUNT ENTERED SEGMENT torn WITHIN 1d", "0")
}

// A load asks for its contacts before it writes them, and a webhook may come between.
func TestLoadAndShopCreateOneContact(t *testing.T) {
	f := start(t, createEmail, createShop)
	find := func(address string, dryRun bool) string {
		found, err := finder.New(f.cluster.Node(0)).Find(f.Context(), finder.Question{
			Base: "shop", By: "email", Values: []string{address}, Creates: true, DryRun: dryRun, Permit: func(*plan.Query, *schema.Schema) error { return nil },
		})
		f.must(err)
		return found[0].ID
	}
	ofLoad := find("c7@example.com", false)
	f.order(0, 7, 1)
	f.want("SELECT contact FROM purchase", ofLoad)
	find("c8@example.com", true)
	f.order(0, 8, 2)
	f.want("SELECT contact FROM purchase", "8")
}

// TestUpdatesOfOneSecondInAnyOrder walks through states that may recur, but does not end where it began.
func TestUpdatesOfOneSecondInAnyOrder(t *testing.T) {
	f := start(t, "CREATE SOURCE s WEBHOOK INTO payment WITH (preset = stripe)")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for i := range 60 {
		var updates []string
		state := 0
		for step := 0; step < 2+i%4 || state == 0; step++ {
			next := r.IntN(5)
			updates = append(updates, fmt.Sprintf(`{"id":"evt_%d_%d","created":%d,"type":"customer.subscription.updated","data":{`+
				`"object":{"id":"sub_%[1]d","customer":"cus_1","status":"s%[4]d"},"previous_attributes":{"status":"s%d"}}}`, i, step, early/1000, next, state))
			state = next
		}
		updates = append(updates, updates[r.IntN(len(updates))])
		r.Shuffle(len(updates), func(i, j int) { updates[i], updates[j] = updates[j], updates[i] })
		for batch := range slices.Chunk(updates, 1+i%3) {
			f.write(untimed, batch...)
		}
		f.want(fmt.Sprintf("SELECT status FROM subscription WHERE id = 'sub_%d'", i), fmt.Sprint("s", state))
	}
}
