package testnet

import (
	"net"
	"sync/atomic"
	"testing"
)

func TestNameIsReportedAndNotResolved(t *testing.T) {
	var reported atomic.Value
	resolver := newResolver(func(name string) { reported.Store(name) })
	if addresses, err := resolver.LookupNetIP(t.Context(), "ip", "receiver.invalid."); err == nil {
		t.Errorf("the name resolves to %v", addresses)
	}
	if got := reported.Load(); got != "receiver.invalid" {
		t.Errorf("%v is reported, want receiver.invalid", got)
	}
}

func TestLoopbackResolves(t *testing.T) {
	resolver := newResolver(func(name string) { t.Errorf("%s is reported", name) })
	for _, host := range []string{"127.0.0.1", "::1", "localhost"} {
		addresses, err := resolver.LookupNetIP(t.Context(), "ip", host)
		if err != nil || !addresses[0].IsLoopback() {
			t.Errorf("%s resolves to %v, %v", host, addresses, err)
		}
	}
}

func TestDefaultResolverIsReplaced(t *testing.T) {
	if !net.DefaultResolver.PreferGo || net.DefaultResolver.Dial == nil {
		t.Error("the default resolver is the system's")
	}
}
