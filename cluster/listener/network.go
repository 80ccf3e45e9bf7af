package listener

import (
	"net"
	"net/netip"
)

// NetworkOf returns the addresses that count as one client: an IPv4 address, or an IPv6 network of 64 bits.
func NetworkOf(addr net.Addr) netip.Prefix {
	if tcp, ok := addr.(*net.TCPAddr); ok {
		return network(tcp.AddrPort().Addr().Unmap())
	}
	return netip.Prefix{}
}

// ClientOf names those whose failures count together: the network of an address, with or without a port, or else the text itself.
func ClientOf(address string) string {
	if ip := parseHop(address); ip.IsValid() {
		return network(ip).String()
	}
	return address
}

func network(ip netip.Addr) netip.Prefix {
	prefix, _ := ip.Prefix(min(ip.BitLen(), 64)) // the length fits the address
	return prefix
}
