package httpd

import "testing"

func TestMergingADuplicateRevivesNoOptOut(t *testing.T) {
	p := withProviders(t, "shop WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify)")
	p.must("shop", "UPSERT CONTACT '10' SET email = 'home@x.example'")
	p.chooses(1, 10, "home@x.example", "subscribed", 1)
	p.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT (email_consent = 'subscribed')")
	p.must("shop", "CREATE OR REPLACE SOURCE shop WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify, channel = mail)")
	p.must("shop", "UPSERT CONTACT '20' SET email = 'home@x.example'")
	p.chooses(2, 10, "home@x.example", "unsubscribed", 2)
	p.chooses(3, 10, "home@x.example", "subscribed", 3)
	p.is("SELECT email_consent FROM contacts WHERE id = '20'", "")
	p.is("SELECT REACHABLE BY mail FROM contacts WHERE id = '10'", "true")
	p.must("shop", "MERGE CONTACT '20' INTO '10'")
	p.is("SELECT REACHABLE BY mail FROM contacts WHERE id = '10'", "true")
}
