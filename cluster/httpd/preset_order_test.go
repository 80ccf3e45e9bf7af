package httpd

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
)

func TestLoadedOrderIsCorrected(t *testing.T) {
	for _, declaration := range []string{"(order_id INT, via TEXT)", "(order_id TEXT, via TEXT) ID event_id", "(order_id TEXT, via TEXT) ID order_id"} {
		t.Run(declaration, func(t *testing.T) {
			p := withProviders(t)
			p.must("shop", "CREATE EVENT purchase "+declaration)
			load := func(target, rows string) {
				if r := p.send("POST", "/v1/bases/shop/events/"+target, strings.NewReader(rows), "Content-Type", "text/csv"); r.status != http.StatusOK {
					t.Fatal(r.body)
				}
			}
			load("purchase", "contact,time,order_id,total,via\nu1,2025-12-31,1,90,ad\nu1,2025-12-31,2,5,\n")
			load("purchase_items", "contact,time,order_id,sku\nu1,2025-12-31,1,cap\nu1,2025-12-31,1,hat\nu1,2025-12-31,2,hat\n")
			p.create(shopByAddress)
			for range 2 {
				p.shopify(2, "orders/updated", orderOf(8, "b@example.com", 1, 100))
				p.shopify(1, "orders/updated", orderOf(7, "a@example.com", 1, 95))
				p.is("SELECT contact, CAST(total AS INT), via FROM purchase ORDER BY 1", "8,100,ad\nu1,5,")
				p.is("SELECT contact, order_id, sku FROM purchase_items ORDER BY 1", "8,1,hat\nu1,2,hat")
			}
			p.wantParked("shop", 0)
		})
	}
}

func TestGuestsOrderMovesOnlyIfItsAddressIsCorrected(t *testing.T) {
	p := withProviders(t, shopByAddress)
	const orders = "SELECT email, count(purchase), count(purchase_checkouts) FROM contacts ORDER BY 1"
	post := func(second int, address string) {
		p.shopify(second, "orders/updated", fmt.Sprintf(`"id":1,"email":%q`, address))
		p.shopify(second, "checkouts/update", fmt.Sprintf(`"token":"t","email":%q`, address))
	}
	post(1, "a@example.com")
	p.must("shop", "UPSERT CONTACT 'u1' SET email = 'new@example.com'")
	post(2, "a@example.com")
	p.is(orders, "new@example.com,1,1")
	post(4, "b@example.com")
	post(3, "typo@example.com")
	p.is(orders, "b@example.com,1,1\nnew@example.com,0,0")
}

func TestChargeAndSubscriptionFollowTheirMetadata(t *testing.T) {
	p := withProviders(t, "pay WEBHOOK INTO payment WITH (preset = stripe, contact_key = 'user')")
	p.stripe(0, "charge.succeeded", `"id":"ch_1","amount":100,"metadata":{"user":"u1"}`)
	for second, user := range []string{"u1", "u2", "u1"} {
		p.stripe(second, "charge.updated", fmt.Sprintf(`"id":"ch_1","metadata":{"user":%q}`, user))
		p.stripe(second, "customer.subscription.updated", fmt.Sprintf(`"id":"sub_1","metadata":{"user":%q}`, user))
		p.is("SELECT contact FROM payment", user)
		p.is("SELECT contact FROM subscription", user)
	}
}

func TestOrdersBesideMerges(t *testing.T) {
	p := withProviders(t, shopByAddress)
	p.shopify(0, "orders/create", orderOf(7, "a@example.com", 1, 0))
	for i := 1; i <= 30; i++ {
		var both sync.WaitGroup
		both.Go(func() { p.shopify(i, "orders/updated", orderOf(7, "a@example.com", 1, i)) })
		both.Go(func() { p.shopify(i, "customers/update", fmt.Sprintf(`"id":7,"first_name":"n%d"`, i)) })
		p.must("shop", fmt.Sprintf("MERGE CONTACT 'u%d' INTO 'u%d'", i, i+1))
		both.Wait()
		p.is("SELECT id, count(purchase), sum(purchase.total) FROM contacts", fmt.Sprintf("u%d,1,%d.00", i+1, i))
	}
}

func TestTestOrdersAreSkippedUnlessWhereReadsThem(t *testing.T) {
	p := withProviders(t, "shop WEBHOOK INTO purchase WITH (preset = shopify)")
	p.shopify(1, "orders/create", orderOf(7, "", 2, 10)+`,"test":true`)
	p.is("SELECT id, count(purchase) FROM contacts", "u1,0")
	p.must("shop", "CREATE OR REPLACE SOURCE shop WEBHOOK INTO purchase WHERE test IS NOT NULL WITH (preset = shopify)")
	p.shopify(1, "orders/create", orderOf(7, "", 1, 10)+`,"test":true`)
	p.shopify(1, "orders/create", orderOf(7, "", 3, 10))
	p.is("SELECT CAST(sum(purchase.total) - coalesce(sum(purchase_refunds.amount), 0) AS INT) FROM contacts", "20")
	p.is("SELECT order_id, test FROM purchase_items ORDER BY 1", "1,true\n3,false")
}
