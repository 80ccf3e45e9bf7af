package load

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

func TestAddressesOfAFile(t *testing.T) {
	s := newShop(t, "UPSERT CONTACT 'a' SET mobile = '1'", "CREATE CHANNEL sms ADDRESS mobile CONSENT (TRUE)")
	for _, c := range []struct{ content, column, want string }{
		{"a@x.example\nO'b@x.example\n", "", "a@x.example O'b@x.example"},
		{"+48123\n0048124\n", "", "+48123 0048124"},
		{"Number\n+48123\n", "", "+48123"},
		{"id,Mobile\n1,+48123\n2,\n", "", "+48123"},
		{"id,Number\n1,0123\n", " (address = Number)", "0123"},
		{"id,Number\n1,0123\n", "", "error"},
	} {
		var got []string
		path := filepath.Join(t.TempDir(), "no.csv")
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		stmt, _ := parse.Statement("UNSUBSCRIBE FILE '" + path + "'" + c.column + " FROM sms")
		_, err := Addresses(t.Context(), AddressesConfig{s.client, "shop", stmt.(*ast.Subscription), silent{}, func(part *ast.Subscription) error {
			for _, address := range part.Addresses {
				got = append(got, address.(*ast.Literal).Text)
			}
			return nil
		}})
		if err != nil {
			got = append(got, "error")
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q gives %q, %v; want %s", c.content, got, err, c.want)
		}
	}
}
