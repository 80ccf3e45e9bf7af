package httpd

import (
	"strings"
	"testing"
	"time"
)

func onDevice(id string) string { return `"anonymousId":"` + id + `"` }

func withAddress(who, address string) string {
	return identify(who, who+address, `"email":"`+address+`"`)
}

const contactsByAddress = "SELECT substr(id, 1, 5), lower(trim(email)), count(viewed) FROM contacts ORDER BY 1, 2"

func TestVisitorBecomesTheContactOfItsAddress(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = email, anonymous = 1d)")
	d.must("shop", "UPSERT CONTACT 'ben' SET email = 'Ben@x.no'")
	for _, twin := range []string{"twin1", "twin2"} {
		d.track(key, withAddress(`"userId":"`+twin+`"`, "twins@x.no"))
	}
	for id, address := range map[string]string{"phone": "ann@x.no", "tablet": " ANN@x.no", "laptop": "ben@x.no", "shared": "twins@x.no", "lazy": "n/a"} {
		d.track(key, event(onDevice(id), id+"1", ""))
		d.track(key, withAddress(onDevice(id), address))
		d.track(key, event(onDevice(id), id+"2", ""))
	}
	d.tend(48 * time.Hour)
	const others = "twin1,twins@x.no,0\ntwin2,twins@x.no,0"
	d.is(contactsByAddress, "ben,ben@x.no,2\nlead:,ann@x.no,4\n"+others)
	d.has("SHOW STORAGE", "addresses")

	// A login takes the lead along with all its devices. Neither it nor an address joins two users.
	d.track(key, identify(ann+","+onDevice("phone"), "login", ""), withAddress(`"userId":"cy",`+onDevice("laptop"), "ben@x.no"))
	d.track(key, event(onDevice("tablet"), "3", ""))
	d.is(contactsByAddress, "ann,ann@x.no,5\nben,ben@x.no,2\ncy,ben@x.no,0\n"+others)

	// The address passes to somebody else, whose lead goes to the user who names it.
	d.must("shop", "UPSERT CONTACT 'ann' SET email = 'anna@x.no'")
	d.track(key, withAddress(onDevice("other"), "ann@x.no"), event(onDevice("other"), "4", ""))
	d.track(key, withAddress(`"userId":"dee"`, "ann@x.no"))
	d.tend(time.Second)
	d.is(contactsByAddress, "ann,anna@x.no,5\nben,ben@x.no,2\ncy,ben@x.no,0\ndee,ann@x.no,1\n"+others)
}

func TestOldAddressMakesNoLeadOfAnErasedUser(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = email)")
	d.must("shop", "CREATE EVENT viewed ID event_id")
	subscribes := withAddress(device+ago(time.Hour), "ann@x.no")
	d.track(key, subscribes, annLogsIn)
	d.track(key, withAddress(onDevice("phone"), "ben@x.no"), withAddress(`"userId":"ben"`, "ben@x.no"))
	d.is(contactsByAddress, "ann,ann@x.no,0\nben,ben@x.no,0")
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	d.must("shop", "DELETE CONTACT 'ben' NOW SUPPRESS (email)")
	d.track(key, subscribes, withAddress(onDevice("new"), "ben@x.no"))
	d.is(contactsByAddress, "")
}

func TestAttributeOfAddressesKeepsItsNameAndType(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = phone)")
	refused := func(statement, reason string) {
		t.Helper()
		if r := d.ask("shop", statement, "csv"); !strings.Contains(r.body, reason) {
			t.Errorf("%s: %s", statement, r.body)
		}
	}
	refused("CREATE ATTRIBUTE phone INT", "needs phone as TEXT")
	d.track(key, identify(ann, "0", `"phone":["1"]`), identify(ann, "1", `"phone":4712345678,"number":7`))
	refused("RENAME ATTRIBUTE phone TO mobile", "finds contacts by phone")
	refused("DROP ATTRIBUTE phone", "finds contacts by phone")
	refused("ALTER ATTRIBUTE phone TYPE SET", "needs phone as TEXT")
	refused("CREATE SOURCE other TRACKING WITH (address = number)", "number is INT")
	d.track(key, identify(device, "2", `"phone":"4712345678","opt":false`))
	d.is("SELECT id, opt FROM contacts", "ann,false")

	d.must("shop", "CREATE SOURCE hook WEBHOOK INTO answer (contact BY number = n, time = at, event_id = id)")
	refused("ALTER ATTRIBUTE number TYPE FLOAT", "needs number as TEXT, INT or SET")
	d.track(key, identify(ann, "3", `"number":7.25`)) // it widens nothing, and is not refused
	d.must("shop", "ALTER ATTRIBUTE number TYPE TEXT")
}
