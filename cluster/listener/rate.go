package listener

import (
	"net"
	"net/netip"
	"time"
)

// rate allows a burst at once, and after it one for each interval.
type rate struct {
	interval time.Duration
	burst    int64
}

// bucket is what one client has used of a rate.
type bucket struct {
	paidAt time.Time // when all turns so far would have come, at one for each interval
}

// reserve takes a turn and returns the wait for it. If that is longer than patience, it takes none and returns patience.
func (r rate) reserve(b *bucket, patience time.Duration) (wait time.Duration, granted bool) {
	now := time.Now()
	debt := max(b.paidAt.Sub(now), 0) + r.interval
	if wait = debt - time.Duration(r.burst)*r.interval; wait > patience {
		return patience, false
	}
	b.paidAt = now.Add(debt)
	return max(wait, 0), true
}

func (r rate) exceeded(b bucket) bool {
	return time.Until(b.paidAt) > time.Duration(r.burst)*r.interval
}

func (r rate) refund(b *bucket, turns int64) {
	b.paidAt = b.paidAt.Add(-time.Duration(turns) * r.interval)
}

// NetworkOf returns the addresses that count as one client: an IPv4 address, or an IPv6 network of 64 bits.
func NetworkOf(addr net.Addr) netip.Prefix {
	if tcp, ok := addr.(*net.TCPAddr); ok {
		return network(tcp.AddrPort().Addr().Unmap())
	}
	return netip.Prefix{}
}

func network(ip netip.Addr) netip.Prefix {
	prefix, _ := ip.Prefix(min(ip.BitLen(), 64)) // the length fits the address
	return prefix
}
