package listener

import "testing"

func TestClientOf(t *testing.T) {
	for address, want := range map[string]string{
		"[2001:db8::1]:1": "2001:db8::/64", "2001:db8::2": "2001:db8::/64", "[::ffff:192.0.2.1]:1": "192.0.2.1/32", "192.0.2.2": "192.0.2.2/32", "pipe": "pipe",
	} {
		if got := ClientOf(address); got != want {
			t.Errorf("%s is the client %s, want %s", address, got, want)
		}
	}
}
