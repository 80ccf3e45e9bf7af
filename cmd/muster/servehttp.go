package main

import (
	"net"
	"net/netip"
	"time"

	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/httpd/console"
)

// httpFlags describe the HTTP frontend beyond its address.
type httpFlags struct {
	MaxConnections uint32         `help:"Maximum connections per port; one address may use half." default:"4096" placeholder:"N" env:"MUSTER_MAX_CONNECTIONS"`
	Proxies        []netip.Prefix `help:"Trusted proxy networks for X-Forwarded-For, such as 127.0.0.1/32." placeholder:"CIDR" env:"MUSTER_PROXIES"`
	Drain          time.Duration  `help:"How long /readyz fails before a stop begins, for a load balancer to notice." placeholder:"TIME" env:"MUSTER_DRAIN"`
}

// listen opens the socket of the demo or a benchmark, which have neither TLS nor login.
func listen(addr string) (net.Listener, error) {
	local, err := httpd.Loopback(addr)
	if err != nil {
		return nil, usagef("%v", err)
	}
	if !local {
		return nil, usagef("%s can be reached from other machines, and only muster serve has TLS and login; listen on 127.0.0.1", addr)
	}
	return listenOn("--http", addr)
}

// consoleLine says where the web console of a server is.
func consoleLine(url string) string {
	if !console.Embedded().Built() {
		return "The web console is left out of this build; make build adds it where Node 26 or newer is installed."
	}
	return "Open the console in a browser: " + url + "/"
}
