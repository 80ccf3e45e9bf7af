package httpd

import (
	"fmt"
	"testing"
	"time"
)

func TestOldMessagesFollowAMerge(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	orders := d.key("CREATE SOURCE orders WEBHOOK INTO purchase (contact = who, time = at, event_id = id, total = total)")
	crm := d.key("CREATE SOURCE crm WEBHOOK INTO contacts (id = who, opt_in = opt_in, tier = tier) WITH (time = at)")
	grid := d.key("CREATE SOURCE grid WEBHOOK INTO mail WITH (preset = sendgrid)")
	then := time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)
	old := ann + `,"anonymousId":"d"` + ago(time.Hour)
	sendAll := func() {
		d.track(key, identify(old, "i1", `"opt_in":true`), event(old, "e1", `"n":10`))
		d.post("orders", orders, fmt.Sprintf(`{"who":"ann","at":%q,"id":1,"total":10}`, then))
	}
	d.track(key, identify(`"userId":"bob"`+ago(2*time.Hour), "i0", `"opt_in":false`))
	sendAll()
	d.must("shop", "MERGE CONTACT 'ann' INTO 'bob'")
	d.tend(time.Minute)

	sendAll()
	d.track(key, identify(old, "late", `"opt_in":true,"city":"Oslo"`), event(old, "e2", `"n":5`))
	d.post("crm", crm, fmt.Sprintf(`{"who":"ann","at":%q,"opt_in":true,"tier":"gold"}`, then))
	d.post("grid", grid, fmt.Sprintf(`{"event":"unsubscribe","contact_id":"ann","sg_event_id":"1","timestamp":%d}`, time.Now().Unix()+30))
	d.is("SELECT id, opt_in, city, tier, sum(viewed.n), sum(purchase.total), count(mail) FROM contacts", "bob,false,Oslo,gold,15,10,1")

	d.must("shop", "DELETE CONTACT 'bob' NOW")
	sendAll()
	d.is("SELECT count(*) FROM contacts", "0")
}

func TestAMergedIDCanBeAnotherContact(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, identify(ann, "1", `"n":1`), identify(`"userId":"bob"`, "2", `"n":2`))
	d.must("shop", "MERGE CONTACT 'ann' INTO 'bob'")
	d.tend(time.Minute)
	d.track(key, identify(ann+ago(-30*time.Second), "3", `"n":3`))
	d.is("SELECT id, n FROM contacts ORDER BY id", "ann,3\nbob,2")
	d.must("shop", "DELETE CONTACT 'bob' NOW")
	d.is("SELECT id, n FROM contacts", "ann,3")
}

func TestARepeatedRecordFromTheFutureUndoesNothing(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO contacts (id = id, opt_in = opt_in, seen = _record.time) WITH (time = at)")
	record := fmt.Sprintf(`{"id":"ann","opt_in":true,"at":%q}`, time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	d.post("web", key, record)
	d.must("shop", "UPSERT CONTACT 'ann' SET opt_in = FALSE")
	d.tend(time.Second)
	d.post("web", key, record)
	d.is("SELECT opt_in FROM contacts", "false")
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	d.post("web", key, record)
	d.is("SELECT count(*) FROM contacts", "0")
}

func TestStripeEventsOfOneSecond(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO payment WITH (preset = stripe)")
	post := func(id, eventType, object string) {
		d.post("web", key, fmt.Sprintf(`{"id":%q,"created":1767258000,"type":"customer.%s","data":{"object":{"customer":"c",%s}}}`, id, eventType, object))
	}
	post("2", "subscription.updated", `"id":"a","status":"active"`)
	post("1", "subscription.created", `"id":"a","status":"incomplete"`)
	post("4", "subscription.deleted", `"id":"b","status":"canceled"`)
	post("3", "subscription.updated", `"id":"b","status":"active"`)
	d.is("SELECT id, status FROM subscription ORDER BY id", "a,active\nb,canceled")
	for _, step := range [][3]string{{"5", "old", "old"}, {"6", "new", "new"}, {"5", "old", "new"}, {"7", "old", "old"}} {
		post(step[0], "updated", `"id":"c","name":"`+step[1]+`"`)
		d.is("SELECT name FROM contacts", step[2])
	}
}

func TestPostmarkUnsubscribesFromEachStream(t *testing.T) {
	d, key := openSources(t, "", "WEBHOOK INTO mail WITH (preset = postmark)")
	for _, stream := range []string{"news", "offers", "news"} {
		d.post("web", key, `{"RecordType":"SubscriptionChange","ChangedAt":"2026-01-01T00:00:00Z","SuppressSending":true,"MessageStream":"`+stream+`","Metadata":{"contact_id":"ann"}}`)
	}
	d.is("SELECT topic FROM mail ORDER BY topic", "news\noffers")
}

func TestAnAmountThatIsNoNumberDecidesNoType(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.track(key, event(ann, "1", `"revenue":"n/a"`), event(ann, "2", `"revenue":""`))
	d.track(key, event(ann, "3", `"revenue":5`))
	d.is("SELECT count(*), sum(revenue) FROM viewed", "3,5")
	d.wantParked("web", 1, "it is no number")
}
