package listener

import (
	"net"
	"net/netip"
	"slices"
	"strings"
)

// ClientBehind returns where a request comes from whose connection is from client and which has these values of X-Forwarded-For. They
// are read from their end, and only as far as trusted proxies wrote them: a client may send any beginning.
func ClientBehind(proxies []netip.Prefix, client string, forwardedFor []string) string {
	if len(proxies) == 0 {
		return client
	}
	addr := parseHop(client)
	for _, hop := range slices.Backward(strings.Split(strings.Join(forwardedFor, ","), ",")) {
		if !slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(addr) }) {
			break
		}
		if addr = parseHop(strings.TrimSpace(hop)); addr.IsValid() {
			client = addr.String()
		}
	}
	return client
}

// parseHop reads an address with or without a port. The result is not valid if there is none.
func parseHop(text string) netip.Addr {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	addr, _ := netip.ParseAddr(strings.Trim(text, "[]"))
	return addr.Unmap().WithZone("")
}

// proxyHeaders are those that reverse proxies, load balancers and tunnels add to a request, spelled as the keys of an http.Header.
var proxyHeaders = []string{
	"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Forwarded-Port", "X-Forwarded-Server", "X-Real-Ip",
	"Cf-Connecting-Ip", "True-Client-Ip", "X-Client-Ip", "X-Envoy-External-Address", "X-Original-Forwarded-For", "Tailscale-User-Login",
}

// IsForwarded says whether a proxy has passed a request on. valuesOf returns the values of one of the request's headers.
func IsForwarded(valuesOf func(header string) []string) bool {
	return slices.ContainsFunc(proxyHeaders, func(header string) bool { return len(valuesOf(header)) > 0 })
}
