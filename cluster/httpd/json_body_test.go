package httpd

import (
	"fmt"
	"os"
	"testing"
)

func TestUnknownFieldsAreRefused(t *testing.T) {
	t.Parallel()
	d, stop := newFrontend(t, t.TempDir())
	defer stop()
	d.must("", "CREATE BASE shop")
	d.must("shop", "UPSERT CONTACT 'a' SET n = 1")
	store := t.TempDir()
	to := fmt.Sprintf(`"to": %q`, store)
	for _, c := range []struct{ path, known, unknown string }{
		{"/v1/backups", to, "bases"},
		{"/v1/backups", to, "recipient"},
		{"/v1/backup", to, "recipients"},
		{"/v1/backups/forget", `"store": "x"`, "dry_run"},
		{"/v1/cluster", `"op": "finalize"`, "dry_run"},
		{"/v1/bases/shop/contacts/b/merge", `"from": "a"`, "dry_run"},
		{"/v1/bases/shop/memberships", `"ids": ["a"]`, "segments"},
		{"/v1/bases/shop/loads", `"key": "k"`, "dry_run"},
		{"/v1/bases/shop/loads/find", `"by": "n"`, "value"},
	} {
		d.says("POST "+c.path, fmt.Sprintf(`{%s, %q: true}`, c.known, c.unknown), 400, `unknown field \"`+c.unknown)
	}
	d.says("POST /v1/backups?base=shop", "{"+to+"}", 400, "no URL parameter")
	d.is("SELECT id FROM contacts", "a")
	if written, err := os.ReadDir(store); err != nil || len(written) > 0 {
		t.Errorf("the store has %v, %v", written, err)
	}
}
