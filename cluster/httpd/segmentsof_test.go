package httpd

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
)

func TestSegmentsOfContacts(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	const odd, batch = `a/b?'ü"`, "POST /v1/bases/shop/memberships"
	for _, text := range []string{
		"UPSERT CONTACT 'c1' SET n = 5", "UPSERT CONTACT '..' SET n = 0", `UPSERT CONTACT 'a/b?''ü"' SET n = 1`,
		"CREATE SEGMENT some AS n > 0", "CREATE SEGMENT best AS IN TOP 1 BY n", "CREATE STATIC SEGMENT few ('c1')",
	} {
		d.must("shop", text)
	}
	get := func(id string) string { return "GET " + contactsPath + "/" + url.PathEscape(id) + "/segments" }
	d.says(get("c1"), "", 200, `{"id":"c1","segments":[{"segment":"some","kind":"condition"},{"segment":"best","kind":"condition"},{"segment":"few","kind":"static","since":"2`)
	d.says(get("nobody"), "", 404, "NO_CONTACT")
	d.says(get("c1")+"?refresh=1h", "", 200, `"best"`)
	d.must("shop", "UPSERT CONTACT 'c2' SET n = 9")
	d.says(get("c1")+"?refresh=1h", "", 200, `"best"`)
	d.says(get("c1"), "", 200, `"condition"},{"segment":"few"`)
	for _, refresh := range []string{"", "soon", "1mo", "0s", "1h+OF"} {
		d.says(get("c1")+"?refresh="+refresh, "", 400, "refresh cannot be")
	}
	d.says(batch, `{"ids":["nobody",".."]}`, 200, `{"contacts":[{"id":"..","segments":[]}]}`)
	d.says(batch, `{"ids":[]}`, 200, `{"contacts":[]}`)
	for _, body := range []string{"", "{}", `["c1"]`, `{"ids":[true]}`, `{"ids":[""]}`} {
		d.says(batch, body, 400, "INVALID")
	}
	if r := d.send("POST", "/v1/bases/shop/memberships", strings.NewReader(`{"ids":["c1"`+strings.Repeat(`,"c1"`, 1000)+`]}`)); !strings.Contains(r.body, "at most 1000 contacts") {
		t.Errorf("1,001 ids are answered %d %.200s", r.status, r.body)
	}

	c, err := client.New(d.url)
	if err != nil {
		t.Fatal(err)
	}
	in, err := c.SegmentsOf(t.Context(), "shop", "c1", 90*time.Minute)
	if err != nil || len(in) != 3 || !in[0].Since.IsZero() || in[2].Since.IsZero() {
		t.Errorf("c1 is in %v: %v", in, err)
	}
	if in, err := c.SegmentsOf(t.Context(), "shop", "..", 0); err != nil || len(in) != 0 {
		t.Errorf(".. is in %v: %v", in, err)
	}
	all, err := c.Memberships(t.Context(), "shop", []string{odd, "nobody", ".."}, 0)
	if got := fmt.Sprint(len(all), len(all[odd]), len(all[".."])); err != nil || got != "2 1 0" {
		t.Errorf("they are in %v: %v", all, err)
	}
}
