package httpd

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

const smsChannel = "CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE)"

func (p *providers) choosesTexts(second, id int, phone, state string) {
	p.t.Helper()
	const customer = `"id":%d,"phone":%q,"sms_marketing_consent":{"state":%q,"consent_updated_at":%d}`
	p.shopify(second, "customers_marketing_consent/update", fmt.Sprintf(customer, id, phone, state, firstSecond+second))
}

func TestCustomersTopicsArriveInAnyOrder(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const likeTheShops, national = "+1202555%04d", "(202) 555-%04d"
	for _, options := range []string{"preset = shopify", "preset = shopify, unmatched = create"} {
		for _, state := range []string{"subscribed", "unsubscribed"} {
			for _, spelling := range []string{likeTheShops, national} {
				t.Run(options+"/"+state+"/"+spelling, func(t *testing.T) {
					p := withProviders(t, "shop WEBHOOK INTO purchase (contact BY email = email, texts = sms_consent) WITH ("+options+")")
					p.must("shop", smsChannel)
					for i, order := range arrivalOrders(4) {
						id := 100 + i
						address := fmt.Sprintf("c%d@example.com", id)
						ofContact := fmt.Sprintf(" FROM contacts WHERE id = 'u%d'", id)
						p.must("shop", fmt.Sprintf("UPSERT CONTACT 'u%d' SET email = '%s', phone = '"+spelling+"', created_at = '2020-01-01'", id, address, id))
						topics := []func(){
							func() {
								p.choosesTexts(1, id, fmt.Sprintf(likeTheShops, id), state)
								if spelling == likeTheShops {
									p.is("SELECT REACHABLE BY sms"+ofContact, fmt.Sprint(state == "subscribed"))
								}
							},
							func() { p.shopify(2, "orders/create", orderOf(id, address, id, 10)) },
							func() {
								p.shopify(3, "customers/update", fmt.Sprintf(`"id":%d,"email":%q,"first_name":"Ann"`, id, address))
							},
							func() {
								const consent = `"customer_id":%d,"email_address":%q,"email_marketing_consent":{"state":"subscribed","consent_updated_at":%d}`
								p.shopify(4, "customers_email_marketing_consent/update", fmt.Sprintf(consent, id, address, firstSecond+4))
							},
						}
						for _, topic := range order {
							topics[topic]()
						}
						p.is("SELECT (DID purchase), first_name, email_consent, texts, REACHABLE BY sms"+ofContact,
							fmt.Sprintf("true,Ann,subscribed,%s,%t", state, state == "subscribed"))
						p.is("COUNT", fmt.Sprint(i+2))
						p.wantParked("shop", 0)
						if t.Failed() {
							t.Fatalf("the order was %v", order)
						}
					}
				})
			}
		}
	}
}

func TestLatestWaitingConsentDecides(t *testing.T) {
	p := withProviders(t, "shop WEBHOOK INTO purchase (contact BY email = email, texts = sms_consent) WITH (preset = shopify, unmatched = create)")
	p.must("shop", smsChannel)
	id := 100
	for earlier, later := range map[string]string{"subscribed": "unsubscribed", "unsubscribed": "subscribed"} {
		for _, order := range arrivalOrders(3) {
			id++
			address := fmt.Sprintf("c%d@example.com", id)
			phone := fmt.Sprintf("+1202555%04d", id)
			p.must("shop", fmt.Sprintf("UPSERT CONTACT 'u%d' SET email = '%s', phone = '(202) 555-0%[1]d'", id, address))
			topics := []func(){
				func() { p.choosesTexts(1, id, phone, earlier) },
				func() { p.choosesTexts(2, id, phone, later) },
				func() { p.chooses(3, id, address, "subscribed", 3) },
			}
			for _, topic := range order {
				topics[topic]()
			}
			p.is(fmt.Sprintf("SELECT texts, REACHABLE BY sms FROM contacts WHERE id = 'u%d'", id), fmt.Sprintf("%s,%t", later, later == "subscribed"))
		}
	}
	p.wantParked("shop", 0)
}

func TestEveryLinkEndsTheWaitForACustomer(t *testing.T) {
	p := withProviders(t, shopByAddress)
	for i, link := range []struct{ topic, members, contact string }{
		{"customers/create", `"id":1,"email":null`, "1"},
		{"customers/create", `"id":2,"email":"new@example.com"`, "2"},
		{"checkouts/create", `"token":"t","customer":{"id":3,"email":"a@example.com"}`, "u1"},
		{"customers/merge", `"status":"completed","admin_graphql_api_customer_kept_id":"4","admin_graphql_api_customer_deleted_id":"3"`, "u1"},
		{"customers/data_request", `"customer":{"id":5,"email":"a@example.com"}`, "u1"},
	} {
		phone := fmt.Sprintf("+1202555010%d", i)
		p.choosesTexts(10*i+1, i+1, phone, "subscribed")
		p.wantParked("shop", 1, "is not known")
		p.shopify(10*i+2, link.topic, link.members)
		p.is("SELECT id FROM contacts WHERE phone = '"+phone+"'", link.contact)
	}
}

func TestFallbackIsNotForTopicsWithoutAnAddress(t *testing.T) {
	p := withProviders(t,
		"shop WEBHOOK INTO purchase (contact = coalesce(email, contact)) WITH (preset = shopify)",
		"pay WEBHOOK INTO payment (contact = coalesce(email, contact)) WITH (preset = stripe)")
	p.choosesTexts(1, 7, "+12025550100", "subscribed")
	p.stripe(1, "customer.subscription.created", `"id":"sub_1","customer":"cus_1","status":"active"`)
	p.shopify(2, "orders/create", orderOf(7, "b@example.com", 1, 10))
	p.stripe(2, "customer.created", `"id":"cus_1","email":"b@example.com"`)
	p.is("SELECT id, phone, (DID purchase) FROM contacts WHERE id != 'u1'", "b@example.com,+12025550100,true")
	p.is("SELECT contact FROM subscription", "b@example.com")
}
