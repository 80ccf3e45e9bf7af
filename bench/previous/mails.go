package main

import (
	"fmt"
	"strings"
)

const (
	receiverPlaceholder = "$RECEIVER"
	toReceiver          = " POST '" + receiverPlaceholder + "'"

	// The contacts a and twin share an address, and d has not consented.
	subscribers = `CREATE ATTRIBUTE vip BOOL; CREATE EVENT cart (sku TEXT, price DECIMAL(2)); CREATE LIVE SEGMENT vips AS vip;
		UPSERT CONTACT 'a' SET email = 'a@example.com', ok = TRUE; UPSERT CONTACT 'twin' SET email = 'A@Example.com', ok = TRUE;
		UPSERT CONTACT 'b' SET email = 'b@example.com', ok = TRUE; UPSERT CONTACT 'c' SET email = 'c@example.com', ok = TRUE;
		UPSERT CONTACT 'd' SET email = 'd@example.com', ok = FALSE;`
	mailChannel = "CREATE CHANNEL mail ADDRESS email CONSENT (ok)" + toReceiver + ";"
)

// sends runs statements after which the scenario has sent so many mails in all. These are its answer. A statement that must send
// nothing comes before one that sends, so that no step waits for a fixed time.
func sends(total int, statements string) step {
	// What triggers record follows their mails by an unknown time, so the stored data is not compared.
	return step{text: statements, readOnly: true, do: func(in *instance) (outcome, error) {
		o, err := script(shopBase, statements).do(in)
		if err != nil || o.status != succeeded {
			return o, err
		}
		mails := in.received.await(in.ctx, total)
		if len(mails) < total {
			return o, fmt.Errorf("%d mails were expected, and these have come: %q", total, mails)
		}
		return outcome{status: succeeded, answer: strings.Join(mails, "\n") + "\n"}, nil
	}}
}

func cart(contact, sku string, price int) string {
	return fmt.Sprintf("TRACK cart FOR '%s' AT '%s' (sku = '%s', price = %d);", contact, dayText(0), sku, price)
}

func triggerScenarios() (all []scenario) {
	add := func(name, definitions string, steps ...step) {
		all = append(all, scenario{name: "trigger/" + name, posts: true, steps: append([]step{setUp(subscribers + definitions)}, steps...)})
	}
	add("segment", "CREATE TRIGGER t ON SEGMENT vips"+toReceiver+" WITH (fields = (email, sum(cart.price) AS total))",
		sends(4, cart("a", "hat", 5)+"UPDATE contacts SET vip = TRUE WHERE ok"),
		sends(5, "UPSERT CONTACT 'a' SET vip = TRUE; UPSERT CONTACT 'a' SET vip = FALSE"),
		sends(6, "DELETE CONTACT 'b'"),
		sends(8, "RESUME TRIGGER t FROM START"))
	add("once", "CREATE TRIGGER t ON SEGMENT vips ENTERED"+toReceiver+" WITH (once = TRUE)",
		sends(1, "UPSERT CONTACT 'a' SET vip = TRUE"),
		sends(2, "UPSERT CONTACT 'a' SET vip = FALSE; UPSERT CONTACT 'a' SET vip = TRUE; UPSERT CONTACT 'b' SET vip = TRUE"))
	add("event", "CREATE LOOKUP product (name TEXT) KEY sku; UPSERT LOOKUP product 'hat' (name = 'Hat');"+
		"CREATE TRIGGER t ON EVENT cart AS e WHERE e.price > 3"+toReceiver+" WITH (fields = (email, e.price AS price, product[e.sku].name AS name))",
		sends(2, cart("a", "pin", 1)+cart("a", "hat", 5)+cart("b", "cap", 7)))
	add("flow", mailChannel+"CREATE TRIGGER t ON SEGMENT vips ENTERED WITH (channel = mail) THEN AFTER 1s",
		sends(4, "UNSUBSCRIBE CONTACT 'a' FROM mail; UPDATE contacts SET vip = TRUE WHERE TRUE"))
	add("campaign", mailChannel+"CREATE CAMPAIGN one FOR TRUE WITH (channel = mail, fields = (email)); CREATE CAMPAIGN two FOR id != 'twin' WITH (channel = mail)",
		sends(2, "UNSUBSCRIBE CONTACT 'twin' FROM mail; SEND CAMPAIGN one"),
		sends(5, "SUBSCRIBE CONTACT 'a' TO mail; SEND CAMPAIGN two"))
	return all
}

