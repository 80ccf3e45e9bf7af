package pgsource

import (
	"maps"
	"slices"
	"testing"
)

func TestClientSettingsAreNotSentToTheServer(t *testing.T) {
	const location = "postgresql://reader@localhost/shop?"
	cfg, err := configOf(location + "keepalives=1&keepalives_idle=30&gssencmode=disable&hostaddr=127.0.0.2&sslcompression=0&search_path=shop")
	if err != nil {
		t.Fatal(err)
	}
	if sent := slices.Sorted(maps.Keys(cfg.RuntimeParams)); !slices.Equal(sent, []string{"application_name", "client_encoding", "search_path"}) {
		t.Errorf("the server gets %q", sent)
	}
	if addresses, _ := cfg.LookupFunc(t.Context(), cfg.Host); !slices.Equal(addresses, []string{"127.0.0.2"}) {
		t.Errorf("the addresses are %q", addresses)
	}
	for _, setting := range []string{"gssencmode=require", "hostaddr=localhost", "keepalives_idle=soon"} {
		if _, err := configOf(location + setting); err == nil {
			t.Errorf("%s was accepted", setting)
		}
	}
}
