package webhook

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	maxURLBytes = 4096
	dialTimeout = 5 * time.Second // for one address, so that a request has time for the next
)

// Guard keeps requests away from addresses that are not public, unless the operator names the host. The zero value names none.
type Guard struct {
	allowed []endpoint

	// Tests put their own here; nil is the system's.
	resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
	connect func(ctx context.Context, network, address string) (net.Conn, error)
}

// endpoint is a host as canonicalHost writes it, and a port; the empty port is every port.
type endpoint struct{ host, port string }

// NewGuard returns a guard that lets requests go to some hosts whatever their addresses are. Each is HOST or HOST:PORT, as URLs
// write it.
func NewGuard(hosts []string) (Guard, error) {
	var g Guard
	for _, h := range hosts {
		h = strings.TrimSpace(h)
		u, err := url.Parse("http://" + h)
		if err != nil || u.Host != h || !validHost(u) {
			return Guard{}, fmt.Errorf("%q is not HOST or HOST:PORT, such as crm.internal, 127.0.0.1:8080 or [::1]:8080", h)
		}
		g.allowed = append(g.allowed, endpoint{canonicalHost(u.Hostname()), u.Port()})
	}
	return g, nil
}

// WithDialer returns a guard that connects by dial, after the same checks.
func (g Guard) WithDialer(dial func(ctx context.Context, network, address string) (net.Conn, error)) Guard {
	g.connect = dial
	return g
}

func validHost(u *url.URL) bool {
	port, err := strconv.ParseUint(portOf(u), 10, 16)
	return err == nil && port > 0 && u.Hostname() != "" && !strings.Contains(u.Host, "*")
}

func canonicalHost(host string) string {
	if addr, err := netip.ParseAddr(host); err == nil {
		return addr.Unmap().String()
	}
	return strings.TrimSuffix(strings.ToLower(host), ".")
}

func portOf(u *url.URL) string {
	switch {
	case u.Port() != "":
		return u.Port()
	case u.Scheme == "https":
		return "443"
	}
	return "80"
}

// BlockedError says that a host has an address that is not public.
type BlockedError struct {
	Host string // with its port
	Kind string // of the address
}

// Error names the option that allows the host.
func (e *BlockedError) Error() string {
	return fmt.Sprintf("%s leads to a %s address, and the server was not started with --trigger-hosts %[1]s", e.Host, e.Kind)
}

// CheckURL refuses a URL that is malformed, or whose text alone shows that it is blocked. It resolves no name: what a name leads
// to is checked for each connection. Errors have only the host of the URL.
func (g Guard) CheckURL(text string) error {
	if len(text) > maxURLBytes {
		return fmt.Errorf("a URL has at most %d bytes", maxURLBytes)
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || !validHost(u) {
		return errors.New("this is not a URL such as https://example.com/hook")
	}
	return g.CheckHost(u.Hostname(), portOf(u))
}

// CheckHost refuses a host whose text alone shows that it is blocked.
func (g Guard) CheckHost(host, port string) error {
	host = canonicalHost(host)
	if addr, err := netip.ParseAddr(host); err == nil {
		return g.check(host, port, addr)
	}
	if strings.HasSuffix("."+host, ".localhost") {
		return g.check(host, port, netip.IPv6Loopback())
	}
	return nil
}

// check refuses a host of which any address is not public.
func (g Guard) check(host, port string, addrs ...netip.Addr) error {
	host = canonicalHost(host)
	if slices.Contains(g.allowed, endpoint{host, port}) || slices.Contains(g.allowed, endpoint{host, ""}) {
		return nil
	}
	for _, addr := range addrs {
		if kind := restriction(addr); kind != "" {
			return &BlockedError{net.JoinHostPort(host, port), kind}
		}
	}
	return nil
}

// Dial resolves the host once and connects to the very addresses that it checked, so that a name cannot change in between.
func (g Guard) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	if g.resolve == nil {
		g.resolve = net.DefaultResolver.LookupNetIP
	}
	if g.connect == nil {
		g.connect = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addrs, err := g.resolve(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	if err := g.check(host, port, addrs...); err != nil {
		return nil, err
	}
	err = fmt.Errorf("%s has no address", host)
	for _, addr := range addrs {
		if conn, err = g.connect(ctx, network, net.JoinHostPort(addr.Unmap().String(), port)); err == nil {
			break
		}
	}
	return conn, err
}

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	nat64      = netip.MustParsePrefix("64:ff9b::/96") // its last four bytes are an IPv4 address
	reserved   = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"),        // this network
		netip.MustParsePrefix("100.64.0.0/10"),    // carrier-grade NAT, and networks inside clouds
		netip.MustParsePrefix("168.63.129.16/32"), // the services of an Azure host
		netip.MustParsePrefix("192.0.0.0/24"),     // protocol assignments
		netip.MustParsePrefix("198.18.0.0/15"),    // benchmarks
		netip.MustParsePrefix("224.0.0.0/3"),      // multicast, future use, broadcast
		netip.MustParsePrefix("2001::/32"),        // Teredo, a tunnel to IPv4 addresses
		netip.MustParsePrefix("2002::/16"),        // 6to4, another
	}
)

// restriction names the kind of an address that is not public; it is empty for a public one.
func restriction(addr netip.Addr) string {
	addr = addr.WithZone("").Unmap()
	if nat64.Contains(addr) {
		addr = netip.AddrFrom4([4]byte(addr.AsSlice()[12:]))
	}
	switch {
	case addr.IsLoopback():
		return "loopback"
	case addr.IsPrivate():
		return "private"
	case addr.IsLinkLocalUnicast():
		return "link-local"
	case !addr.Is4() && !globalIPv6.Contains(addr), slices.ContainsFunc(reserved, func(p netip.Prefix) bool { return p.Contains(addr) }):
		return "reserved"
	}
	return ""
}
