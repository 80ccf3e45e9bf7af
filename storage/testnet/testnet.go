// Package testnet keeps tests away from name servers. Only tests import it, and for its effect alone: it replaces the default
// resolver by one that knows addresses and the hosts file, and ends the test binary at any other name.
//
// It sees neither the processes that a test starts, nor a connection to a literal address. In the gate, .ci/loopback stops those.
package testnet

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
)

func init() {
	// An error would go unnoticed: triggers and sources take it for an outage, and try again.
	net.DefaultResolver = newResolver(func(name string) {
		panic(fmt.Sprintf("a test looks up the host %q; tests stay on loopback, so give it the address of a server of its own", name))
	})
}

// newResolver returns a resolver whose name server is a pipe in memory. That reports each name and hangs up.
func newResolver(report func(name string)) *net.Resolver {
	dial := func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go func() {
			report(readQuestion(server))
			_ = server.Close() // that of a pipe cannot fail
		}()
		return client, nil
	}
	return &net.Resolver{PreferGo: true, Dial: dial}
}

// readQuestion returns the name in a DNS query on a stream, or as much of it as arrives.
func readQuestion(query io.Reader) string {
	const headerBytes = 2 + 12 // the length of the message, and its header
	if _, err := io.CopyN(io.Discard, query, headerBytes); err != nil {
		return ""
	}
	var labels []string
	for {
		var length uint8
		if err := binary.Read(query, binary.BigEndian, &length); err != nil || length == 0 {
			return strings.Join(labels, ".")
		}
		label := make([]byte, length)
		n, _ := io.ReadFull(query, label) // an error comes again with the next length
		labels = append(labels, string(label[:n]))
	}
}