// channelScenarios ask who is reachable after each change.
func channelScenarios() (all []scenario) {
	add := func(name string, changes ...step) {
		steps := []step{setUp(subscribers + mailChannel)}
		for _, change := range changes {
			steps = append(steps, change, statement(shopBase, "SELECT id, email FROM contacts WHERE REACHABLE BY mail ORDER BY id"))
		}
		files := map[string]string{"no.csv": "email\nB@example.com\nlater@example.com\n"}
		all = append(all, scenario{name: "channel/" + name, posts: true, files: files, steps: steps})
	}
	do := func(text string) step { return script(shopBase, text) }
	post := func(record object) step {
		f := feed{route: webhookRoute, write: func(message) any { return record }}
		return step{text: jsonOf(record), do: func(in *instance) (outcome, error) { return f.send(in, make([]message, 1)) }}
	}
	add("statements", do("UNSUBSCRIBE CONTACT 'a' FROM mail"), do("SUBSCRIBE CONTACT 'a' TO mail AT '"+dayText(0)+"'"),
		do("SUBSCRIBE CONTACTS WHERE (TRUE) TO mail"), do("UPSERT CONTACT 'b' SET ok = NULL"))
	add("file", do("UNSUBSCRIBE FILE 'no.csv' FROM mail"), do("UPSERT CONTACT 'e' SET email = 'later@example.com', ok = TRUE"))
	add("merge-and-erasure", do("MERGE CONTACT 'd' INTO 'c'"), do("UNSUBSCRIBE CONTACT 'b' FROM mail; DELETE CONTACT 'b' NOW"),
		do("UPSERT CONTACT 'e' SET email = 'b@example.com', ok = TRUE"))

	add("corrected-address", do("UNSUBSCRIBE ADDRESS 'b@example.com' FROM mail; UPSERT CONTACT 'e' SET email = 'b@example.com', ok = TRUE"),
		do("UPSERT CONTACT 'e' SET email = 'e@example.com'"))
	add("corrected-bounce", do("UNSUBSCRIBE ADDRESS 'b@example.com' FROM mail REASON 'hard bounce'"),
		do("UPSERT CONTACT 'b' SET email = 'new@example.com'"))
	add("guest-row", do("UPSERT CONTACT 'guest' SET email = 'b@example.com', ok = FALSE"))
	add("new-account", do("UPSERT CONTACT 'b' SET ok = FALSE"), do("UPSERT CONTACT 'e' SET email = 'b@example.com', ok = TRUE"))
	add("role-of-stored-events", do("TRACK left_list FOR 'b' AT '"+dayText(0)+"'"), do("ALTER EVENT left_list WITH (role = unsubscribed)"))

	mailEvent := func(kind, contact string) step {
		return post(object{"event": kind, "contact_id": contact, "email": contact + "@example.com", "timestamp": firstDay.Unix(), "sg_event_id": kind})
	}
	add("sendgrid", createSource(feed{source: "WEBHOOK INTO mailed WITH (preset = sendgrid)"}),
		mailEvent("spamreport", "a"), mailEvent("deferred", "b"), mailEvent("bounce", "c"))
	add("later-channel", createSource(feed{source: "WEBHOOK INTO mailed WITH (preset = sendgrid)"}), mailEvent("unsubscribe", "b"),
		do("CREATE OR REPLACE SOURCE s WEBHOOK INTO mailed WITH (preset = sendgrid, channel = mail)"),
		do("CREATE CHANNEL service ADDRESS email CONSENT (TRUE)"),
		statement(shopBase, "SELECT id FROM contacts WHERE REACHABLE BY service ORDER BY id"))

	// Without a time, a record counts as made when it arrives.
	payer := object{"id": "cus_1", "email": "b@example.com"}
	add("stripe", createSource(feed{source: "WEBHOOK INTO payment (contact BY email = email) WITH (preset = stripe)"}),
		post(object{"type": "customer.created", "data": object{"object": payer}}),
		do("UPSERT CONTACT 'b' SET email = 'new@example.com'; UNSUBSCRIBE CONTACT 'b' FROM mail"),
		post(object{"type": "customer.updated", "data": object{"object": payer, "previous_attributes": object{"delinquent": false}}}))
	return all
}
