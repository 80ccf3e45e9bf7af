package httpd

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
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

const consents = "SELECT substr(id, 1, 5), email, opt, count(viewed) FROM contacts ORDER BY 1, 2"

// form returns the message of a visitor who leaves an address.
func form(who string, age time.Duration, address string, opt bool) string {
	return identify(who+ago(age), who+age.String(), fmt.Sprintf(`"email":%q,"opt":%t`, address, opt))
}

func TestLoginThatRacesTheFormLeavesNoLead(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = email)")
	const people = 20
	for i := range people {
		user, device := fmt.Sprintf(`"userId":"u%d"`, i), onDevice(fmt.Sprint(i))
		address := fmt.Sprintf("%d@x.no", i)
		d.track(key, identify(user+ago(time.Hour), "1", `"opt":true`), event(device, "2", ""))
		// The login has either the device or the address of the form.
		login := identify(user+","+device+ago(time.Minute), "3", "")
		if i%2 == 1 {
			login = withAddress(user+ago(time.Minute), address)
		}
		var wg sync.WaitGroup
		wg.Go(func() { d.track(key, form(device, 2*time.Minute, address, false)) })
		wg.Go(func() { d.track(key, login) })
		wg.Wait()
	}
	d.tend(0)
	d.is("SELECT substr(id, 1, 1), opt, count(viewed), count(*) FROM contacts GROUP BY 1, 2, 3", fmt.Sprint("u,false,1,", people))
}

func TestLoginAtAnotherSourceTakesTheLead(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = email)")
	d.track(key, event(device, "1", ""), form(device, time.Minute, "ann@x.no", true))
	d.track(d.key("CREATE SOURCE app TRACKING"), annLogsIn)
	d.is(consents, "ann,ann@x.no,true,1")
}

func TestSecondAddressOnADeviceLeavesTheFirstContact(t *testing.T) {
	messages := []string{
		form(device, 9*time.Minute, "ann@x.no", true), event(device+ago(8*time.Minute), "1", ""),
		form(device, 7*time.Minute, "ben@x.no", false), event(device+ago(6*time.Minute), "2", ""),
		form(device, 5*time.Minute, "twins@x.no", true), form(device, 4*time.Minute, "n/a", true),
	}
	for name, size := range map[string]int{"one by one": 1, "in one batch": len(messages)} {
		t.Run(name, func(t *testing.T) {
			d, key := openSources(t, "", "TRACKING WITH (address = email)")
			for id, address := range map[string]string{"ann": "ann@x.no", "ben": "ben@x.no", "twin1": "twins@x.no", "twin2": "twins@x.no"} {
				d.track(key, withAddress(`"userId":"`+id+`"`+ago(time.Hour), address))
			}
			const users = "ann,ann@x.no,true,1\nben,ben@x.no,false,1\n"
			const twins = "twin1,twins@x.no,,0\ntwin2,twins@x.no,,0"
			for range 2 {
				for batch := range slices.Chunk(messages, size) {
					d.track(key, batch...)
				}
				d.is(consents, users+twins)
			}
			d.wantParked("web", 2, "another address")

			// A login takes only the lead that the device has then. After it, an address is the user's own.
			d.track(key, form(device, 3*time.Minute, "cy@x.no", true))
			d.track(key, form(device, 2*time.Minute, "dee@x.no", false))
			d.track(key, identify(`"userId":"dee",`+device+ago(time.Minute), "login", ""))
			d.track(key, form(device, time.Second, "new@x.no", false))
			d.is(consents, users+"dee,new@x.no,false,0\nlead:,cy@x.no,true,0\n"+twins)
		})
	}
}

func TestOldAddressMakesNoLeadOfAContactWithoutADevice(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = email)")
	d.must("shop", "CREATE EVENT viewed ID event_id")
	d.must("shop", "UPSERT CONTACT 'ann' SET email = 'Ann@x.no', opt = TRUE")
	d.must("shop", "UPSERT CONTACT 'ben' SET email = 'ben@x.no'")
	d.must("shop", "DELETE CONTACT 'ann' NOW")
	d.must("shop", "DELETE FROM contacts WHERE id = 'ben'")
	d.track(key, form(device, time.Minute, "ann@x.no", true), form(onDevice("phone"), time.Minute, "ben@x.no", true))
	d.is(consents, "")
	d.figure("erased", "2")
	d.track(key, withAddress(device, "ann@x.no"))
	d.is(consents, "lead:,ann@x.no,,0")
}

func TestResentMessageOfAVisitorGoesWhereItsEventIs(t *testing.T) {
	d, key := openSources(t, "", "TRACKING")
	d.must("shop", "CREATE EVENT viewed (size INT) ID event_id")
	logsIn := func(user string, age time.Duration) {
		d.track(key, identify(`"userId":"`+user+`",`+device+ago(age), user, ""))
	}
	d.track(key, event(device+ago(6*time.Minute), "before", `"size":"L"`))
	logsIn("ann", 5*time.Minute)
	d.track(key, event(device+ago(4*time.Minute), "after", `"size":"XL"`))
	logsIn("ben", 3*time.Minute)
	logsIn("cy", 2*time.Minute)
	d.must("shop", "ALTER EVENT viewed size TYPE TEXT")
	d.must("shop", "RESEND PARKED OF SOURCE web")
	d.is("SELECT contact, size FROM viewed ORDER BY time", "ann,L\nann,XL")
}

func TestFormDuringALoadMakesNoSecondContact(t *testing.T) {
	d, key := openSources(t, "", "TRACKING WITH (address = email)")
	d.must("shop", "UPSERT CONTACT 'ben' SET email = 'ben@x.no'")
	// The load has named the contact of a new address, and has not written it yet.
	permit := func(*plan.Query, *schema.Schema) error { return nil }
	found, err := finder.New(d.node).Find(t.Context(), finder.Question{Base: "shop", By: "email", Values: []string{"ann@x.no"}, Creates: true, Permit: permit})
	if err != nil {
		t.Fatal(err)
	}
	d.track(key, withAddress(onDevice("phone"), "ann@x.no"))
	d.is("SELECT id FROM contacts WHERE email = 'ann@x.no'", found[0].ID)
}
