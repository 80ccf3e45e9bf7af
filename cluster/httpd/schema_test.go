package httpd

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func (d *frontend) schemaInWords(t *testing.T) (words schemaInWords) {
	t.Helper()
	if err := json.Unmarshal([]byte(d.send("GET", "/v1/bases/shop/schema", nil).body), &words); err != nil {
		t.Fatal(err)
	}
	return words
}

func TestSchemaSaysWhereConsentIsStored(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", `UPSERT CONTACT 'a' SET email = 'a@example.com', ok = TRUE, "My state" = 'x', n = 1`)
	d.must("shop", "TRACK purchase FOR 'a'")
	long := `"My state" IN ('x', '` + strings.Repeat("y", shownCondition) + "')"
	for consent, want := range map[string]string{
		"ok": "ok TRUE FALSE", "ok IS NOT DISTINCT FROM TRUE": "ok TRUE FALSE", "n = 1": "n 1 0", long: "My state 'x' 'unsubscribed'",
		`("My state" = 'a OR b' OR "My state" = 'c')`: "My state 'a OR b' 'unsubscribed'",
		"TRUE": "", "NOT ok": "", "n = 0": "", "ok OR ok IS NULL": "", "ok OR n = 1": "", "n IN (1, 2) AND n IN (2)": "", "DID purchase": "",
	} {
		d.must("shop", "CREATE CHANNEL mail ADDRESS email CONSENT ("+consent+")")
		got := ""
		for _, store := range d.schemaInWords(t).ConsentStores {
			got += fmt.Sprint(store.Attribute, " ", store.Yes, " ", store.No)
		}
		if got != want {
			t.Errorf("%.50s is stored as %q; want %q", consent, got, want)
		}
		d.must("shop", "DROP CHANNEL mail")
	}
}

func TestSchemaMarksAddresses(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", `UPSERT CONTACT 'a' SET courriel = 'a@example.com', city = 'Ulm', "Mobile No" = '+47 1', gets_mail = TRUE`)
	d.must("shop", "CREATE CHANNEL mail ADDRESS courriel CONSENT (gets_mail)")
	for _, a := range d.schemaInWords(t).Attributes {
		if want := a.Name == "courriel" || a.Name == "Mobile No"; a.Address != want {
			t.Errorf("%s is an address: %t", a.Name, a.Address)
		}
	}
}
